package agent

import (
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/agent/check"
	"roster/internal/health"
)

// flap lets the check of imap fail and pass several times. It reports whether the service is held afterwards.
func (h *checkedHost) flap(times int) bool {
	for range times {
		h.checks("imap", check.ErrUnhealthy)
		h.waitFor("it fails", func() bool { return h.report("imap").GetCheckFailed() && !health.OnlyHeld(h.report("imap")) })
		h.checks("imap", nil)
		h.waitFor("it passes", func() bool { return !h.report("imap").GetCheckFailed() || health.OnlyHeld(h.report("imap")) })
	}
	return health.OnlyHeld(h.report("imap"))
}

func TestWhatEndsAHold(t *testing.T) {
	for name, end := range map[string]func(*checkedHost){
		"a shared fault": func(h *checkedHost) { h.member.with(func() { h.member.shared = []string{"imap"} }) },
		"a retry": func(h *checkedHost) {
			next := set(8, "imap", serving)
			next.Assignments[0].RetryTime = timestamppb.Now()
			h.member.sendSet(next)
		},
		"a new assignment": func(h *checkedHost) {
			h.member.sendSet(set(8, "imap", draining))
			advance(time.Second)
			h.member.sendSet(set(9, "imap", serving))
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				h := newCheckedHost(t, "imap")
				h.serve("imap")
				if !h.flap(7) {
					t.Fatalf("there is no hold: %v", h.report("imap"))
				}
				end(h)
				advance(5 * time.Second)
				h.stays("imap", time.Second, isReadyNow)
			})
		})
	}
}

func TestOnlyFailuresOfItsOwnHoldAService(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newCheckedHost(t, "imap")
		h.serve("imap")
		h.member.with(func() { h.member.shared = []string{"imap"} })
		if h.flap(5) {
			t.Error("shared faults have left a hold")
		}
		h.member.with(func() { h.member.shared = nil })
		if h.flap(1) {
			t.Error("a slow recovery from a shared fault has left a hold")
		}
		if advance(2 * time.Minute); h.flap(1) || !h.flap(1) {
			t.Error("only the second failure of its own must cause a hold")
		}
	})
}
