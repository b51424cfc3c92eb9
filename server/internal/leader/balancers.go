package leader

import (
	"slices"
	"time"

	"roster/fsm/record"
	"roster/fsm/rollout"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// waitsForBalancers reports whether a wave must wait because it drains too early. Its other moves wait
// too, so that the waves match the plan. If some cannot wait, step keeps only those.
func waitsForBalancers(view rollout.View, step *rollout.Step) bool {
	if !drainsTooEarly(view, step.Moves) {
		return false
	}
	step.Moves = slice.Filter(step.Moves, restoresService)
	return len(step.Moves) == 0
}

// drainsTooEarly reports whether a wave drains a service less than drain_delay after its start on
// another node. Balancers and resolvers need that time to begin to use the new node. A drain by
// hand waits only for the starts that follow it.
func drainsTooEarly(view rollout.View, moves []*v1.Move) bool {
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
	return len(since) > 0 && slices.ContainsFunc(view.Nodes, func(n *v1.Node) bool {
		return slices.ContainsFunc(n.GetAssignments(), func(a *v1.Assignment) bool {
			ordered, drains := since[a.GetService()]
			return drains && !a.GetChangeTime().AsTime().Before(ordered) && justStarted(n, a, delay, view.Now)
		})
	})
}

// justStarted reports whether a service has started, and became ready less than delay ago. The report
// has the agent's time, which may be wrong, so the assignment's time bounds the answer.
func justStarted(n *v1.Node, a *v1.Assignment, delay time.Duration, now time.Time) bool {
	ready := now.Sub(record.Report(n, a.GetService()).GetChangeTime().AsTime())
	return record.Ready(n, a.GetService()) && ready >= 0 && ready < delay && now.Sub(a.GetChangeTime().AsTime()) < record.StartDeadline+delay
}

// restoresService reports whether a move gives clients a node that they lack.
func restoresService(m *v1.Move) bool {
	return m.GetAction() != v1.Action_ACTION_DRAIN && (m.GetCause() == v1.Cause_CAUSE_REPAIR || m.GetAction() == v1.Action_ACTION_UNDRAIN || m.GetStandIn())
}
