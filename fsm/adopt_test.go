package fsm

import (
	"math"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"roster/internal/maintenance"
	"roster/internal/node"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// ahead returns a machine with a node whose agent holds a newer set than the
// cluster.
func ahead(t *testing.T, epoch, generation uint64) *testMachine {
	b := served(t, claims("imap"), "imap")
	report := b.reports("node-1", serving, "imap")
	report.ReportedGeneration, report.Ahead = generation, &v1.SetVersion{Epoch: epoch, Generation: generation}
	b.mustDo(report)
	return b
}

func TestAnAgentThatIsAheadServesOnAndIsMovedByNobody(t *testing.T) {
	b := ahead(t, 3, 77)
	n := b.m.State().Node("node-1")
	if n.GetAhead().GetGeneration() != 77 || n.GetAhead().GetEpoch() != 3 || !node.CountsForFloor(n, "imap") {
		t.Fatalf("node: %v", n)
	}
	if e := b.wantEvent(EventNodeAhead, nil); e.GetMessage().GetArgs()["generation"] != "77" {
		t.Fatalf("event: %v", e)
	}
	b.part(b.wave(drain("node-1", "imap")), reasons.NodeAhead)
}

func TestAnAdoptedNodesSetReplacesTheNewerOneByName(t *testing.T) {
	b := ahead(t, 3, 77)
	b.refuse(reasons.NoNode, &storev1.AdoptNode{Id: "node-9"})
	b.refuse(reasons.NotAhead, &storev1.AdoptNode{Id: "node-2"})
	b.refuse(reasons.StaleGeneration, &storev1.AdoptNode{Id: "node-1", ExpectedGeneration: proto.Uint64(99)})
	set := b.m.State().Node("node-1").GetAssignments()
	r := b.mustDo(&storev1.AdoptNode{Id: "node-1"})
	n := b.m.State().Node("node-1")
	if n.GetGeneration() != 78 || r.GetGeneration() != 78 || n.GetAhead() != nil || n.GetSupersedes().GetEpoch() != 3 || n.GetSupersedes().GetGeneration() != 77 {
		t.Fatalf("node: %v", n)
	}
	if len(n.GetAssignments()) != len(set) || !node.CountsForFloor(n, "imap") {
		t.Fatalf("its set: %v", n.GetAssignments())
	}
	b.wantEvent(EventNodeAdopted, nil)
	// The agent's next report, about the set that it was given, is accepted.
	b.mustDo(b.reports("node-1", serving, "imap"))
	if n := b.m.State().Node("node-1"); n.GetReportedGeneration() != 78 || n.GetSupersedes() == nil {
		t.Fatalf("node: %v", n)
	}
	b.refuse(reasons.NotAhead, &storev1.AdoptNode{Id: "node-1"})
}

// The agent's newer set may include services that no other node serves yet.
// They are drained in order, after others are ready.
func TestAdoptionStopsNoServiceOutsideTheSet(t *testing.T) {
	b := served(t, claims("imap", "jmap", "webdav"), "imap")
	report := b.reports("node-1", serving, "imap", "jmap")
	report.ReportedGeneration, report.Ahead = 77, &v1.SetVersion{Epoch: 3, Generation: 77}
	b.mustDo(report)
	b.mustDo(&storev1.AdoptNode{Id: "node-1"})
	n := b.m.State().Node("node-1")
	jmap := node.Assignment(n, "jmap")
	if len(n.GetAssignments()) != 2 || !jmap.GetStandIn() || jmap.GetWanted() != v1.Wanted_WANTED_SERVING || jmap.GetReason().GetCode() != reasons.ServedWhenAdopted || !node.CountsForFloor(n, "jmap") {
		t.Fatalf("its set: %v", n.GetAssignments())
	}
	if n.GetGeneration() != 78 {
		t.Fatalf("generation %d", n.GetGeneration())
	}
}

func TestASetWithTooHighAVersionIsRefused(t *testing.T) {
	b := served(t, claims("imap"), "imap")
	for _, v := range []*v1.SetVersion{{Epoch: math.MaxUint64}, {Generation: math.MaxUint64}} {
		report := b.reports("node-1", serving, "imap")
		report.Ahead = v
		b.refuse(reasons.Invalid, report)
	}
}

func TestAReplacedAgentIsNotLetInAgainAndTheNextOneIs(t *testing.T) {
	b := served(t, claims("imap"), "imap")
	b.refuse(reasons.NoNode, &storev1.ReplaceNode{Id: "node-9"})
	b.refuse(reasons.StaleGeneration, &storev1.ReplaceNode{Id: "node-1", ExpectedGeneration: proto.Uint64(99)})
	b.refuse(reasons.NodeInUse, &storev1.ReplaceNode{Id: "node-1"})
	before := b.m.State().Node("node-1")
	b.mustDo(&storev1.ReplaceNode{Id: "node-1", Force: true})
	n := b.m.State().Node("node-1")
	if n.GetState() != v1.NodeState_NODE_STATE_SUSPECT || len(n.GetAssignments()) != 1 || !node.CountsForFloor(n, "imap") {
		t.Fatalf("what runs there no longer counts: %v", n)
	}
	if !b.m.State().Retired("node-1", before.GetInstance()) || b.m.State().Retired("node-2", instance("node-2")) {
		t.Fatal("it is not known who was retired")
	}
	b.wantEvent(EventNodeReplaced, nil)
	if r := b.mustDo(&storev1.ReplaceNode{Id: "node-1"}); r.GetChanged() {
		t.Fatal("replaced twice")
	}
	b.refuse(reasons.NodeRemoved, b.reports("node-1", serving, "imap"))
	b.refuse(reasons.NodeRemoved, &storev1.RegisterNode{Id: "node-1", Instance: before.GetInstance(), Claims: claims("imap")})
	if r := b.do(b.state("node-1", v1.NodeState_NODE_STATE_UP)); len(r.GetParts()) != 1 || r.GetChanged() {
		t.Fatalf("a retired agent made its node up: %v", r)
	}

	b.mustDo(&storev1.RegisterNode{Id: "node-1", Instance: "new", Claims: claims("imap")})
	after := b.m.State().Node("node-1")
	if after.GetState() != v1.NodeState_NODE_STATE_UP || after.GetInstance() != "new" || len(after.GetAssignments()) != 1 || node.CountsForFloor(after, "imap") {
		t.Fatalf("the new agent: %v", after)
	}
	b.refuse(reasons.NodeRemoved, &storev1.RegisterNode{Id: "node-1", Instance: before.GetInstance(), Claims: claims("imap")})
	b.mustDo(b.reports("node-1", serving, "imap"))
	if b.m.State().ready["imap"] != 2 {
		t.Fatal("the new agent's service does not count")
	}
}

func TestANodeThatIsDownIsReplacedWithoutForce(t *testing.T) {
	b := served(t, claims("imap"), "imap")
	b.mustDo(b.state("node-1", v1.NodeState_NODE_STATE_DOWN))
	b.mustDo(&storev1.ReplaceNode{Id: "node-1"})
	if n := b.m.State().Node("node-1"); n.GetState() != v1.NodeState_NODE_STATE_DOWN {
		t.Fatalf("node: %v", n)
	}
	b.refuse(reasons.NodeRemoved, &storev1.RegisterNode{Id: "node-1", Instance: instance("node-1")})
}

func TestEventsAboutARefusedAgentAreRateLimited(t *testing.T) {
	b := served(t, claims("imap"), "imap")
	for name, c := range map[string]*storev1.NoteAgent{
		"no node": {Instance: "i"}, "an odd node": {Id: "Node 1", Instance: "i"}, "no instance": {Id: "node-1"}, "an odd instance": {Id: "node-1", Instance: "a b"},
	} {
		t.Log(name)
		b.refuse(reasons.Invalid, c)
	}
	note := &storev1.NoteAgent{Id: "node-1", Instance: "other", Reason: reasons.Quote(strings.Repeat("a", 2*maxReason))}
	b.mustDo(note)
	if e := b.wantEvent(EventAgentRefused, nil); e.GetNode() != "node-1" || e.GetMessage().GetArgs()["instance"] != "other" || len(quotedText(e.GetReason())) != maxText {
		t.Fatalf("event: %v", e)
	}
	if r := b.mustDo(note); r.GetChanged() {
		t.Fatal("it was told at once again")
	}
	if r := b.mustDo(&storev1.NoteAgent{Id: "node-2", Instance: "other"}); !r.GetChanged() {
		t.Fatal("another node's was not told")
	}
	b.now = b.now.Add(refusedEventInterval)
	if r := b.mustDo(note); !r.GetChanged() {
		t.Fatal("it is never told again")
	}
}

func TestASetThatFollowsReportsKeepsWhatRunsWhateverItsHealth(t *testing.T) {
	for name, c := range map[string]struct {
		report *v1.ServiceReport
		kept   bool
	}{
		"first check":  {&v1.ServiceReport{State: v1.ServiceState_SERVICE_STATE_STARTING}, true},
		"failed check": {&v1.ServiceReport{State: serving, CheckFailed: true}, true},
		"slow probe":   {&v1.ServiceReport{State: failing}, true},
		"gone":         {&v1.ServiceReport{State: failing, Gone: true}, false},
	} {
		for _, way := range []string{"observe", "adopt", "restore"} {
			t.Run(name+"/"+way, func(t *testing.T) {
				b := served(t, claims("imap", "jmap"), "imap")
				b.mustDo(b.wave(drain("node-1", "imap")))
				report := b.reports("node-1", serving, "imap", "jmap")
				for _, r := range report.GetReports() {
					proto.Merge(r, c.report)
				}
				switch way {
				case "observe":
					b.register("node-1", observing("imap", "jmap"))
					b.mustDo(report)
				case "adopt":
					report.ReportedGeneration, report.Ahead = 77, &v1.SetVersion{Epoch: 3, Generation: 77}
					b.mustDo(report)
					b.mustDo(&storev1.AdoptNode{Id: "node-1"})
				case "restore":
					b.mustDo(&storev1.RaiseEpoch{Epoch: b.m.State().Cluster().GetEpoch() + 1})
					b.mustDo(report)
				}
				for _, service := range []string{"imap", "jmap"} {
					a := node.Assignment(b.m.State().Node("node-1"), service)
					if kept := a.GetWanted() == v1.Wanted_WANTED_SERVING; kept != c.kept {
						t.Errorf("%s has the assignment %v", service, a)
					}
				}
			})
		}
	}
}

func TestARestoreEndsTheDrainOfAMaintenanceOnANodeThatWaitsForItsCheck(t *testing.T) {
	b := served(t, claims("imap"), "imap")
	settings := &v1.MaintenanceSettings{Work: maintenance.Command}
	run := b.mustDo(&storev1.StartMaintenance{Nodes: []string{"node-1"}, Settings: settings}).GetIndex()
	b.mustDo(&storev1.AdvanceMaintenance{Run: run, Node: "node-1", Phase: maintenance.Pending, NextPhase: maintenance.Draining})
	b.mustDo(&storev1.RaiseEpoch{Epoch: b.m.State().Cluster().GetEpoch() + 1})
	b.mustDo(b.reports("node-1", v1.ServiceState_SERVICE_STATE_STARTING, "imap"))
	if drain := b.m.State().Node("node-1").GetSettings().GetDrain(); drain != nil {
		t.Errorf("it is still drained: %v", drain)
	}
}
