package rollout

import (
	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// Obsolete reports whether a decision on a plan no longer matters, because the target
// wants none of its moves any more. It returns false while a node of the plan is
// suspect, because the node may recover.
func (v View) Obsolete(a *v1.Approval) bool {
	wanted, standIns := v.Target.Wanted(v.Topology), v.Target.StandInServices()
	nodes := make(map[string]*v1.Node, len(v.Nodes))
	for _, n := range v.Nodes {
		nodes[n.GetId()] = n
	}
	for _, m := range a.GetMoves() {
		n := nodes[m.GetNode()]
		if n == nil {
			continue
		}
		if n.GetState() == v1.NodeState_NODE_STATE_SUSPECT {
			return false
		}
		slot, standIn := wanted[m.GetNode()][m.GetService()], standIns[m.GetNode()][m.GetService()]
		have := node.Assignment(n, m.GetService())
		switch m.GetAction() {
		case v1.Action_ACTION_DRAIN, v1.Action_ACTION_STOP:
			if have != nil && slot == "" && standIn == "" {
				return false
			}
		case v1.Action_ACTION_CHANGE_POOL:
			if have != nil && (have.GetPool() != m.GetPool() || have.GetStandIn() != m.GetStandIn()) &&
				(m.GetStandIn() && slot == "" || !m.GetStandIn() && slot == m.GetPool()) {
				return false
			}
		default:
			if m.GetStandIn() && standIn == m.GetPool() || !m.GetStandIn() && (slot == m.GetPool() || standIn == m.GetPool()) {
				return false
			}
		}
	}
	return true
}
