package status

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"roster/internal/slice"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// findings returns the findings of the site now.
func (s *site) findings() []*v1.Finding {
	s.in.State, s.in.Now = s.Machine.State(), time.Now()
	return new(Cache).Compute(s.in).GetFindings()
}

func TestANewNodeWhoseCheckFailsAlikeBelongsToTheLoss(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, "stalwart", dovecotHosts)
		s.fail("mail-1", true, lostStore)
		s.fail("mail-2", true, lostStore)
		s.Move("mail-3", v1.Action_ACTION_START, "mailbox", "test", "imap")
		report(s.Log, "mail-3", func(r *storev1.ReportNode) {
			r.Reports[0].Notices = []*v1.Notice{{Unknown: v1.Observed_OBSERVED_HEALTH, Text: strings.TrimPrefix(lostStore, "check: ") + "; fix: repair it"}}
		})
		found := s.findings()
		if len(found) != 1 || found[0].GetCause().GetArgs()["nodes"] != "mail-1,mail-2,mail-3" || found[0].GetEffects()[0].GetCode() != reasons.EffectUnserved ||
			!slices.Contains(reasons.Keys(found[0].GetActions()), reasons.CheckNeverPassed+" nodes=mail-3") {
			t.Errorf("the findings are %v", found)
		}
	})
}

func TestAFreezeAndNotTheWaitForOtherChecksDelaysTheRepair(t *testing.T) {
	for scope, want := range map[string]string{"all": reasons.RepairHeld, "service:imap": reasons.RepairHeld, "node:mail-3": reasons.RepairWaits} {
		synctest.Test(t, func(t *testing.T) {
			s := newSite(t, "stalwart", fiveHosts)
			freezeScope(s.Log, "f-1a2b", scope, time.Hour)
			s.fail("mail-2", true, lostStore)
			first := s.findings()[0]
			if got := slice.Map(first.GetActions(), (*v1.Reason).GetCode); !slices.Equal(got, []string{want}) || first.GetFix().GetArgs()["command"] != "roster agent check" {
				t.Errorf("%s: the first finding is %v", scope, first)
			}
		})
	}
}

func TestAStoreThatAllNodesHaveLostStaysTheNextStepUnderAFreeze(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, "stalwart", fiveHosts)
		freezeScope(s.Log, "f-1a2b", "all", time.Hour)
		sick := []string{"mail-1", "mail-2", "mail-3", "mail-4"}
		for _, id := range sick {
			s.fail(id, true, lostStore)
		}
		s.safeMode(&v1.SafeMode{FailingNodes: sick, FailingNodeCount: 4})
		time.Sleep(2 * time.Minute)
		first := s.findings()[0]
		if slice.Find(first.GetActions(), (*v1.Reason).GetCode, reasons.RepairHeld) == nil || first.GetFix().GetArgs()["command"] != "roster agent check" {
			t.Errorf("the first finding is %v", first)
		}
	})
}
