package explain

import v1 "roster/proto/roster/v1"

// StandsIn reports whether an assignment serves in place of another node. On a node that is
// down, the stand-in flag only says that the node has no slot.
func StandsIn(n *v1.Node, a *v1.Assignment) bool {
	return a.GetStandIn() && n.GetState() != v1.NodeState_NODE_STATE_DOWN
}
