package rollout

import (
	"cmp"
	"slices"

	"roster/fsm/eligible"
	"roster/fsm/placement"
	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// host is a node and its tasks.
type host struct {
	*v1.Node
	heard          bool // within two heartbeats
	live           bool // up or suspect
	operatorDrains bool // after roster node drain
	ordered        bool // it is among Restraints.Ordered
	// eligible.Yes, or why no service may start on the node.
	startsBlocked eligible.Code
	tasks         []*task // sorted by service
}

// newHosts returns the nodes of a view sorted by id, and all their tasks. slots and
// standIns map a node and a service to the pool that wants the service there.
func newHosts(v View, slots, standIns map[string]map[string]string) ([]*host, []*task) {
	hosts, byID, count := make([]*host, len(v.Nodes)), make(map[string]*host, len(v.Nodes)), 0
	for i, n := range v.Nodes {
		hosts[i] = newHost(v, n, slots[n.GetId()], standIns[n.GetId()])
		byID[n.GetId()], count = hosts[i], count+len(hosts[i].tasks)
	}
	for _, s := range v.Target.Slots {
		byID[s.GetNode()].setReason(s.GetReason(), func(t *task) bool { return t.hasSlotIn(s.GetPool()) })
	}
	for _, s := range v.Target.StandIns {
		byID[s.GetNode()].setReason(s.GetReason(), func(t *task) bool { return t.standIn && t.service == s.GetService() })
	}
	slices.SortFunc(hosts, func(x, y *host) int { return placement.Compare(x.GetId(), y.GetId()) })
	tasks := make([]*task, 0, count)
	for _, h := range hosts {
		for _, t := range h.tasks {
			t.index, tasks = int32(len(tasks)), append(tasks, t)
		}
	}
	return hosts, tasks
}

// newHost returns a node with a task for each service that it has or should have.
func newHost(v View, n *v1.Node, slots, standIns map[string]string) *host {
	h := &host{
		Node: n, heard: v.Heard == nil || v.Heard(n.GetId()), startsBlocked: eligible.OperatorOrStateBlocks(n),
		live: node.Live(n), operatorDrains: n.GetSettings().GetDrain() != nil, ordered: slices.Contains(v.Restraints.Ordered, n.GetId()),
	}
	tasks := make([]task, 0, max(len(n.GetAssignments()), len(slots)+len(standIns)))
	for _, a := range n.GetAssignments() {
		tasks = append(tasks, task{service: a.GetService(), assignment: a})
	}
	for _, services := range []map[string]string{slots, standIns} {
		for service := range services {
			if !slices.ContainsFunc(tasks, func(t task) bool { return t.service == service }) {
				tasks = append(tasks, task{service: service})
			}
		}
	}
	h.tasks = make([]*task, len(tasks))
	for i := range tasks {
		t := &tasks[i]
		h.tasks[i] = t
		t.host, t.pool, t.report = h, slots[t.service], node.Report(n, t.service)
		if t.pool == "" && standIns[t.service] != "" {
			t.pool, t.standIn = standIns[t.service], true
		}
		t.daemon, t.overlaps = node.ReplacedDaemon(node.Claim(n, t.service))
		t.phase = phaseOf(n, t.assignment, t.report, v.Topology.GetPolicy(), v.Now)
	}
	slices.SortFunc(h.tasks, func(x, y *task) int { return cmp.Compare(x.service, y.service) })
	return h
}

// setReason records why the target wants the matching tasks. h is nil if the target names
// a node that is no longer registered.
func (h *host) setReason(why *v1.Reason, matches func(*task) bool) {
	if h == nil {
		return
	}
	for _, t := range h.tasks {
		if matches(t) {
			t.reason = why
		}
	}
}
