package agent

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"roster/agent/health/check"
	"roster/internal/health"
	"roster/internal/health/checkpart"
	v1 "roster/proto/roster/v1"
)

// withParts is a driver with a default check.
type withParts struct {
	gated
	parts []checkpart.Part
}

func (d withParts) CheckParts() []checkpart.Part { return d.parts }

// useParts replaces the check of imap with a default check. checkedHost.checks sets the result of each part.
func (h *checkedHost) useParts() {
	parts := []checkpart.Part{{Name: checkpart.UserLookup, Service: "imap"}, {Name: checkpart.StoreWrite, NeedsNoDaemon: true}}
	for i := range parts {
		h.addCheck(parts[i].Name)
		try := h.cfg.Host.Checks[parts[i].Name]
		parts[i].Interval = 2 * time.Second
		parts[i].Try = func(ctx context.Context, _ checkpart.Attempt) error { return try(ctx) }
	}
	clear(h.cfg.Host.Checks)
	parts = append(parts, checkpart.Part{Name: checkpart.Login, Does: "it needs an account"})
	h.cfg.Drivers["imap"] = withParts{h.cfg.Drivers["imap"].(gated), parts}
}

func (h *checkedHost) hasGrade(want health.Grade) {
	h.t.Helper()
	if got := health.OfReport(h.report("imap")).Grade; got != want {
		h.t.Fatalf("the grade is %v, want %v: %v", got, want, h.report("imap"))
	}
}

var lookupSignal, writeSignal = health.PartSignal(checkpart.UserLookup), health.PartSignal(checkpart.StoreWrite)

func TestEachPartOfACheckCountsByItself(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newCheckedHost(t, "imap")
		h.useParts()
		h.checks(checkpart.UserLookup, checkpart.NotTried("a rate limit"))
		h.serve("imap")
		h.signals(soon, lookupSignal, result{health.NotApplicable, false})
		h.signals(0, health.PartSignal(checkpart.Login), result{health.NotApplicable, false})
		h.hasGrade(health.Good)

		h.checks(checkpart.UserLookup, check.ErrUnhealthy)
		h.signals(soon, lookupSignal, result{health.False, false})
		h.hasGrade(health.Unknown)

		h.checks(checkpart.StoreWrite, check.ErrUnhealthy)
		h.becomes("imap", sickAndOpen)
		h.restart(func() { h.checks(checkpart.StoreWrite, errHangs) })
		h.signals(soon, writeSignal, result{health.False, true})
		h.hasGrade(health.Impaired)
	})
}

func TestAFullStoreImpairsAServiceAndLeavesItOpen(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newCheckedHost(t, "imap")
		h.useParts()
		h.serve("imap")
		h.checks(checkpart.StoreWrite, checkpart.ErrFull)
		h.refuse(true)
		h.stays("imap", soon, isReadyNow)
		h.signals(0, health.Space, result{value: health.False})
		h.hasGrade(health.Impaired)
		h.checks(checkpart.StoreWrite, nil)
		advance(soon)
		h.hasGrade(health.Good)
	})
}

func TestAPartThatCameWithAnUpgradeOnlyWarnsUntilItHasPassed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newCheckedHost(t, "imap")
		h.serve("imap")
		h.checks(checkpart.UserLookup, check.ErrUnhealthy)
		h.restart(h.useParts)
		h.signals(soon, lookupSignal, result{health.False, false})
		h.hasGrade(health.Good)
		if !slices.ContainsFunc(h.report("imap").GetNotices(), func(n *v1.Notice) bool { return n.GetCode() == health.WarnAddedPart }) {
			t.Errorf("no warning: %v", h.report("imap"))
		}
		h.checks(checkpart.UserLookup, nil)
		advance(soon)
		h.checks(checkpart.UserLookup, check.ErrUnhealthy)
		h.becomes("imap", sickAndOpen)
	})
}

func TestAnUpgradeHidesNoFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newCheckedHost(t, "imap")
		h.serve("imap")
		h.checks("imap", check.ErrUnhealthy)
		h.checks(checkpart.UserLookup, check.ErrUnhealthy)
		h.becomes("imap", sickAndOpen)
		h.restart(h.useParts)
		advance(soon)
		h.hasGrade(health.Unknown)
	})
}

func TestAStoppedSpareTriesOnlyThePartsThatNeedNoDaemon(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newCheckedHost(t, "imap")
		h.useParts()
		h.member.sendSet(set(1))
		h.start()
		h.signals(soon, writeSignal, result{health.True, true})
		h.signals(0, lookupSignal, result{})
		h.checks(checkpart.StoreWrite, check.ErrUnhealthy)
		h.signals(soon, writeSignal, result{health.False, true})
	})
}
