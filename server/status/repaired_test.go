package status

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"roster/fsm"
	"roster/internal/explain"
	"roster/internal/health"
	"roster/internal/maintenance"
	"roster/internal/slice"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

var failingWhileStopped = &v1.Signal{Name: health.IdleCheck, Value: health.False, Passed: true, Detail: lostStore}

// findingWith returns the finding whose cause has a code, or nil.
func (s *site) findingWith(code string) *v1.Finding { return slice.Find(s.findings(), causeOf, code) }

// asksForRetry reports whether a sentence or a finding advises `roster node retry`.
func (s *site) asksForRetry() bool {
	all := append(s.status().GetSentences(), slice.Map(s.findings(), (*v1.Finding).GetFix)...)
	return slice.Find(all, (*v1.Reason).GetCode, reasons.FixRetryService) != nil
}

func TestASickNodeKeepsAFindingInItsDrainUntilTheRepair(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, "stalwart", dovecotHosts)
		s.fail("mail-2", true, lostStore)
		drain(s.Log, "mail-2", 0)
		s.Move("mail-2", v1.Action_ACTION_DRAIN, "mailbox", "test", "imap")
		advance(t, s.Log)
		s.signals("mail-2", failingWhileStopped)
		sick := s.findingWith(reasons.DrainedNodeSick)
		if sick.GetSeverity() != v1.Severity_SEVERITY_WARNING || sick.GetFix().GetArgs()["command"] != agentCheck || s.status().GetState() != ok || s.asksForRetry() {
			t.Errorf("in the drain, the state is %v, with %v", s.status().GetState(), s.findings())
		}
		s.signals("mail-2", passing(health.IdleCheck))
		backoff := s.findingWith(reasons.ServiceInBackoff).GetCause()
		if s.findingWith(reasons.DrainedNodeSick) != nil || !explain.Has(backoff, reasons.CheckPassesAgain) || s.asksForRetry() {
			t.Errorf("after the repair, the findings are %v", s.findings())
		}
	})
}

// failBake lets the maintenance of mail-5 stop, because imap fails there after the work.
func (s *site) failBake(check bool) {
	run := s.maintain(maintenance.Working)
	s.Must(fsm.Command(&storev1.ReportMaintenance{Run: run, Node: "mail-5", Outcome: v1.MaintenanceOutcome_MAINTENANCE_OUTCOME_SUCCEEDED, NoReboot: true}))
	s.Must(fsm.Command(&storev1.AdvanceMaintenance{Run: run, Node: "mail-5", Phase: maintenance.Returning, NextPhase: maintenance.Baking}))
	advance(s.t, s.Log)
	s.fail("mail-5", check, lostStore)
	failure := reasons.With(reasons.New(reasons.BakeFailed, "node", "mail-5"), health.NotWorking(s.Machine.State().Node("mail-5"), "imap"))
	s.Must(fsm.Command(&storev1.AdvanceMaintenance{Run: run, Node: "mail-5", Phase: maintenance.Baking, NextPhase: maintenance.Baking, Failure: failure}))
	s.Move("mail-5", v1.Action_ACTION_DRAIN, "all", "test", "imap")
	s.Obey("mail-5")
	advance(s.t, s.Log)
}

const onAllFive = "{name: x, pools: [{name: all, services: [imap], count: 5}]}"

func TestAStoppedMaintenanceAsksForTheRepairAndThenOnlyForTheResume(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, "stalwart", onAllFive)
		s.failBake(true)
		s.signals("mail-5", failingWhileStopped)
		if got := slice.Map(s.findings(), causeOf); !slices.Equal(got, []string{reasons.DrainedNodeSick, reasons.MaintenanceStopped}) || s.asksForRetry() {
			t.Errorf("before the repair, the findings are %v", s.findings())
		}
		s.signals("mail-5", passing(health.IdleCheck))
		found := s.findings()
		if len(found) != 1 || !explain.Has(found[0].GetCause(), reasons.CheckPassesAgain) || strings.Contains(reasons.Text(found[0].GetFix()), "repair") {
			t.Errorf("after the repair, the findings are %v", found)
		}
	})
}

func TestACheckThatPassesShowsNoRepairOfAFailedStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, "stalwart", onAllFive)
		s.failBake(false)
		s.signals("mail-5", passing(health.IdleCheck))
		if stopped := s.findingWith(reasons.MaintenanceStopped); stopped == nil || explain.Has(stopped.GetCause(), reasons.CheckPassesAgain) {
			t.Errorf("the findings are %v", s.findings())
		}
	})
}
