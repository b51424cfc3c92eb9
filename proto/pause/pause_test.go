package pause

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestForEndsWithItsTimeOrItsContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 90*time.Second)
		defer cancel()
		if !For(ctx, time.Minute) || !For(ctx, 0) {
			t.Error("the time passed, and it says otherwise")
		}
		if For(ctx, time.Minute) || For(ctx, 0) {
			t.Error("the context ended, and it says otherwise")
		}
	})
}

func TestDoubledGrowsUpToItsBound(t *testing.T) {
	for times, want := range map[int]time.Duration{-1: 1, 0: 1, 1: 2, 3: 8, 5: 10, 500: 10} {
		if have := Doubled(time.Second, 10*time.Second, times); have != want*time.Second {
			t.Errorf("%d times: have %s", times, have)
		}
	}
}

func TestJitterSpreadsPausesOverTheirWholeLength(t *testing.T) {
	shortest, longest := time.Hour, time.Duration(0)
	for range 1000 {
		p := Jitter(time.Second)
		shortest, longest = min(shortest, p), max(longest, p)
	}
	if shortest < 0 || shortest > time.Second/10 || longest < 9*time.Second/10 || longest > time.Second {
		t.Errorf("of a second: from %s to %s", shortest, longest)
	}
}
