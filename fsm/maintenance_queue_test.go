package fsm

import (
	"testing"

	"roster/fsm/schema"
	"roster/internal/maintenance"
	"roster/internal/node"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

func TestANodeWithKeptMailIsReadyForWorkButNotDrained(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*v1.Node)
		ready  bool
	}{
		"kept":              {func(*v1.Node) {}, true},
		"uncounted":         {func(n *v1.Node) { n.Reports[0].QueuedMessages = nil }, true},
		"the order is over": {func(n *v1.Node) { n.Settings.Drain.KeepQueue = false }, false},
		"a released agent":  {func(n *v1.Node) { n.AgentCapability = 3 }, false},
		"a session":         {func(n *v1.Node) { n.Reports[0].Sessions = new(uint32(1)) }, false},
		"users":             {func(n *v1.Node) { n.UserGroups = 1 }, false},
		"a delivery": {func(n *v1.Node) {
			n.Reports[0].State, n.Reports[0].QueueKept = v1.ServiceState_SERVICE_STATE_DRAINING, false
		}, false},
	} {
		n := &v1.Node{
			AgentCapability: 4, Settings: &v1.NodeSettings{Drain: &v1.NodeDrain{KeepQueue: true}},
			Claims:  &v1.NodeClaims{Services: []*v1.ServiceClaim{{Name: "smtp-inbound", LocalQueue: true}}},
			Reports: []*v1.ServiceReport{{Service: "smtp-inbound", State: drained, QueuedMessages: new(uint32(3)), QueueKept: true}},
		}
		if c.change(n); ReadyForWork(n) != c.ready || node.Drained(n) {
			t.Errorf("%s: ready: %v, drained: %v", name, ReadyForWork(n), node.Drained(n))
		}
		if n.State = v1.NodeState_NODE_STATE_DOWN; node.Stranded(n) == nil {
			t.Errorf("%s: the mail of the lost host is not named", name)
		}
	}
}

// withQueueToMove returns a cluster in which node-1 is drained, and node-2 sends. capabilities are those of its agents.
func withQueueToMove(t *testing.T, schema uint32, capabilities map[string]uint32) *testMachine {
	const outbound = "smtp-outbound"
	b := blank(t, standardLimits)
	b.schema = schema
	b.mustDo(&storev1.InitCluster{Cluster: &v1.Cluster{Id: clusterID, Name: "example", Schema: schema}})
	b.topology(unified(outbound))
	for id, capability := range capabilities {
		claim := &v1.ServiceClaim{Name: outbound, Daemon: "postfix", LocalQueue: true, Endpoints: []*v1.Endpoint{{Host: id, Port: 25}}}
		b.register(id, &v1.NodeClaims{Services: []*v1.ServiceClaim{claim}})
		n := b.m.State().Node(id)
		b.mustDo(&storev1.RegisterNode{Id: id, Instance: n.GetInstance(), Claims: n.GetClaims(), Capability: capability})
	}
	b.serve("node-2", outbound)
	for _, r := range []*storev1.ReportNode{b.reports("node-1", drained, outbound), b.reports("node-2", serving, outbound)} {
		r.Daemons = []*v1.DaemonReport{{Name: "postfix", MovesQueue: true, Handover: &v1.QueueHandover{}}}
		b.mustDo(r)
	}
	return b
}

func TestAMaintenanceMovesMailOnlyToANodeThatComparesIt(t *testing.T) {
	for _, c := range []struct {
		queue    v1.MaintenanceQueue
		from, to uint32
		moves    bool
	}{{maintenance.MoveQueue, 4, 4, true}, {maintenance.MoveQueue, 4, 3, false}, {maintenance.MoveQueue, 3, 4, false}, {maintenance.KeepQueue, 4, 4, false}} {
		b := withQueueToMove(t, schema.Fourth, map[string]uint32{"node-1": c.from, "node-2": c.to})
		b.mustDo(&storev1.StartMaintenance{Nodes: []string{"node-1"}, Settings: &v1.MaintenanceSettings{Work: maintenance.Restart, Queue: c.queue}})
		run := b.m.State().Maintenance().GetRun()
		b.mustDo(&storev1.AdvanceMaintenance{Run: run, Node: "node-1", Phase: maintenance.Pending, NextPhase: maintenance.Draining})
		b.do(&storev1.AdvanceMaintenance{
			Run: run, Node: "node-1", Phase: maintenance.Draining, NextPhase: maintenance.Draining,
			MoveQueue: &storev1.MoveQueue{Id: "node-1", Daemon: "postfix", To: "node-2"},
		})
		if m := b.m.State().Node("node-1").GetQueueMove(); (m != nil) != c.moves || m.GetFallbackPort() != 0 {
			t.Errorf("%+v: %v", c, m)
		}
	}
}
