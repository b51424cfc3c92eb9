package fsm

import (
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"roster/internal/node"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// uses reports that a node asks for a series on a store, and returns whether it is admitted.
func (b *testMachine) uses(id, store, series string) bool {
	c := b.reports(id, serving, "imap")
	c.Daemons = []*v1.DaemonReport{{Name: "stalwart", StoreUse: &v1.StoreUse{Store: store, Series: series, Ticket: series}}}
	b.mustDo(c)
	return node.Daemon(b.m.State().Node(id), "stalwart").GetStoreUse().GetAdmitted()
}

func TestAStoreAdmitsOneSeriesAtATime(t *testing.T) {
	b := served(t, claims("imap"), "imap")
	for i, step := range []struct {
		node, store, series string
		admitted            bool
	}{
		{"node-1", "pg", "0.15", true},
		{"node-2", "pg", "0.16", false},
		{"node-2", "", "0.16", false}, // a store without a name may be the same one
		{"node-2", "other", "0.16", true},
		{"node-2", "pg", "0.15", true},
		{"node-1", "pg", "0.16", false}, // the upgrade: node-2 may still start 0.15
		{"node-2", "pg", "0.16", true},
		{"node-1", "pg", "0.16", true},
		{"node-2", "pg", "0.15", false},
	} {
		if got := b.uses(step.node, step.store, step.series); got != step.admitted {
			t.Fatalf("step %d: %v, admitted: %v", i, step, got)
		}
	}
	b.mustDo(&storev1.DrainNode{Id: "node-1", Drained: true})
	if b.uses("node-2", "pg", "0.15") {
		t.Fatal("a drained node no longer counts")
	}
	b.mustDo(&storev1.RemoveNode{Id: "node-1", Force: true})
	if !b.uses("node-2", "pg", "0.15") {
		t.Fatal("a removed node still counts")
	}
}

func TestReportsOnDaemonsAreBounded(t *testing.T) {
	b := served(t, claims("imap"), "imap")
	bad, c := "\x1b[2J\n"+strings.Repeat("x", 5000), b.reports("node-1", serving, "imap")
	q := &v1.QueueSummary{Messages: 9}
	for range 9 {
		q.Destinations = append(q.Destinations, &v1.QueueDestination{Domain: bad, LastError: bad})
	}
	c.Daemons = []*v1.DaemonReport{{Name: "postfix", Version: bad, Queue: q}}
	b.mustDo(c)
	d := b.m.State().Node("node-1").GetDaemons()[0]
	if len(d.GetQueue().GetDestinations()) != maxDestinations {
		t.Fatal(d)
	}
	to := d.GetQueue().GetDestinations()[0]
	for _, text := range []string{d.GetVersion(), to.GetDomain(), to.GetLastError()} {
		if err := checkText("text", text, maxText); err != nil {
			t.Error(err)
		}
	}
	if b.mustDo(c).GetChanged() {
		t.Error("the same report changed something")
	}
}

func TestAQueueMovesOnlyFromANodeWithoutServicesToOneThatSends(t *testing.T) {
	const outbound = "smtp-outbound"
	c := &v1.NodeClaims{Services: []*v1.ServiceClaim{{Name: outbound, Daemon: "postfix", LocalQueue: true, Endpoints: []*v1.Endpoint{{Host: "192.0.2.1", Port: 25}}}}}
	b := served(t, c, outbound)
	b.register("node-3", &v1.NodeClaims{Services: []*v1.ServiceClaim{{Name: outbound, Daemon: "postfix", LocalQueue: true}}})
	b.register("node-4", c)
	report := func(id string, state v1.ServiceState, p *v1.QueueMoveProgress) {
		r := b.reports(id, state, outbound)
		r.Daemons = []*v1.DaemonReport{{Name: "postfix", MovesQueue: true, Move: p}}
		b.mustDo(r)
	}
	b.refuse(reasons.QueueCannotMove, &storev1.MoveQueue{Id: "node-3", To: "node-1"}) // its agent cannot
	report("node-2", serving, nil)
	report("node-3", v1.ServiceState_SERVICE_STATE_DRAINING, nil)
	b.refuse(reasons.QueueCannotMove, &storev1.MoveQueue{Id: "node-2", To: "node-1"}) // it takes mail
	b.refuse(reasons.QueueCannotMove, &storev1.MoveQueue{Id: "node-3", To: "node-1", Daemon: "exim"})
	b.refuse(reasons.QueueTargetUnfit, &storev1.MoveQueue{Id: "node-3", To: "node-3"})
	b.refuse(reasons.QueueTargetUnfit, &storev1.MoveQueue{Id: "node-3", To: "node-4"})
	b.refuse(reasons.NoNode, &storev1.MoveQueue{Id: "node-3", To: "node-9"})
	b.refuse(reasons.NoQueueMove, &storev1.MoveQueue{Id: "node-3", Cancel: true})

	b.mustDo(&storev1.MoveQueue{Id: "node-3", To: "node-1"})
	b.wantEvent(EventQueueMove, func(e *v1.Event) bool { return e.GetNode() == "node-3" && byOperator(e) })
	move := node.RunningQueueMove(b.m.State().Node("node-3"))
	if move.GetHost() != "192.0.2.1" || move.GetActor() != operator || b.mustDo(&storev1.MoveQueue{Id: "node-3", To: "node-1"}).GetChanged() {
		t.Fatal(move)
	}
	b.refuse(reasons.QueueMoveRuns, &storev1.MoveQueue{Id: "node-3", To: "node-2"})

	const running, done = v1.QueueMoveState_QUEUE_MOVE_STATE_RUNNING, v1.QueueMoveState_QUEUE_MOVE_STATE_DONE
	report("node-3", drained, &v1.QueueMoveProgress{Id: move.GetId() - 1, State: done}) // of an earlier move
	report("node-3", drained, &v1.QueueMoveProgress{Id: move.GetId(), State: running, Total: 9, Left: 4})
	report("node-3", drained, &v1.QueueMoveProgress{Id: move.GetId(), State: done, Total: 4}) // of a restarted agent
	if p := b.m.State().Node("node-3").GetQueueMove().GetProgress(); p.GetState() != done || p.GetTotal() != 9 {
		t.Fatal(p)
	}
	b.wantEvent(EventQueueMoved, func(e *v1.Event) bool { return e.GetNode() == "node-3" })

	b.mustDo(&storev1.MoveQueue{Id: "node-3", To: "node-2"})
	b.mustDo(&storev1.MoveQueue{Id: "node-3", Cancel: true})
	if m := node.RunningQueueMove(b.m.State().Node("node-3")); m != nil {
		t.Fatal(m)
	}
}

// goldenQueueMove moves a queue between two nodes, and removes them again.
func (b *testMachine) goldenQueueMove() {
	const service = "smtp-inbound"
	c := &v1.NodeClaims{Services: []*v1.ServiceClaim{{Name: service, Daemon: "postfix", LocalQueue: true, Endpoints: []*v1.Endpoint{{Host: "192.0.2.1", Port: 25}}}}}
	b.register("queue-1", c)
	c = proto.CloneOf(c)
	c.Services[0].Endpoints[0].Host = "192.0.2.2"
	c.Mode = v1.AgentMode_AGENT_MODE_OBSERVE // so it is ready without a slot
	b.register("queue-2", c)
	b.mustDo(b.reports("queue-2", serving, service))
	b.mustDo(&storev1.ActivateNode{Id: "queue-2"})
	r := b.reports("queue-1", drained, service)
	r.Daemons = []*v1.DaemonReport{{Name: "postfix", MovesQueue: true, Queue: &v1.QueueSummary{Messages: 1}}}
	b.mustDo(r)
	b.mustDo(&storev1.MoveQueue{Id: "queue-1", To: "queue-2"})
	for _, id := range []string{"queue-1", "queue-2"} {
		b.mustDo(&storev1.RemoveNode{Id: id, Force: true})
	}
}
