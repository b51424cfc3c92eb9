package tick

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestTheWorkOfALoopDoesNotShiftItsTicks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, clock := t.Context(), new(Clock)
		clock.Start()
		clock.Wait(ctx, time.Second)
		start := time.Now()
		for _, step := range []struct{ work, wakes time.Duration }{
			{0, time.Second}, {300 * time.Millisecond, 2 * time.Second}, {2500 * time.Millisecond, 5 * time.Second},
		} {
			time.Sleep(step.work)
			if !clock.Wait(ctx, time.Second) || time.Since(start) != step.wakes {
				t.Errorf("%+v: it woke after %v", step, time.Since(start))
			}
		}
	})
}
