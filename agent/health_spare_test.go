package agent

import (
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"roster/agent/health/check"
	"roster/agent/health/monitor"
	"roster/internal/health"
	filev1 "roster/proto/roster/file/v1"
)

// newSpare returns a host without a service, whose check is a command.
func newSpare(t *testing.T) *checkedHost {
	h := newCheckedHost(t, "imap")
	h.hasCommand("imap")
	h.member.sendSet(set(1))
	return h
}

func TestAStoppedDaemonHasAnIdleCheckWithItsOwnMemory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newSpare(t)
		h.checks("imap/idle", check.ErrUnhealthy)
		h.start()
		h.signals(time.Second, health.IdleCheck, result{health.False, false})
		for range 3 { // the real check would flap
			h.checks("imap/idle", nil)
			h.signals(soon, health.IdleCheck, result{health.True, true})
			h.checks("imap/idle", check.ErrUnhealthy)
			h.signals(soon, health.IdleCheck, result{health.False, true})
		}
		before := h.signal(health.IdleCheck)
		h.restart(func() { h.checks("imap/idle", errHangs) })
		h.signals(soon, health.Works, result{})
		if r := h.report("imap"); !same(before, h.signal(health.IdleCheck)) || len(r.GetNotices()) > 0 || h.driver.callLog() != "" {
			t.Fatalf("%v; calls: %s", r, h.driver.callLog())
		}
		h.member.sendSet(set(2, "imap", serving))
		h.signals(time.Second, health.IdleCheck, result{health.NotApplicable, true})
		h.stays("imap", time.Second, isReadyNow)
	})
}

func TestNoIdleCheckRunsDuringAMaintenance(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h, work := newSpare(t), set(2)
		h.start()
		h.signals(time.Second, health.IdleCheck, result{health.True, true})
		work.StopDaemons = true
		h.member.sendSet(work)
		h.signals(time.Minute, health.IdleCheck, result{health.NotApplicable, true})
		h.member.sendSet(set(3))
		h.signals(time.Second, health.IdleCheck, result{health.True, true})
	})
}

func TestAFailureOutlastsTheStopOfItsDaemon(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newSpare(t)
		h.checks("imap/idle", check.ErrUnhealthy)
		h.serve("imap")
		h.checks("imap", check.ErrUnhealthy)
		h.becomes("imap", sickAndOpen)
		h.member.sendSet(set(8))
		h.signals(soon, health.Works, result{health.NoResult, true})
		h.restart(func() {})
		h.signals(soon, health.Works, result{health.NoResult, true})
		h.checks("imap/idle", nil)
		h.signals(soon, health.Works, result{health.NotApplicable, true})
		h.restart(func() { h.checks("imap/idle", errHangs) })
		h.signals(soon, health.Works, result{health.NotApplicable, true})
	})
}

func TestAnIdleCheckDoesNotPassBecauseSomebodyStartedTheDaemon(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newSpare(t)
		h.checks("imap/idle", check.ErrUnhealthy)
		h.start()
		advance(time.Minute)
		h.checks("imap/idle", errHangs)
		advance(21 * time.Second) // so late in a run that the check is not blamed
		h.driver.change("imap", func(s *fakeService) { s.foreign = true })
		h.checks("imap/idle", nil)
		if advance(time.Minute); h.signal(health.IdleCheck).GetPassed() || h.warnsOfCheck() {
			t.Error(h.report("imap"))
		}
	})
}

func TestARunningSpareIsCheckedIfItsCommandNeedsNoService(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newSpare(t)
		h.cfg.Daemons[0].KeepRunning = new(true)
		h.cfg.Drivers["imap"] = idler{fakeDaemon{h.driver, []string{"imap"}}}
		h.checks("imap", check.ErrUnhealthy) // perhaps only because the port is closed
		h.start()
		h.signals(time.Minute, health.Works, result{})
		h.checks("imap", nil)
		h.signals(soon, health.Works, result{health.True, true})
		h.checks("imap", check.ErrUnhealthy)
		h.signals(soon, health.Works, result{health.False, true})
		if h.stays("imap", time.Second, standing{state: isStopped}); h.signal(health.IdleCheck) != nil {
			t.Error(h.report("imap"))
		}
	})
}

func TestAnUpgradeDoesNotCountAnOldFailureOfASpare(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newCheckedHost(t, "imap")
		h.serve("imap")
		h.checks("imap", check.ErrUnhealthy)
		h.becomes("imap", sickAndOpen)
		h.member.sendSet(set(8))
		advance(soon)
		h.restart(func() {
			if err := os.Remove(filepath.Join(h.cfg.Dir, monitor.File)); err != nil {
				t.Fatal(err)
			}
		})
		h.signals(soon, health.Works, result{health.NotApplicable, true})
	})
}

func TestTheIdleCheckRunsTheCommandReadOnly(t *testing.T) {
	r := newFixture(t, "imap")
	r.cfg.Daemons[0].Check = &filev1.CheckConfig{Command: []string{"sh", "-c", `test "$ROSTER_READ_ONLY" = 1`}}
	r.net.member(t, "127.0.0.1:1").sendSet(set(1))
	r.start()
	wait(t, "it passes", func() bool { return health.Reported(r.report("imap"), health.IdleCheck).GetPassed() })
}

func TestASpareIsCheckedAtOnceAfterWorkOnItsHost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newSpare(t)
		h.cfg.Daemons[0].Check = &filev1.CheckConfig{Interval: durationpb.New(time.Hour)}
		h.member.with(func() { h.member.drained = true })
		h.start()
		h.signals(soon, health.IdleCheck, result{health.True, true})
		h.checks("imap/idle", check.ErrUnhealthy)
		h.signals(soon, health.IdleCheck, result{health.True, true})
		h.member.with(func() { h.member.drained = false })
		h.signals(soon, health.IdleCheck, result{health.False, true})
	})
}
