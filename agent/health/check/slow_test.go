package check_test

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"roster/agent/health/check"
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

func TestAStallIsKnownWhileItLastsAndIsNoFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var stallsUntil atomic.Int64
		c := run(t, check.Config{Interval: 2 * time.Second, StallAfter: check.QuickStall, Func: func(context.Context) error {
			time.Sleep(time.Until(time.Unix(0, stallsUntil.Load())))
			return nil
		}})
		for range 3 {
			expect(t, c, time.Second, check.Works)
			stallsUntil.Store(time.Now().Add(12 * time.Second).UnixNano())
			for i, want := range []bool{false, true, false} {
				if expect(t, c, 4*time.Second, check.Works); c.Stalled() != want {
					t.Errorf("after %d s, Stalled is %t", 4*(i+1), !want)
				}
			}
		}
		if s := c.State(); s.SlowerThan == 0 {
			t.Errorf("%+v", s)
		}
	})
}

func TestACheckHangsOnlyWhileItTakesMuchLongerThanItCan(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var takes atomic.Int64
		takes.Store(int64(8 * time.Second))
		c := run(t, check.Config{Interval: time.Second, Func: func(context.Context) error {
			time.Sleep(time.Duration(takes.Load()))
			return nil
		}})
		hangsWithin := func(seconds int) (hangs bool) {
			for range seconds {
				time.Sleep(time.Second)
				hangs = hangs || c.State().Hangs
			}
			return hangs
		}
		if hangsWithin(60) {
			t.Error("a check that is always slow hangs")
		}
		takes.Store(int64(20 * time.Second))
		if !hangsWithin(30) {
			t.Error("a check that takes 12 s longer does not hang")
		}
		takes.Store(int64(8 * time.Second))
		time.Sleep(30 * time.Second)
		if hangsWithin(30) {
			t.Error("it still hangs")
		}
	})
}
