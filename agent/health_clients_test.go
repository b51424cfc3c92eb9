package agent

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/agent/health/check"
	"roster/internal/health"
	"roster/internal/health/checkpart"
)

// useClientsPart adds the part clients to the default check of imap.
func (h *checkedHost) useClientsPart(part checkpart.Part) {
	h.useParts()
	h.addCheck(checkpart.Clients)
	try := h.cfg.Host.Checks[checkpart.Clients]
	clear(h.cfg.Host.Checks)
	part.Name, part.Service, part.Interval = checkpart.Clients, "imap", 2*time.Second
	part.Try = func(ctx context.Context, _ checkpart.Attempt) error { return try(ctx) }
	driver := h.cfg.Drivers["imap"].(withParts)
	driver.parts = append(driver.parts, part)
	h.cfg.Drivers["imap"] = driver
}

func TestAReportSaysWhatRealClientsHaveGot(t *testing.T) {
	type answers struct{ awaits, served, fails, checkPasses bool }
	synctest.Test(t, func(t *testing.T) {
		h := newCheckedHost(t, "imap")
		h.useClientsPart(checkpart.Part{})
		h.serve("imap")
		for _, c := range []struct {
			result error
			want   answers
			grade  health.Grade
		}{
			{checkpart.ErrAwaitsClients, answers{awaits: true, checkPasses: true}, health.Good},
			{checkpart.NotTried("it has no log"), answers{checkPasses: true}, health.Good},
			{nil, answers{served: true, checkPasses: true}, health.Good},
			{check.ErrUnhealthy, answers{fails: true}, health.Impaired},
			{checkpart.ErrAwaitsClients, answers{awaits: true, checkPasses: true}, health.Good},
		} {
			h.checks(checkpart.Clients, c.result)
			advance(soon)
			r := h.report("imap")
			served := h.signal(health.PartSignal(checkpart.Clients)).GetValue() == health.True
			got := answers{health.AwaitsClients(r), served, health.FailsRealClients(r), health.OfReport(r).CheckPasses}
			if got != c.want {
				t.Errorf("after %v: got %+v, want %+v", c.result, got, c.want)
			}
			h.hasGrade(c.grade)
		}
	})
}

func TestOnlyASessionThatBeganAfterAPeersFailureConfirmsIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newCheckedHost(t, "imap")
		var done atomic.Pointer[time.Time]
		done.Store(new(time.Now()))
		h.useClientsPart(checkpart.Part{LastDone: func() time.Time { return *done.Load() }})
		h.serve("imap")
		advance(soon)
		known := func() int64 {
			advance(soon)
			return h.signal(health.PartSignal(checkpart.Clients)).GetKnownFailureTime().GetSeconds()
		}
		h.member.with(func() { h.member.failure = &timestamppb.Timestamp{Seconds: 100} })
		if known() != 0 {
			t.Error("an earlier session confirms the failure")
		}
		done.Store(new(time.Now()))
		if known() != 100 {
			t.Error("a later session does not confirm the failure")
		}
	})
}
