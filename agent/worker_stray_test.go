package agent

import (
	"context"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"roster/agent/worker"
	"roster/internal/health"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// watchdog is a spare whose check does something while the daemon is stopped, and then passes.
type watchdog struct {
	*checkedHost
	runs atomic.Int64
}

func newWatchdog(t *testing.T, does func(*watchdog)) *watchdog {
	h := &watchdog{checkedHost: newSpare(t)}
	h.cfg.Host.Checks["imap/idle"] = func(context.Context) error {
		h.runs.Add(1)
		time.Sleep(10 * time.Millisecond)
		does(h)
		return nil
	}
	return h
}

// startsDaemon starts the daemon past the driver.
func (h *watchdog) startsDaemon() {
	h.driver.pid.Add(1)
	h.driver.change("imap", func(s *fakeService) { s.adoptable = !s.running })
}

func (h *watchdog) startsDaemonLater() { time.AfterFunc(3*time.Second, h.startsDaemon) }

func (r *fixture) warnsOfCheck() bool {
	return slices.ContainsFunc(r.report("imap").GetNotices(), func(n *v1.Notice) bool { return n.GetCode() == worker.WarnCheckStarts && n.GetAdvice() })
}

// endsWith waits, and then compares the calls of the driver and the warning.
func (h *watchdog) endsWith(calls string, warns bool) {
	h.t.Helper()
	if advance(2 * time.Minute); h.driver.callLog() != calls || h.warnsOfCheck() != warns {
		h.t.Fatalf("calls %q, want %q; want a warning: %v; %v", h.driver.callLog(), calls, warns, h.report("imap"))
	}
}

const stopsStray = "adopt imap, stop imap"

func TestACheckThatStartsItsDaemonRunsOnlyOnce(t *testing.T) {
	for name, does := range map[string]func(*watchdog){"at once": (*watchdog).startsDaemon, "later": (*watchdog).startsDaemonLater} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				h := newWatchdog(t, does)
				h.start()
				h.endsWith(stopsStray, true)
				h.restart(func() {})
				h.endsWith(stopsStray, true)
				if h.runs.Load() != 1 || h.signal(health.IdleCheck) != nil {
					t.Fatalf("it has run %d times, and its result is %v", h.runs.Load(), h.signal(health.IdleCheck))
				}

				h.startsDaemon() // by the operator
				h.endsWith(stopsStray, true)
			})
		})
	}
}

func TestACheckIsAlsoBlamedForAProcessThatTheDriverCannotFind(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newWatchdog(t, func(h *watchdog) { h.driver.change("imap", func(s *fakeService) { s.foreign = true }) })
		h.start()
		h.endsWith("", true)
		h.driver.change("imap", func(s *fakeService) { s.foreign = false })
		if h.endsWith("", true); h.runs.Load() != 1 {
			t.Errorf("it has run %d times", h.runs.Load())
		}
	})
}

func TestTheAgentRemembersARunOverItsRestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newWatchdog(t, (*watchdog).startsDaemonLater)
		h.start()
		advance(time.Second)
		h.restart(func() { advance(3 * time.Second) })
		h.endsWith(stopsStray, true)
	})
}

func TestAStrayOutlastsAFreezeAndIsStoppedThen(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newWatchdog(t, (*watchdog).startsDaemon)
		h.member.sendSet(frozenFor(set(1), time.Hour, false, "imap"))
		h.start()
		h.endsWith("", true)
		h.restart(func() {})
		h.member.sendSet(set(2))
		h.endsWith(stopsStray, true)
	})
}

func TestAStrayIsStoppedInAMaintenance(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h, work := newWatchdog(t, (*watchdog).startsDaemonLater), set(2)
		h.start()
		advance(time.Second)
		work.Drain, work.StopDaemons = true, true
		h.member.sendSet(work)
		h.endsWith(stopsStray, true)
	})
}

func TestAHarmlessCheckIsNotBlamedForOtherStarts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newWatchdog(t, func(*watchdog) {})
		h.start()
		advance(time.Second)
		h.member.sendSet(set(2, "imap", serving))
		h.endsWith("start imap", false)
		h.member.sendSet(set(3))
		advance(time.Minute + 2*time.Second)
		h.startsDaemon()
		h.endsWith("start imap, stop imap", false)

		runs := h.runs.Load()
		h.driver.change("imap", func(s *fakeService) { s.adoptable = false })
		h.waitFor("the agent sees the stop", h.hasState("imap", isStopped))
		advance(time.Second)
		h.startsDaemon()
		if h.endsWith("start imap, stop imap", false); h.runs.Load() != runs {
			t.Error("it has run in the middle of the operator's restart")
		}
	})
}

func TestTheOperatorCanTurnIdleChecksOff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newWatchdog(t, func(*watchdog) {})
		h.start()
		h.signals(time.Second, health.IdleCheck, result{health.True, true})
		h.restart(func() { h.cfg.Daemons[0].Check = &filev1.CheckConfig{WhenStopped: new(false)} })
		if h.endsWith("", false); h.runs.Load() != 1 || h.signal(health.IdleCheck) != nil {
			t.Errorf("it has run %d times, and its result is %v", h.runs.Load(), h.signal(health.IdleCheck))
		}
	})
}
