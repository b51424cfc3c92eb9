package rollout

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"roster/fsm/floor"
	"roster/internal/node"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

func mapsEqual(a, b map[string]string) bool { return maps.Equal(a, b) }

// sets formats the services of every node as text.
func (c *cluster) sets() map[string]string {
	sets := map[string]string{}
	for _, n := range c.nodes {
		sets[n.Id] = writeSet(n)
	}
	return sets
}

func moveOf(action v1.Action, service, node string) *v1.Move {
	return &v1.Move{Action: action, Service: service, Node: node, Pool: "imap"}
}

func floorOf(service string, n uint32) map[string]*storev1.FloorInForce {
	return map[string]*storev1.FloorInForce{service: {Service: service, Floor: n, Target: n}}
}

func refusedNodes(refused []floor.Refusal) string {
	var nodes []string
	for _, r := range refused {
		nodes = append(nodes, r.Node)
	}
	return strings.Join(nodes, " ")
}

func TestReadyIsWantedServingReportedServingAndLive(t *testing.T) {
	for _, tc := range []struct {
		state  v1.NodeState
		wanted v1.Wanted
		report v1.ServiceState
		ready  bool
	}{
		{v1.NodeState_NODE_STATE_UP, v1.Wanted_WANTED_SERVING, v1.ServiceState_SERVICE_STATE_SERVING, true},
		{v1.NodeState_NODE_STATE_SUSPECT, v1.Wanted_WANTED_SERVING, v1.ServiceState_SERVICE_STATE_SERVING, true},
		{v1.NodeState_NODE_STATE_DOWN, v1.Wanted_WANTED_SERVING, v1.ServiceState_SERVICE_STATE_SERVING, false},
		{v1.NodeState_NODE_STATE_UNSPECIFIED, v1.Wanted_WANTED_SERVING, v1.ServiceState_SERVICE_STATE_SERVING, false},
		{v1.NodeState_NODE_STATE_UP, v1.Wanted_WANTED_DRAINING, v1.ServiceState_SERVICE_STATE_SERVING, false},
		{v1.NodeState_NODE_STATE_UP, v1.Wanted_WANTED_SERVING, v1.ServiceState_SERVICE_STATE_STARTING, false},
		{v1.NodeState_NODE_STATE_UP, v1.Wanted_WANTED_SERVING, v1.ServiceState_SERVICE_STATE_FAILING, false},
	} {
		n := newNode("node-1", "a1")
		n.State = tc.state
		n.Assignments = []*v1.Assignment{{Service: "imap", Wanted: tc.wanted}}
		n.Reports = []*v1.ServiceReport{{Service: "imap", State: tc.report}}
		if got := node.CountsForFloor(n, "imap"); got != tc.ready {
			t.Errorf("%v: ready is %v", tc, got)
		}
		if node.CountsForFloor(n, "jmap") {
			t.Errorf("%v: jmap is ready without an assignment", tc)
		}
	}
	if node.CountsForFloor(nil, "imap") {
		t.Errorf("no node is ready")
	}
}

func TestMovesThatAreSafeAloneAreRefusedTogether(t *testing.T) {
	c := running(t, nodesOf(3), topologyOf(count("imap", 3, "imap")))
	moves := []*v1.Move{moveOf(v1.Action_ACTION_DRAIN, "imap", "node-1"), moveOf(v1.Action_ACTION_DRAIN, "imap", "node-2"), moveOf(v1.Action_ACTION_DRAIN, "imap", "node-3")}
	for least, want := range map[uint32]string{0: "", 1: "node-3", 2: "node-2 node-3", 3: "node-1 node-2 node-3"} {
		if got := refusedNodes(refuse(c.nodes, floorOf("imap", least), moves)); got != want {
			t.Errorf("with a floor of %d, %q are refused, want %q", least, got, want)
		}
	}
}

func TestUnderTheFloorNothingReadyIsTaken(t *testing.T) {
	c := running(t, nodesOf(2), topologyOf(count("imap", 2, "imap")))
	refused := refuse(c.nodes, floorOf("imap", 5), []*v1.Move{moveOf(v1.Action_ACTION_DRAIN, "imap", "node-1"), moveOf(v1.Action_ACTION_STOP, "imap", "node-2")})
	if got, want := refusedNodes(refused), "node-1 node-2"; got != want {
		t.Errorf("%q are refused, want %q", got, want)
	}
	if want := "FLOOR_BLOCKS_MOVE action=drain floor=5 node=node-1 ready=2 service=imap"; reasons.Key(refused[0].Reason) != want {
		t.Errorf("it says %v, want %q", refused[0].Reason, want)
	}
}

