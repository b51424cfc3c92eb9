package agent

import (
	"context"
	"errors"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/agent/health/check"
	"roster/agent/health/probe"
	"roster/internal/health"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// result is the part of a signal that members decide on.
type result struct {
	value  v1.SignalValue
	passed bool
}

func (h *checkedHost) signal(name string) *v1.Signal { return health.Reported(h.report("imap"), name) }

// signals checks a signal of imap after some time.
func (h *checkedHost) signals(after time.Duration, name string, want result) {
	h.t.Helper()
	advance(after)
	if s := h.signal(name); s == nil || (result{s.GetValue(), s.GetPassed()}) != want {
		h.t.Fatalf("%s is %v, want %+v", name, s, want)
	}
}

func (h *checkedHost) hasWeight(want uint32) {
	h.t.Helper()
	if got := h.agent.answer("imap").Weight; got != want {
		h.t.Fatalf("the weight is %d, want %d", got, want)
	}
}

// soon is enough time for a check, also for an idle one and its repetition.
const soon = 7 * time.Second

func TestAServiceWithoutACheckHasNoSignals(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		if r, _ := startServing(t); len(r.report("imap").GetSignals()) > 0 {
			t.Error(r.report("imap"))
		}
	})
}

func TestEachResultOfACheckIsASignalThatOutlivesARestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newCheckedHost(t, "imap")
		h.checks("imap", check.ErrUnhealthy)
		h.serve("imap")
		for _, step := range []struct {
			err  error
			want result
		}{
			{check.ErrUnhealthy, result{health.False, false}},
			{nil, result{health.True, true}},
			{errors.New("no result"), result{health.NoResult, true}},
			{check.ErrUnhealthy, result{health.False, true}},
			{check.ErrLogin, result{health.NoResult, true}},
		} {
			h.checks("imap", step.err)
			h.signals(soon, health.Works, step.want)
			before := h.signal(health.Works)
			h.restart(func() { h.checks("imap", errHangs) })
			if advance(soon); !same(before, h.signal(health.Works)) {
				t.Fatalf("after a restart: %v, want %v", h.signal(health.Works), before)
			}
		}
	})
}

func TestACheckThatPassedOnlyWithAnEarlierConfigIsEdited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newCheckedHost(t, "imap")
		h.serve("imap")
		before := h.signal(health.Works)
		h.restart(func() {
			h.cfg.Daemons[0].Check = &filev1.CheckConfig{User: "ann", PasswordFile: filepath.Join(h.cfg.Dir, "missing")}
		})
		h.signals(soon, health.Works, result{health.NoResult, false})
		if s := h.signal(health.Works); !s.GetEdited() || before.GetEdited() || s.GetConfig() == before.GetConfig() {
			t.Errorf("before: %v, after: %v", before, s)
		}
	})
}

func TestACheckThatNeverPassedFollowsARefusal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h, refusing := newCheckedHost(t, "imap"), standing{state: isServing, closed: true}
		h.checks("imap", check.ErrUnhealthy)
		h.serve("imap")
		advance(time.Minute)
		h.hasWeight(100)

		h.refuse(false)
		if h.becomes("imap", refusing); !h.report("imap").GetRefusesClients() {
			t.Fatalf("members do not hear of the closed gate: %v", h.report("imap"))
		}
		h.restart(func() {})
		h.becomes("imap", refusing)
		h.stays("imap", 20*time.Second, refusing)
		h.driver.change("imap", func(s *fakeService) { s.sessions = 30 })
		h.refuse(true)
		h.waitFor("its sessions end", func() bool { return h.driver.state("imap").sessions == 0 })

		h.member.with(func() { h.member.refused, h.member.leaderless = nil, true })
		advance(time.Minute)
		h.hasWeight(1)
		h.member.with(func() { h.member.leaderless = false })
		advance(time.Minute)
		h.hasWeight(100)
	})
}

func TestTheRefusalOfAHungServiceDoesNotCountForItsWrongCheck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newCheckedHost(t, "imap")
		h.checks("imap", check.ErrUnhealthy)
		h.serve("imap")
		h.with(func() { h.probeErr = probe.ErrTimeout })
		h.becomes("imap", standing{state: isFailing, ready: true})
		h.refuse(false)
		advance(time.Minute)
		h.with(func() { h.probeErr = nil })
		h.waitFor("it answers", h.hasState("imap", isServing))
		h.stays("imap", 3*time.Second, isReadyNow)
	})
}

func TestOnlyACheckThatBeganAfterAFailureConfirmsIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h, results := newCheckedHost(t, "imap"), make(chan error, 1)
		h.cfg.Daemons[0].Check = &filev1.CheckConfig{Interval: durationpb.New(time.Hour)}
		h.cfg.Host.Checks["imap"] = func(ctx context.Context) error {
			select {
			case err := <-results:
				return err
			case <-ctx.Done():
				return ctx.Err()
			}
		}
		results <- nil
		h.serve("imap")
		hear := func(second int64) {
			h.member.with(func() { h.member.failure = &timestamppb.Timestamp{Seconds: second} })
			advance(2 * time.Second)
		}
		endCheck := func(err error, want int64) {
			t.Helper()
			results <- err
			if advance(time.Second); h.signal(health.Works).GetKnownFailureTime().GetSeconds() != want {
				t.Fatalf("%v, want the time %d", h.signal(health.Works), want)
			}
		}
		hear(100)
		hear(200)
		endCheck(nil, 0)
		endCheck(nil, 200)
		hear(50) // after a restore
		endCheck(nil, 50)
		hear(300)
		endCheck(check.ErrUnhealthy, 50)
		endCheck(check.ErrUnhealthy, 50)
	})
}

func TestMembersKnowSinceWhenASenderIsRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const name = "smtp-outbound"
		r := newFixture(t, name)
		r.start()
		advance(time.Minute)
		refused := &v1.Sender{Domains: []string{"example.test"}, Faults: []*v1.SenderFault{{Check: v1.SenderCheck_SENDER_CHECK_SPF, Name: "example.test"}}}
		since := time.Now()
		for range 2 {
			d := r.agent.watchedDaemon(r.cfg.Daemons[0], r.agent.specOf(r.cfg.Daemons[0], "", ""), nil)
			d.Health.PutReport(func(all *v1.DaemonReport) { all.Sender = refused })
			d.PutDerivedSignal(health.Sender)
			if s := health.Reported(r.report(name), health.Sender); s.GetValue() != health.False || !s.GetChangeTime().AsTime().Equal(since) {
				t.Fatal(r.report(name))
			}
			r.stop()
			r.start()
			advance(time.Minute)
		}
	})
}
