package leader

import (
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	v1 "roster/proto/roster/v1"
)

func TestANodeStaysSuspectWhileItsRefusedAgentCalls(t *testing.T) {
	const up, suspect, down = v1.NodeState_NODE_STATE_UP, v1.NodeState_NODE_STATE_SUSPECT, v1.NodeState_NODE_STATE_DOWN
	const downAfter, calls = 10 * time.Second, 10 * time.Minute
	for name, c := range map[string]struct {
		was      v1.NodeState
		instance string
		// upgraded means that a new agent connects after the last call.
		upgraded             bool
		whileCalling, atLast v1.NodeState
	}{
		"it was up":                  {was: up, instance: "i", whileCalling: suspect, atLast: down},
		"it was down":                {was: down, instance: "i", whileCalling: suspect, atLast: down},
		"it is upgraded":             {was: up, instance: "i", upgraded: true, whileCalling: suspect, atLast: up},
		"another agent has its name": {was: down, instance: "other", whileCalling: down, atLast: down},
	} {
		now := time.Unix(1_900_000_000, 0)
		l, n := NewLiveness(DefaultHeartbeat, now), &v1.Node{Id: "n", Instance: "i", State: c.was}
		nodes := []*v1.Node{n}
		pass := func(d time.Duration) {
			now = now.Add(d)
			for _, change := range l.Transitions(nodes, downAfter, now) {
				n.State = change.GetState()
			}
		}
		for end := now.Add(calls); now.Before(end); {
			l.Refused(Seen{Node: "n", Instance: c.instance, Heard: now})
			pass(RefusedCallsWithin - time.Second)
			if silent := l.Silent(nodes, now)["n"]; n.GetState() != c.whileCalling || silent != (c.whileCalling == down) {
				t.Fatalf("%s: while its agent calls, it is %v, and silent: %t", name, n.GetState(), silent)
			}
		}
		if c.upgraded {
			l.Heard("m1", Seen{Node: "n", Instance: "i", Heard: now})
			pass(0)
		} else {
			pass(time.Second + downAfter)
		}
		if n.GetState() != c.atLast || len(l.RefusedNodes(now)) > 0 {
			t.Errorf("%s: at last it is %v, and %v are refused", name, n.GetState(), l.RefusedNodes(now))
		}
	}
}

func TestANodeThatANewAgentHasRegisteredIsNotRefusedAgain(t *testing.T) {
	now := time.Unix(1_900_000_000, 0)
	l, n := NewLiveness(DefaultHeartbeat, now), &v1.Node{Id: "n", Instance: "i", State: v1.NodeState_NODE_STATE_SUSPECT}
	l.Refused(Seen{Node: "n", Instance: "i", Heard: now})
	l.Transitions([]*v1.Node{n}, time.Minute, now)
	now = now.Add(time.Second)
	registered := &v1.Node{Id: "n", Instance: "i", State: v1.NodeState_NODE_STATE_UP, StateChangeTime: timestamppb.New(now)}
	if changes := l.Transitions([]*v1.Node{registered}, time.Minute, now); len(changes) > 0 {
		t.Errorf("before its session is relayed, the node changes: %v", changes)
	}
}
