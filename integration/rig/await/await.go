// Package await waits for conditions in tests of real processes and sockets. It checks
// a condition again and again, until it holds or the time is over. It also waits for the
// end of all goroutines after the last test of a package.
//
// The package owns the only loop of this kind. It must not know the conditions. Tests
// in virtual time do not need it. Only the test's own goroutine may call Within and True.
package await

import (
	"errors"
	"testing"
	"time"
)

// Holds checks a condition at this pace until it holds, and then returns nil. After the
// bound, it returns the condition's last error.
func Holds(bound, pace time.Duration, condition func() error) error {
	for deadline := time.Now().Add(bound); ; <-time.After(pace) {
		if err := condition(); err == nil || time.Now().After(deadline) {
			return err
		}
	}
}

// Within is like Holds, but fails the test with the error.
func Within(t testing.TB, bound, pace time.Duration, what string, condition func() error) {
	t.Helper()
	if err := Holds(bound, pace, condition); err != nil {
		t.Fatalf("%s: still not after %v: %v", what, bound, err)
	}
}

var errNotYet = errors.New("it does not hold yet")

// True is like Within, for a condition without an error. It checks the condition often.
func True(t testing.TB, bound time.Duration, what string, holds func() bool) {
	t.Helper()
	Within(t, bound, 5*time.Millisecond, what, func() error {
		if !holds() {
			return errNotYet
		}
		return nil
	})
}