func TestWhatIsNotReadyMayAlwaysEnd(t *testing.T) {
	c := running(t, nodesOf(2), topologyOf(count("imap", 2, "imap")))
	c.node("node-1").State = v1.NodeState_NODE_STATE_DOWN
	if refused := refuse(c.nodes, floorOf("imap", 1), []*v1.Move{moveOf(v1.Action_ACTION_DRAIN, "imap", "node-1")}); len(refused) > 0 {
		t.Errorf("%v", refused)
	}
	if refused := refuse(c.nodes, floorOf("imap", 1), []*v1.Move{moveOf(v1.Action_ACTION_DRAIN, "imap", "nobody")}); len(refused) > 0 {
		t.Errorf("%v", refused)
	}
}

func TestARestartTakesTheWholeGroup(t *testing.T) {
	for _, tc := range []struct {
		name  string
		nodes []*v1.Node
		move  *v1.Move
		want  string
	}{
		{"start in the group", grouped(nodesOf(1)), moveOf(v1.Action_ACTION_START, "jmap", "node-1"),
			"FLOOR_BLOCKS_MOVE action=start floor=1 node=node-1 ready=1 restarts=imap service=jmap"},
		{"start outside the group", grouped(nodesOf(1), "imap", "webdav"), moveOf(v1.Action_ACTION_START, "jmap", "node-1"), ""},
		{"start alone in its group", grouped(nodesOf(1), "jmap"), moveOf(v1.Action_ACTION_START, "jmap", "node-1"), ""},
		{"change of pool", grouped(nodesOf(1)), moveOf(v1.Action_ACTION_START, "imap", "node-1"), ""},
		{"stop in the group", grouped(nodesOf(1)), moveOf(v1.Action_ACTION_STOP, "webdav", "node-1"),
			"FLOOR_BLOCKS_MOVE action=stop floor=1 node=node-1 ready=1 restarts=imap service=webdav"},
		{"drain in the group", grouped(nodesOf(1)), moveOf(v1.Action_ACTION_DRAIN, "webdav", "node-1"), ""},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := running(t, tc.nodes, topologyOf(count("imap", 1, "imap", "webdav")))
			if tc.move.Action == v1.Action_ACTION_STOP {
				node.Assignment(c.node("node-1"), "webdav").Wanted = v1.Wanted_WANTED_DRAINING
			}
			got := ""
			for _, r := range refuse(c.nodes, floorOf("imap", 1), []*v1.Move{tc.move}) {
				got = reasons.Key(r.Reason)
			}
			if got != tc.want {
				t.Errorf("it says %v, want %q", got, tc.want)
			}
		})
	}
}

func TestOneRestartIsCountedOnce(t *testing.T) {
	c := running(t, grouped(nodesOf(2)), topologyOf(count("imap", 2, "imap")))
	both := []*v1.Move{moveOf(v1.Action_ACTION_START, "jmap", "node-1"), moveOf(v1.Action_ACTION_START, "webdav", "node-1")}
	if refused := refuse(c.nodes, floorOf("imap", 1), both); len(refused) > 0 {
		t.Errorf("%v", refused)
	}
	if got, want := refusedNodes(refuse(c.nodes, floorOf("imap", 1), append(both, moveOf(v1.Action_ACTION_START, "jmap", "node-2")))), "node-2"; got != want {
		t.Errorf("%q are refused, want %q", got, want)
	}
}

func TestAFloorComesIntoForceWhenItWasReached(t *testing.T) {
	top := func(n uint32) *v1.Topology { return withFloor(topologyOf(count("imap", 3, "imap")), "imap", n) }
	floors := floor.Advance(nil, top(3), nil, nil)
	for i, step := range []struct {
		target, ready, want uint32
	}{
		{3, 2, 0}, // not reached yet
		{3, 3, 3}, // reached
		{3, 1, 3}, // a failure does not lower the floor
		{5, 4, 3}, // raised, not reached
		{5, 5, 5},
		{2, 1, 2}, // lowered at once
		{4, 3, 2},
		{3, 3, 3},
		{0, 0, 0},
	} {
		before := floors
		floors = floor.Advance(floors, top(step.target), nil, map[string]uint32{"imap": step.ready})
		if got := floors["imap"]; got.Floor != step.want || got.Target != step.target {
			t.Errorf("step %d: %v, want %d", i, got, step.want)
		}
		if again := floor.Advance(floors, top(step.target), nil, map[string]uint32{"imap": step.ready}); again["imap"] != floors["imap"] {
			t.Errorf("step %d: nothing changed, but the record did", i)
		}
		_ = before
	}
	if left := floor.Advance(floors, nil, nil, nil); len(left) > 0 {
		t.Errorf("without a topology, %v", left)
	}
}

// refuse returns the moves that floors do not allow with these nodes.
func refuse(nodes []*v1.Node, floors map[string]*storev1.FloorInForce, moves []*v1.Move) []floor.Refusal {
	node := func(id string) *v1.Node {
		if i := slices.IndexFunc(nodes, func(n *v1.Node) bool { return n.GetId() == id }); i >= 0 {
			return nodes[i]
		}
		return nil
	}
	return floor.Refuse(floor.Count(nodes, floors), node, floors, moves)
}
