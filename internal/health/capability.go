package health

import v1 "roster/proto/roster/v1"

// KnowsDrainIdle reports whether the agent of a node may be asked for drain_idle.
func KnowsDrainIdle(n *v1.Node) bool { return n.GetAgentCapability() >= 3 }

// KnowsMaintenance reports whether the agent of a node may be asked to stop all its daemons.
func KnowsMaintenance(n *v1.Node) bool { return n.GetAgentCapability() >= 3 }

// SendsFigures reports whether a node's agent measures load.
func SendsFigures(n *v1.Node) bool { return n.GetAgentCapability() >= 3 }

// KnowsSessionOrders reports whether the agent of a node may be asked to even out sessions.
func KnowsSessionOrders(n *v1.Node) bool { return n.GetAgentCapability() >= 5 }
