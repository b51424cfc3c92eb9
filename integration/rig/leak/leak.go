// Package leak fails the tests of a package if a goroutine still runs after the last
// test. It waits for some time, since connections need time to close, and more of it on
// a busy machine. It must not know any test.
package leak

import (
	"fmt"
	"os"
	"testing"
	"time"

	"go.uber.org/goleak"
)

// patience is how long a goroutine may take to end after the last test.
const patience = 30 * time.Second

// Main runs the tests of a package from TestMain, and fails if a goroutine still runs
// afterwards.
func Main(m *testing.M) {
	code := m.Run()
	if code == 0 {
		if err := find(); err != nil {
			fmt.Fprintf(os.Stderr, "after the last test: %v\n", err)
			code = 1
		}
	}
	os.Exit(code)
}

func find() error {
	for deadline := time.Now().Add(patience); ; {
		err := goleak.Find() // it waits up to a second if a goroutine still runs
		if err == nil || time.Now().After(deadline) {
			return err
		}
	}
}
