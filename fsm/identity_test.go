package fsm

import (
	"testing"
	"time"

	"roster/internal/node"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// agentAt returns a registration of node-1's agent by one of its processes.
func agentAt(process, address string) *storev1.RegisterNode {
	return &storev1.RegisterNode{Id: "node-1", Instance: instance("node-1"), Process: process, Address: address, Version: "1", Claims: claims("imap")}
}

func TestOfTwoLiveAgentsWithOneFolderTheFirstKeepsTheNode(t *testing.T) {
	b := initialised(t)
	b.mustDo(agentAt("first", "10.0.0.1"))
	b.refuse(reasons.NodeInUse, agentAt("copy", "10.0.0.2"))
	b.mustDo(&storev1.NoteAgent{Id: "node-1", Instance: instance("node-1"), Address: "10.0.0.2"})
	if second := SecondAgent(b.m.State().Node("node-1"), b.now); second.GetAddress() != "10.0.0.2" {
		t.Errorf("the record does not name the second agent: %v", second)
	}
	// Its session breaks for a moment. The copy must wait, but a restarted agent need not.
	b.mustDo(b.state("node-1", v1.NodeState_NODE_STATE_SUSPECT))
	b.refuse(reasons.NodeInUse, agentAt("copy", "10.0.0.2"))
	b.mustDo(agentAt("restarted", "10.0.0.1"))
	if b.m.State().Node("node-1").GetProcess() != "restarted" {
		t.Error("the restarted agent does not speak for its node")
	}
	// Once the node is down, any agent may take over.
	b.mustDo(b.state("node-1", v1.NodeState_NODE_STATE_DOWN))
	b.mustDo(agentAt("copy", "10.0.0.2"))
	if second := SecondAgent(b.m.State().Node("node-1"), b.now); second != nil {
		t.Errorf("the first agent is gone, and the record names another one: %v", second)
	}
}

func TestASecondAgentThatIsGoneIsForgotten(t *testing.T) {
	n := &v1.Node{SecondAgent: &v1.SecondAgent{}}
	if SecondAgent(n, n.GetSecondAgent().GetRefuseTime().AsTime().Add(time.Minute)) == nil {
		t.Error("it comes once a minute, and is forgotten before")
	}
	if SecondAgent(n, n.GetSecondAgent().GetRefuseTime().AsTime().Add(SecondAgentLasts)) != nil {
		t.Error("it is never forgotten")
	}
}

func TestARenamedHostKeepsItsServicesAndCountsOnce(t *testing.T) {
	b := initialised(t)
	b.mustDo(agentAt("first", "10.0.0.1"))
	b.topology(unified("imap"))
	b.serve("node-1", "imap")
	named := func(id, address string) *storev1.RegisterNode {
		c := agentAt("second", address)
		c.Id, c.ReportedGeneration = id, b.m.State().Node("node-1").GetGeneration()
		return c
	}
	// If the old name is up, or the agent calls from another host, the folder is a copy.
	b.mustDo(named("copy-1", "10.0.0.1"))
	b.mustDo(b.state("node-1", v1.NodeState_NODE_STATE_SUSPECT))
	b.mustDo(named("copy-2", "10.0.0.2"))
	if old := b.m.State().Node("node-1"); old.GetRenamedTo() != "" || len(old.GetAssignments()) != 1 {
		t.Fatalf("a copy took the services: %v", old)
	}
	b.mustDo(&storev1.RemoveNode{Id: "copy-1", Force: true})

	b.mustDo(named("mail-1.example.net", "10.0.0.1"))
	b.wantEvent(EventNodeRenamed, nil)
	now, old := b.m.State().Node("mail-1.example.net"), b.m.State().Node("node-1")
	if !node.CountsForFloor(now, "imap") || node.CountsForFloor(old, "imap") {
		t.Errorf("after the change:\n%v\n%v", now, old)
	}
	if ready := b.m.State().ready["imap"]; ready != 1 {
		t.Errorf("%d nodes count as ready", ready)
	}
	// A late report would give the old name of an observing host its services again.
	b.refuse(reasons.NodeRenamed, b.reports("node-1", v1.ServiceState_SERVICE_STATE_SERVING, "imap"))
	b.mustDo(&storev1.RemoveNode{Id: "node-1"})
}

// The old record stays, so the new name needs a record of its own.
func TestARenamedHostIsRefusedIfThereAreTooManyNodes(t *testing.T) {
	b := initialisedWith(t, limits{events: 40, eventBytes: 20_000, nodes: 1, members: 1, schema: Schema})
	b.mustDo(agentAt("first", "10.0.0.1"))
	b.mustDo(b.state("node-1", v1.NodeState_NODE_STATE_SUSPECT))
	renamed := agentAt("second", "10.0.0.1")
	renamed.Id, renamed.ReportedGeneration = "mail-1", 1
	b.refuse(reasons.Full, renamed)
	b.mustDo(agentAt("third", "10.0.0.1"))
}

// The old name comes back on another host with the same folder. It must report its
// services before it gets a set.
func TestAnOldNameThatComesBackGetsNoEmptySet(t *testing.T) {
	b := initialised(t)
	b.mustDo(agentAt("first", "10.0.0.1"))
	b.mustDo(b.state("node-1", v1.NodeState_NODE_STATE_SUSPECT))
	renamed := agentAt("second", "10.0.0.1")
	renamed.Id, renamed.ReportedGeneration = "mail-1", 1
	b.mustDo(renamed)
	if b.m.State().AlreadyRegistered(agentAt("first", "10.0.0.1")) {
		t.Error("the old name's session goes on with an empty set")
	}
	third := agentAt("third", "10.0.0.2")
	third.ReportedGeneration = 1
	b.mustDo(third)
	if back := b.m.State().Node("node-1"); !back.GetUnconfirmed() || back.GetRenamedTo() != "" {
		t.Errorf("it came back as %v", back)
	}
}
