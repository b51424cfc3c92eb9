package check_test

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"roster/agent/check"
)

func TestAStoreThatStallsMakesChecksSlowAndNotFailed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const patience = 10 * time.Second
		var stallsUntil atomic.Int64
		c := run(t, check.Config{Interval: 2 * time.Second, Func: func(context.Context) error {
			left := time.Until(time.Unix(0, stallsUntil.Load()))
			if time.Sleep(min(left, patience)); left > patience {
				return check.ErrUnhealthy
			}
			return nil
		}})
		stall := func(d time.Duration) {
			stallsUntil.Store(time.Now().Add(d).UnixNano())
			time.Sleep(d)
		}
		slow := func(when string, after, want time.Duration) {
			t.Helper()
			if expect(t, c, after, check.Works); c.State().SlowerThan != want {
				t.Errorf("%s: %+v", when, c.State())
			}
		}
		slow("at first", time.Second, 0)
		stall(13 * time.Second)
		slow("after one stall", 3*time.Second, 0)
		stall(13 * time.Second)
		slow("after two stalls", 3*time.Second, 5*time.Second)
		slow("two minutes later", 2*time.Minute, 0)
		stallsUntil.Store(time.Now().Add(time.Minute).UnixNano())
		expect(t, c, 40*time.Second, check.Fails)
		slow("after a stall that failed the check", 23*time.Second, 5*time.Second)
	})
}
