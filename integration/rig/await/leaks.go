package await

import (
	"fmt"
	"os"
	"testing"
	"time"

	"go.uber.org/goleak"
)

// endWithin is how long a goroutine may take to end after the last test. Connections need time to close.
const endWithin = 30 * time.Second

// NoLeaks runs the tests of a package from TestMain, and fails if a goroutine still runs
// afterwards.
func NoLeaks(m *testing.M) {
	code := m.Run()
	if code == 0 {
		if err := Holds(endWithin, 10*time.Millisecond, func() error { return goleak.Find() }); err != nil {
			fmt.Fprintf(os.Stderr, "after the last test: %v\n", err)
			code = 1
		}
	}
	os.Exit(code)
}
