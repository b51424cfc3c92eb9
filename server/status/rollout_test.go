package status

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/fsm"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"

	"roster/integration/rig/fixture"
)

const wider = `name: wider
pools:
  - {name: imap, services: [imap], count: 3}
services:
  - {name: imap, floor: 2}
policy: {rollout: {canary: 1, bake: 5m}}
`

// rolling returns a cluster that serves, with a rollout that adds services.
func rolling(t *testing.T, file string) *fixture.Log {
	log := serving(t)
	log.Register("n-3", "imap")
	settleOrder(log)
	log.Apply(file)
	return log
}

func settleOrder(log *fixture.Log) {
	state := log.Machine.State()
	log.Must(&storev1.Command{Command: &storev1.Command_SettleRollout{SettleRollout: &storev1.SettleRollout{
		Revision: state.Topology().GetRevision(), Order: state.RolloutOrder().GetOrder(),
	}}})
}

func pause(log *fixture.Log, reason string) {
	log.Must(&storev1.Command{Command: &storev1.Command_PauseRollout{PauseRollout: &storev1.PauseRollout{Paused: true, Reason: reason}}})
}

func settleCanary(log *fixture.Log, c *storev1.SettleCanary) {
	c.Revision, c.Order = log.Machine.State().Topology().GetRevision(), log.Machine.State().RolloutOrder().GetOrder()
	log.Must(&storev1.Command{Command: &storev1.Command_SettleCanary{SettleCanary: c}})
}

func says(t *testing.T, s *v1.Status, sentences ...string) {
	t.Helper()
	for _, want := range sentences {
		if !slices.ContainsFunc(reasons.Keys(s.GetSentences()), func(got string) bool { return strings.HasPrefix(got, want) }) {
			t.Errorf("no sentence begins with %q:\n%s", want, strings.Join(reasons.Keys(s.GetSentences()), "\n"))
		}
	}
}

func TestAPausedRolloutIsReportedAndDoesNotDegrade(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log := rolling(t, strings.Split(wider, "policy")[0])
		if s := of(log.Machine.State()); s.GetState() != ok || s.GetRollout().GetState() != v1.RolloutState_ROLLOUT_STATE_RUNNING || s.GetRollout().GetStarts() != 1 {
			t.Errorf("it runs: %v, %v", s.GetState(), s.GetRollout())
		}
		pause(log, "looking")
		s := of(log.Machine.State())
		if s.GetState() != ok || s.GetSettled() || s.GetRollout().GetState() != v1.RolloutState_ROLLOUT_STATE_PAUSED {
			t.Errorf("paused: %v, settled %t, %v", s.GetState(), s.GetSettled(), s.GetRollout())
		}
		says(t, s, "ROLLOUT_PAUSED actor=roster://test/admin/ann since=2000-01-01T00:00:00Z",
			"FIX_RESUME_ROLLOUT revision=1")
		if !strings.HasPrefix(reasons.Keys(s.GetSentences())[0], "ROLLOUT_PAUSED") {
			t.Errorf("what keeps Roster from acting comes first: %v", reasons.Keys(s.GetSentences()))
		}
	})
}

func TestACanaryIsReportedFromItsFirstMoveToItsEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log := rolling(t, wider)
		s := of(log.Machine.State())
		if s.GetRollout().GetState() != v1.RolloutState_ROLLOUT_STATE_CANARY {
			t.Errorf("%v", s.GetRollout())
		}
		says(t, s, "CANARY_BEGINS revision=2")
		log.Move("n-3", v1.Action_ACTION_START, "imap", "test", "imap")
		says(t, of(log.Machine.State()), "CANARY_RUNS duration=5m nodes=n-3 revision=2")
		log.Obey("n-3")
		settleCanary(log, &storev1.SettleCanary{HealthyTime: log.Machine.State().Node("n-3").GetStateChangeTime()})
		says(t, of(log.Machine.State()), "CANARY_RUNS left=5m nodes=n-3 revision=2 until=2000-01-01T00:05:00Z")
		settleCanary(log, &storev1.SettleCanary{Passed: true})
		if s := of(log.Machine.State()); s.GetState() != ok || strings.Contains(fmt.Sprint(reasons.Keys(s.GetSentences())), "CANARY") {
			t.Errorf("it is over: %v", reasons.Keys(s.GetSentences()))
		}
	})
}

