package view

import (
	"strings"
	"testing"

	"roster/internal/maintenance"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

func TestAWaitThatNodesShareIsSaidOnce(t *testing.T) {
	shared := reasons.Quote("one cause")
	m := &v1.Maintenance{Settings: &v1.MaintenanceSettings{MaxNodes: 1}}
	for _, id := range []string{"mail-1", "mail-2", "mail-3"} {
		why := reasons.With(reasons.New(reasons.NodeNotTaken, "node", id), shared)
		m.Nodes = append(m.Nodes, &v1.MaintenanceNode{Node: id, Phase: maintenance.Pending, Waiting: why})
	}
	m.Nodes = append(m.Nodes, &v1.MaintenanceNode{Node: "mail-4", Phase: maintenance.Pending, Waiting: reasons.Quote("another cause")})
	if got := Maintenance(Look{}, m, nil); strings.Count(got, "one cause") != 1 || !strings.Contains(got, "another cause") {
		t.Error(got)
	}
}

func TestAPersonReadsOneNameForEachState(t *testing.T) {
	m := &v1.Maintenance{Actor: "local", Nodes: []*v1.MaintenanceNode{{Node: "mail-1", Phase: maintenance.Baking}, {Node: "mail-2", Phase: maintenance.Pending}}}
	n := &v1.Node{
		Id: "mail-1", Settings: &v1.NodeSettings{Drain: &v1.NodeDrain{Actor: "local"}},
		Assignments: []*v1.Assignment{{Service: "imap", Wanted: v1.Wanted_WANTED_SERVING}},
		Reports:     []*v1.ServiceReport{{Service: "imap", State: v1.ServiceState_SERVICE_STATE_SERVING}},
	}
	screens := func(look Look) string {
		return Maintenance(look, m, nil) + Node(look, &v1.GetNodeResponse{Node: n}, nil) +
			reasons.Text(reasons.New(reasons.ServiceOnNode, "service", "imap", "node", "mail-1", "wanted", "serving", "state", "serving"))
	}
	terminal, pipe := screens(Look{Width: 100}), screens(Look{})
	for _, name := range []string{"baking", "pending", "serving", "local"} {
		if strings.Contains(terminal+pipe, name) {
			t.Errorf("%q: a terminal has\n%s\nand a pipe\n%s", name, terminal, pipe)
		}
	}
}

func TestAPendingNodeThatIsDownSaysSoWhileAnotherOneIsTaken(t *testing.T) {
	m := &v1.Maintenance{State: maintenance.Running, Nodes: []*v1.MaintenanceNode{
		{Node: "reboots", Phase: maintenance.Returning}, {Node: "dead", Phase: maintenance.Pending}, {Node: "next", Phase: maintenance.Pending},
	}}
	s := &v1.Status{Nodes: []*v1.NodeStatus{
		{Id: "reboots", State: v1.NodeState_NODE_STATE_DOWN}, {Id: "dead", State: v1.NodeState_NODE_STATE_DOWN}, {Id: "next", State: v1.NodeState_NODE_STATE_UP},
	}}
	want := map[string]*v1.Reason{"dead": reasons.With(reasons.New(reasons.NodeNotTaken, "node", "dead"), reasons.New(reasons.NodeDown, "node", "dead"))}
	for _, e := range WithDownNodes(m, s).GetNodes() {
		if reasons.Key(e.GetWaiting()) != reasons.Key(want[e.GetNode()]) {
			t.Errorf("%s waits for %v", e.GetNode(), e.GetWaiting())
		}
	}
}
