package status

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"roster/fsm"
	"roster/integration/rig/fixture"
	"roster/internal/maintenance"
	"roster/internal/slice"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// rebooting returns a cluster whose pool wants three nodes. The host of n-3 and member m3 is down
// under a grant, and the caller is gone.
func rebooting(t *testing.T) *fixture.Log {
	log := serving(t)
	log.PutMember("m2", "", fsm.Schema)
	log.PutMember("m3", "", fsm.Schema)
	log.Register("n-3", "imap")
	log.Apply(strings.Replace(written, "count: 2", "count: 3", 1))
	run := log.Must(fsm.Command(&storev1.StartMaintenance{Nodes: []string{"n-3"}, Settings: &v1.MaintenanceSettings{Work: maintenance.Reboot}})).GetIndex()
	for phase := maintenance.Pending; phase < maintenance.Working; phase++ {
		log.Must(fsm.Command(&storev1.AskMaintenance{Run: run}))
		log.Must(fsm.Command(&storev1.AdvanceMaintenance{
			Run: run, Node: "n-3", Phase: phase, NextPhase: phase + 1, Facts: &storev1.MemberFacts{Voters: []string{"m1", "m2", "m3"}, OnHost: []string{"m3"}},
		}))
	}
	log.SetState("n-3", v1.NodeState_NODE_STATE_DOWN)
	return log
}

func TestAHostUnderAGrantIsPlannedWorkUntilSomethingElseIsWrong(t *testing.T) {
	for name, c := range map[string]struct {
		after            time.Duration
		do               func(*fixture.Log)
		planned, overdue bool
	}{
		"it reboots":        {time.Minute, func(*fixture.Log) {}, true, false},
		"its member starts": {time.Minute, func(*fixture.Log) {}, true, false},
		"it stays away":     {maintenance.DefaultReturn, func(*fixture.Log) {}, false, true},
		"the command has failed": {time.Minute, func(l *fixture.Log) {
			l.Must(fsm.Command(&storev1.ReportMaintenance{Run: l.Machine.State().Maintenance().GetRun(), Node: "n-3", Outcome: v1.MaintenanceOutcome_MAINTENANCE_OUTCOME_FAILED}))
		}, false, true},
		"another node is suspect":   {time.Minute, func(l *fixture.Log) { l.SetState("n-1", v1.NodeState_NODE_STATE_SUSPECT) }, false, false},
		"the pool is short, anyway": {time.Minute, func(l *fixture.Log) { l.Apply(strings.Replace(written, "count: 2", "count: 4", 1)) }, false, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				log := rebooting(t)
				c.do(log)
				s := new(Cache).Compute(Input{
					State: log.Machine.State(), Now: time.Now().Add(c.after), Leader: "m1", AnsweredBy: "m1", Voters: []string{"m1", "m2", "m3"},
					Contacts: map[string]Contact{"m1": {}, "m2": {}, "m3": {Silent: true, For: c.after}}, Runs: func(string) bool { return name == "its member starts" },
				})
				says := func(code string) bool {
					return slices.ContainsFunc(s.GetSentences(), func(r *v1.Reason) bool { return r.GetCode() == code })
				}
				if s.GetState() != degraded || s.GetPlannedWork() != c.planned || says(reasons.PlannedWork) != c.planned ||
					s.GetMaintenance().GetNodes()[0].GetOverdue() != c.overdue || says(reasons.MaintenanceOverdue) != c.overdue ||
					says(reasons.NodeDown) != c.overdue || says(reasons.MemberSilent) != c.overdue || says(reasons.FixUndrainNode) ||
					s.GetNodes()[2].GetPlannedOutage() == c.overdue || s.GetMembers()[2].GetPlannedOutage() == c.overdue {
					t.Error(s)
				}
			})
		})
	}
}