func TestTheRolloutNamesTheVerifierThatHoldsItsCanary(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log := rolling(t, wider)
		passed := &v1.VerifyResult{Node: "n-3", Service: "imap", Outcome: v1.VerifyOutcome_VERIFY_OUTCOME_PASSED}
		round := &v1.VerifyRound{StartTime: timestamppb.Now(), Results: []*v1.VerifyResult{passed}}
		log.Must(fsm.Command(&storev1.ReportVerifier{Name: "office", Round: round, Interval: durationpb.New(time.Minute)}))
		log.Move("n-3", v1.Action_ACTION_START, "imap", "test", "imap")
		log.Obey("n-3")
		settleCanary(log, &storev1.SettleCanary{HealthyTime: timestamppb.Now()})
		time.Sleep(time.Hour)

		r := of(log.Machine.State()).GetRollout()
		why := r.GetWaiting()[0]
		if why.GetCode() != reasons.VerifyAwaited || why.GetArgs()["stuck"] == "" || r.GetCanary().GetPromoteTime() != nil {
			t.Errorf("%v", r)
		}
	})
}

func TestAFailedCanaryIsALossAndSaysWhatToType(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log := rolling(t, wider)
		log.Move("n-3", v1.Action_ACTION_START, "imap", "test", "imap")
		settleCanary(log, &storev1.SettleCanary{Failure: reasons.Quote("imap on n-3 fails")})
		s := of(log.Machine.State())
		if s.GetState() != degraded || s.GetRollout().GetCanary().GetFailure() == nil || !CanaryFailed(s.GetRollout()) {
			t.Errorf("%v, %v", s.GetState(), s.GetRollout())
		}
		says(t, s, "ROLLOUT_PAUSED canary=true since=2000-01-01T00:00:00Z (QUOTED text=imap on n-3 fails)", "FIX_RESUME_ROLLOUT")
		log.Must(&storev1.Command{Command: &storev1.Command_AbortRollout{AbortRollout: &storev1.AbortRollout{}}})
		s = of(log.Machine.State())
		if s.GetState() != ok || s.GetRollout().GetState() != v1.RolloutState_ROLLOUT_STATE_ABORTING {
			t.Errorf("walked back: %v, %v", s.GetState(), s.GetRollout())
		}
		says(t, s, "ROLLOUT_ABORTING revision=3")
	})
}

// Status names the revision that an abort would restore only if there is one.
func TestTheFirstRolloutCannotBeWalkedBack(t *testing.T) {
	log := fixture.New(t)
	log.Register("n-1", "imap")
	log.Apply("name: first\npools:\n  - {name: imap, services: [imap], count: 1}\n")
	pause(log, "wait")
	s := of(log.Machine.State())
	says(t, s, "FIX_RESUME_ROLLOUT")
	if strings.Contains(fmt.Sprint(reasons.Keys(s.GetSentences())), "FIX_RESUME_ROLLOUT revision") {
		t.Errorf("%v", reasons.Keys(s.GetSentences()))
	}
}

func TestABrokenPromiseIsReported(t *testing.T) {
	log := serving(t)
	survival := &v1.Survival{AnyNode: false, Unkept: []*v1.Reason{reasons.New(reasons.PromiseBroken, "promise", "nodes", "count", "1")}}
	s := new(Cache).Compute(Input{State: log.Machine.State(), Now: time.Now(), Leader: "m1", AnsweredBy: "m1", Survival: survival})
	says(t, s, "PROMISE_BROKEN count=1 promise=nodes")
	if len(s.GetSurvival().GetUnkept()) != 1 || s.GetTopology().GetModel() == "" {
		t.Errorf("%v, %v", s.GetSurvival(), s.GetTopology())
	}
}
