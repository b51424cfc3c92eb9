package leader

import (
	"slices"
	"testing"
	"time"

	"roster/internal/health"
	"roster/internal/maintenance"
	"roster/internal/node"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

var cannotStart = &v1.ServiceReport{Notices: []*v1.Notice{{Code: health.WarnCannotStart, Text: "its program is missing"}}}

const twoAreEnough = "name: t\npools: [{name: mail, services: [imap], all: true}]\nservices: [{name: imap, floor: 2}]\n"

func wouldNotStart(why *v1.Reason) bool {
	return why.GetCode() == reasons.NodeNotTaken && why.GetDetails()[0].GetCode() == reasons.NodeWouldNotStart
}

func TestAMaintenanceRefusesANodeThatWouldNotStartAgain(t *testing.T) {
	drain := func(s *site) { s.try(&storev1.DrainNode{Id: "n2", Drained: true}) }
	crash := func(s *site) {
		s.hosts["n2"].broken["imap"] = true
		s.hosts["n2"].extra = &v1.ServiceReport{Gone: true, Notices: cannotStart.GetNotices()}
	}
	for name, c := range map[string]struct {
		before  func(*site)
		work    v1.MaintenanceWork
		refuses bool
	}{
		"a reboot of a node that serves":    {func(*site) {}, maintenance.Reboot, true},
		"a restart of a node that serves":   {func(*site) {}, maintenance.Restart, true},
		"a command on a node that is empty": {drain, maintenance.Command, false},
		"a command on a failed daemon":      {crash, maintenance.Command, false},
		"a restart of a failed daemon":      {crash, maintenance.Restart, true},
	} {
		inSite(t, 5, 0, twoAreEnough, func(s *site) {
			s.leader, s.hosts["n2"].extra = "", cannotStart
			c.before(s)
			s.faulted = true
			s.pass(20 * time.Second)
			settings := settingsOf(c.work, 1)
			settings.AllowStop = true
			obstacles := s.plan(settings).GetObstacles()
			if slices.ContainsFunc(obstacles, wouldNotStart) != c.refuses || !c.refuses && len(obstacles) > 0 {
				t.Errorf("%s: the obstacles are %q", name, reasons.Keys(obstacles))
			}
		})
	}
}

func TestANodeThatWouldNotStartAgainKeepsServingUntilItsRepair(t *testing.T) {
	for _, phase := range []v1.MaintenancePhase{maintenance.Pending, maintenance.Draining} {
		inSite(t, 5, 0, twoAreEnough, func(s *site) {
			s.leader = ""
			s.start(settingsOf(maintenance.Reboot, 1))
			s.until(5*time.Minute, func() bool { return s.entry("n2").GetPhase() == phase })
			s.hosts["n2"].extra = cannotStart
			s.pass(10 * time.Minute)
			if e := s.entry("n2"); !wouldNotStart(e.GetWaiting()) || slices.Contains(s.worked, "n2") || !node.CountsForFloor(s.Machine.State().Node("n2"), "imap") {
				t.Fatalf("after a fault in the phase %v, the entry is %v, and the command ran for %v", phase, e, s.worked)
			}
			s.hosts["n2"].extra = nil
			s.awaitState(finished)
		})
	}
}