func TestABackoffBesidePlannedWorkIsTheFindingUntilItEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, "stalwart", "{name: x, pools: [{name: all, services: [imap], count: 2}]}")
		s.Move("mail-3", v1.Action_ACTION_START, "all", "test", "imap")
		s.fail("mail-3", false, "no greeting")
		time.Sleep(5 * time.Minute)
		advance(t, s.Log)
		drain(s.Log, "mail-5", time.Hour)
		s.lose("mail-5")
		if got := of(s.Machine.State()); got.GetPlannedWork() || len(got.GetFindings()[0].GetEffects()) == 0 || got.GetFindings()[0].GetFix().GetCode() != reasons.FixRetryService {
			t.Errorf("the findings are %v", got.GetFindings())
		}
		time.Sleep(6 * time.Minute)
		if got := of(s.Machine.State()); !got.GetPlannedWork() {
			t.Errorf("after the backoff, the findings are %v", got.GetFindings())
		}
	})
}

func TestAMaintenanceThatWaitsForADownNodeSaysSoWithoutTheCause(t *testing.T) {
	log := serving(t)
	run := log.Must(fsm.Command(&storev1.StartMaintenance{Nodes: []string{"n-2"}, Settings: &v1.MaintenanceSettings{Work: maintenance.Reboot}})).GetIndex()
	log.SetState("n-2", v1.NodeState_NODE_STATE_DOWN)
	log.Must(fsm.Command(&storev1.AdvanceMaintenance{
		Run: run, Node: "n-2", Phase: maintenance.Pending, NextPhase: maintenance.Pending, Waiting: reasons.New(reasons.NodeDown, "node", "n-2"),
	}))
	causes := slice.Map(of(log.Machine.State()).GetFindings(), (*v1.Finding).GetCause)
	if r := slice.Find(causes, (*v1.Reason).GetCode, reasons.MaintenanceRuns); r.GetArgs()["waiting"] != "n-2" || len(r.GetDetails()) > 0 {
		t.Errorf("the causes are %v", causes)
	}
}

func TestADrainThatLeavesAPoolShortIsPlannedWork(t *testing.T) {
	log := serving(t)
	log.Register("n-3", "imap")
	log.Apply(strings.Replace(written, "count: 2", "count: 3", 1))
	log.Must(fsm.Command(&storev1.DrainNode{Id: "n-3", Drained: true}))
	if s := of(log.Machine.State()); s.GetState() != degraded || !s.GetPlannedWork() {
		t.Error(s)
	}
}

func TestStatusLeavesACommandThatMayStillRunToItsOwner(t *testing.T) {
	log := rebooting(t)
	said := func(code string) *v1.Reason {
		s := new(Cache).Compute(Input{State: log.Machine.State(), Now: time.Now().Add(time.Minute), Leader: "m1", AnsweredBy: "m1"})
		return slice.Find(s.GetSentences(), (*v1.Reason).GetCode, code)
	}
	if r := said(reasons.MaintenanceNoCaller); r.GetArgs()["granted"] != "n-3" || strings.Contains(reasons.Text(r), "roster maintenance") {
		t.Errorf("without a caller: %s", reasons.Text(r))
	}
	log.Must(fsm.Command(&storev1.AbortMaintenance{}))
	if said(reasons.GrantLeftOpen) == nil || said(reasons.FixUndrainNode) != nil {
		t.Error("after an abort, status advises to undrain")
	}
	log.Must(fsm.Command(&storev1.DrainNode{Id: "n-3"}))
	if r := said(reasons.GrantLeftOpen); r != nil {
		t.Errorf("after the undrain: %v", r)
	}
}

func TestAMemberThatFailedBeforeTheDrainIsNoPlannedWork(t *testing.T) {
	s := new(Cache).Compute(Input{
		State: rebooting(t).Machine.State(), Now: time.Now().Add(time.Minute), Leader: "m1", AnsweredBy: "m1", Voters: []string{"m1", "m2", "m3"},
		Contacts: map[string]Contact{"m1": {}, "m2": {}, "m3": {Silent: true, For: 3 * time.Minute}},
	})
	if s.GetPlannedWork() || s.GetMembers()[2].GetPlannedOutage() {
		t.Error(s)
	}
}
