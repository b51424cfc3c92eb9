package whatif

import (
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	"roster/fsm/effect"
	"roster/internal/health"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

func TestWithALostStoreSurviveCountsNoSpareAndAdvisesARepair(t *testing.T) {
	c := offline(t, "name: x\npools: [{name: read, services: [imap], count: 1}]\n", []byte(`[{id: "n-[1-2]"}]`))
	sick, spare := proto.CloneOf(c.Nodes[0]), proto.CloneOf(c.Nodes[1])
	sick.Reports[0].CheckFailed = true
	effect.Follow(c.Nodes[0], sick, c.Now)
	spare.Reports = []*v1.ServiceReport{{
		Service: "imap", State: v1.ServiceState_SERVICE_STATE_STOPPED, Signals: []*v1.Signal{{Name: health.IdleCheck, Value: health.False, Passed: true}},
	}}
	c.Nodes = []*v1.Node{sick, spare}
	got := c.Survive(SurviveOptions{})
	if slice.Find(got.GetLeftOut(), (*v1.Reason).GetCode, reasons.OutBeforeLoss) == nil || len(got.GetFatal()) != 2 {
		t.Fatal(got)
	}
	for _, l := range got.GetFatal() {
		fixes := slice.Map(l.GetFixes(), (*v1.Reason).GetCode)
		if l.GetServices()[0].GetRecovered() != 0 || !slices.Equal(fixes, []string{reasons.FixRepairService}) {
			t.Error(l)
		}
	}
}

func TestTheRepairOfANodeWithoutTheServiceIsAboutAStandIn(t *testing.T) {
	c := offline(t, "name: x\npools: [{name: read, services: [imap], count: 1}]\n", []byte(`[{id: "n-[1-2]"}]`))
	spare := proto.CloneOf(c.Nodes[1])
	spare.Reports = []*v1.ServiceReport{{
		Service: "imap", State: v1.ServiceState_SERVICE_STATE_STOPPED, Signals: []*v1.Signal{{Name: health.IdleCheck, Value: health.False, Passed: true}},
	}}
	c.Nodes[1] = spare
	fix := c.Survive(SurviveOptions{}).GetFatalAtOnce()[0].GetFixes()[0]
	if fix.GetCode() != reasons.FixRepairService || fix.GetArgs()["stand_in"] == "" {
		t.Error(fix)
	}
}

func TestSurviveNamesTheReadyNodesThatItDoesNotCount(t *testing.T) {
	got := peersWith(t, withNotice(""), 2).Survive(SurviveOptions{})
	if why := slice.Find(got.GetLeftOut(), (*v1.Reason).GetCode, reasons.WorseNodesLeftOut); why.GetArgs()["count"] != "1" {
		t.Fatal(got)
	}
	if fix := got.GetFatal()[0].GetFixes()[0]; fix.GetCode() != reasons.FixRepairService || fix.GetArgs()["nodes"] != "n-1" {
		t.Error(fix)
	}
}
