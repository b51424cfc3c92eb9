package rollout

import (
	"slices"
	"time"

	"roster/internal/health"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// WaitForBalancers holds the wave of a step if it drains a service less than drain_delay after its
// start on another node. Balancers and resolvers need that time to begin to use the new node. The
// other moves wait too, so that the waves match the plan, except those that give clients a node.
// It reports whether it has held the wave. Plans do not call it, because no time passes in them.
func (s *Step) WaitForBalancers(view View) bool {
	n, service := startedLately(view, s.Moves)
	if n == nil {
		return false
	}
	delay := reasons.Duration(view.Topology.GetPolicy().GetDrainDelay().AsDuration())
	s.Waiting = slices.Insert(s.Waiting, 0, reasons.New(reasons.BalancersPending, "node", n.GetId(), "service", service, "delay", delay))
	s.Moves = slice.Filter(s.Moves, restoresService)
	return true
}

// startedLately returns a node that has just started a service which a wave drains elsewhere, or nil.
// A drain by hand waits only for the starts that follow it.
func startedLately(view View, moves []*v1.Move) (*v1.Node, string) {
	draining, since := map[string][]string{}, map[string]time.Time{} // services by node, and the earliest start that counts by service
	for _, m := range moves {
		if m.GetAction() == v1.Action_ACTION_DRAIN {
			draining[m.GetNode()] = append(draining[m.GetNode()], m.GetService())
		}
	}
	for _, n := range view.Nodes {
		var ordered time.Time
		for _, service := range draining[n.GetId()] {
			if drain := n.GetSettings().GetDrain(); drain != nil && drain.GetMaintenance() == 0 {
				ordered = drain.GetCreateTime().AsTime()
			}
			if other, known := since[service]; !known || ordered.Before(other) {
				since[service] = ordered
			}
		}
	}
	delay := view.Topology.GetPolicy().GetDrainDelay().AsDuration()
	for _, n := range view.Nodes {
		for _, a := range n.GetAssignments() {
			ordered, drains := since[a.GetService()]
			if drains && !slices.Contains(draining[n.GetId()], a.GetService()) && !a.GetChangeTime().AsTime().Before(ordered) && justStarted(n, a, delay, view.Now) {
				return n, a.GetService()
			}
		}
	}
	return nil, ""
}

// justStarted reports whether a service has started, and became ready less than delay ago. The report
// has the agent's time, which may be wrong, so the assignment's time bounds the answer.
func justStarted(n *v1.Node, a *v1.Assignment, delay time.Duration, now time.Time) bool {
	if node.Claim(n, a.GetService()).GetTask() {
		return false // no balancer leads to it
	}
	r := node.Report(n, a.GetService())
	ready := now.Sub(r.GetChangeTime().AsTime())
	return health.Working(n, a.GetService()) && ready >= 0 && ready < delay && now.Sub(a.GetChangeTime().AsTime()) < node.StartLimit(r)+delay
}

// restoresService reports whether a move gives clients a node that they lack.
func restoresService(m *v1.Move) bool {
	return m.GetAction() != v1.Action_ACTION_DRAIN && (m.GetCause() == v1.Cause_CAUSE_REPAIR || m.GetAction() == v1.Action_ACTION_UNDRAIN || m.GetStandIn())
}
