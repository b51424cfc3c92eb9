package status

import (
	"strings"
	"testing"
	"testing/synctest"

	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

const (
	reverting = `name: wider
pools:
  - {name: imap, services: [imap], count: 3}
services:
  - {name: imap, floor: 2}
policy: {rollout: {canary: 1, bake: 5m, on_fail: revert}}
`
	wentBack = "CANARY_REVERTED current=3 restored=1 revision=2 ("
)

func TestARevertedCanaryIsReportedUntilTheNextRevision(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log := rolling(t, reverting)
		log.Move("n-3", v1.Action_ACTION_START, "imap", "test", "imap")
		settleCanary(log, &storev1.SettleCanary{Failure: reasons.Quote("imap on n-3 fails")})
		reported := func(when string, want bool) {
			t.Helper()
			s := of(log.Machine.State())
			if got := strings.Contains(strings.Join(reasons.Keys(s.GetSentences()), "\n"), wentBack); got != want {
				t.Errorf("%s: reported %t in %q", when, got, reasons.Keys(s.GetSentences()))
			}
			if got := strings.HasPrefix(reasons.Key(Rollout(Input{State: log.Machine.State(), Now: log.Machine.State().Time()}).GetReverted()), wentBack); got != want {
				t.Errorf("%s: reported of the rollout %t", when, got)
			}
		}
		reported("on the way back", true)
		settleOrder(log)
		if s := of(log.Machine.State()); s.GetRollout().GetState() != v1.RolloutState_ROLLOUT_STATE_DONE {
			t.Fatalf("%v", s.GetRollout())
		}
		reported("back", true)
		log.Apply(strings.Split(wider, "policy")[0])
		reported("another topology", false)
	})
}

func TestAnOperatorsWayBackIsNotRosters(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log := rolling(t, wider)
		log.Move("n-3", v1.Action_ACTION_START, "imap", "test", "imap")
		settleCanary(log, &storev1.SettleCanary{Failure: reasons.Quote("imap on n-3 fails")})
		log.Must(&storev1.Command{Command: &storev1.Command_AbortRollout{AbortRollout: &storev1.AbortRollout{}}})
		settleOrder(log)
		if s := of(log.Machine.State()); s.GetRollout().GetReverted() != nil || strings.Contains(strings.Join(reasons.Keys(s.GetSentences()), "\n"), reasons.CanaryReverted) {
			t.Errorf("%v", reasons.Keys(s.GetSentences()))
		}
	})
}

// Events are deleted after some time, but the author of a revision is stored with the
// revision.
func TestWhoWentBackIsKnownWithoutTheEvent(t *testing.T) {
	for author, want := range map[string]bool{"roster://mail/member/m-1": true, "roster://mail/admin/ann": false, "roster://mail/agent/n-1": false, "": false} {
		if got := isMember(author); got != want {
			t.Errorf("%q: %t", author, got)
		}
	}
}
