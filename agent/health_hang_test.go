package agent

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"roster/agent/health/check"
	"roster/agent/health/probe"
	v1 "roster/proto/roster/v1"
)

const testDownAfter = 10 * time.Second

// hangingHost has 300 sessions of imap. Its member leaves the time of their end to the agent.
type hangingHost struct {
	*checkedHost
	// firstWait is when the first probe or check began that had to wait.
	firstWait time.Time
	// resumes is the end of a pause of the host. The probes that wait until then fail.
	resumes time.Time
}

func newHangingHost(t *testing.T) *hangingHost {
	h := &hangingHost{checkedHost: newCheckedHost(t, "imap")}
	waits := func(try func(context.Context) error) func(context.Context) error {
		return func(ctx context.Context) error {
			for began := time.Now(); ctx.Err() == nil; time.Sleep(10 * time.Millisecond) {
				if err := try(ctx); !errors.Is(err, errHangs) {
					return err
				}
				h.with(func() {
					if h.firstWait.IsZero() {
						h.firstWait = began
					}
				})
			}
			var resumes time.Time
			h.with(func() { resumes = h.resumes })
			time.Sleep(time.Until(resumes))
			return probe.ErrTimeout
		}
	}
	h.cfg.Probe = func(ctx context.Context, e *v1.Endpoint) error {
		return waits(func(ctx context.Context) (err error) {
			if err = h.driver.probe(ctx, e); err == nil {
				h.with(func() { err = h.probeErr })
			}
			return err
		})(ctx)
	}
	h.cfg.Host.Checks["imap"] = waits(func(context.Context) (err error) {
		h.with(func() { err = h.results["imap"] })
		return err
	})
	h.serve("imap")
	h.driver.change("imap", func(s *fakeService) { s.sessions = 300 })
	advance(time.Minute)
	h.endsAfter(testDownAfter)
	return h
}

func (h *hangingHost) endsAfter(after time.Duration) {
	h.member.with(func() {
		h.member.refused = []*v1.RefusedService{{Service: "imap", EndAfterDuration: durationpb.New(after)}}
	})
}

func (h *hangingHost) left() uint32     { return h.driver.state("imap").sessions }
func (h *hangingHost) probes(err error) { h.with(func() { h.probeErr = err }) }

// advanceTo waits until some time after firstWait.
func (h *hangingHost) advanceTo(after time.Duration) {
	var first time.Time
	h.waitFor("a probe or check waits", func() bool { h.with(func() { first = h.firstWait }); return !first.IsZero() })
	advance(time.Until(first.Add(after)))
}

func TestAllSessionsOfAHungDaemonEndDownAfterFromItsFirstSilence(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHangingHost(t)
		h.probes(errHangs)
		if h.advanceTo(testDownAfter); h.left() != 300 {
			t.Fatalf("only %d sessions are left before one more probe", h.left())
		}
		if h.advanceTo(testDownAfter + time.Second); h.left() != 0 {
			t.Fatalf("%d sessions are left", h.left())
		}
	})
}

func TestStallsUnderDownAfterEndNoSession(t *testing.T) {
	for stall := 4 * time.Second; stall <= testDownAfter; stall += 1500 * time.Millisecond {
		synctest.Test(t, func(t *testing.T) {
			h := newHangingHost(t)
			for range 8 {
				h.probes(errHangs)
				h.checks("imap", errHangs)
				advance(stall)
				h.probes(nil)
				h.checks("imap", nil)
				advance(1700 * time.Millisecond)
			}
			if advance(time.Minute); h.left() != 300 {
				t.Errorf("stalls of %s leave %d sessions", stall, h.left())
			}
		})
	}
}

// Some of these moments are in the pause between two probes, so the agent does not know of the recovery yet.
func TestAHangThatHasJustEndedEndsNoSession(t *testing.T) {
	for after := testDownAfter; after < testDownAfter+3*time.Second; after += time.Second / 2 {
		synctest.Test(t, func(t *testing.T) {
			h := newHangingHost(t)
			h.endsAfter(after)
			h.probes(errHangs)
			h.advanceTo(after - time.Second/10)
			h.probes(nil)
			if advance(time.Minute); h.left() != 300 {
				t.Errorf("a hang of nearly %s leaves %d sessions", after, h.left())
			}
		})
	}
}

func TestAProbeFromBeforeAPauseOfTheHostEndsNoSession(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const pause = 7 * time.Second
		h := newHangingHost(t)
		h.probes(errHangs)
		h.advanceTo(testDownAfter + time.Second/10)
		h.with(func() { h.resumes = time.Now().Add(pause) })
		advance(pause - time.Second/10)
		h.probes(nil)
		if advance(time.Minute); h.left() != 300 {
			t.Errorf("only %d sessions are left", h.left())
		}
	})
}

func TestSessionsEndSlowlyAfterTwoChecksHaveHung(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHangingHost(t)
		h.checks("imap", errHangs)
		if h.advanceTo(2 * check.Timeout); h.left() != 300 {
			t.Fatalf("only %d sessions are left after one check", h.left())
		}
		if h.advanceTo(2*check.Timeout + 5*time.Second); h.left() == 300 || h.left() < 200 {
			t.Fatalf("%d sessions are left", h.left())
		}
	})
}

func TestAnOldHangDoesNotCountForANewAgent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHangingHost(t)
		h.probes(errHangs)
		h.advanceTo(7 * time.Second)
		h.restart(func() { advance(time.Hour) })
		if advance(time.Minute); h.left() != 300 {
			t.Fatalf("only %d sessions are left without the order of a member", h.left())
		}
	})
}
