package session

import (
	"roster/fsm"
	"roster/internal/maintenance"
	"roster/proto/enum"
	v1 "roster/proto/roster/v1"
)

// repairRefusal returns why the agent of a node must not replace a running process by itself, or "". That
// ends sessions, so it waits wherever a repair by the leader would. The agent knows freezes from its set.
func repairRefusal(all *common, node *v1.Node, hasLeader bool) string {
	policy := all.state.Effective().GetPolicy().GetRepair()
	switch {
	case !hasLeader:
		return "the members have no leader"
	case node.GetUnconfirmed():
		return "the restored cluster has not confirmed this node"
	case policy == v1.Automation_AUTOMATION_OFF, policy == v1.Automation_AUTOMATION_APPROVE:
		return "the topology has `repair: " + enum.Word(policy) + "`"
	case all.state.SafeMode() != nil:
		return "the cluster is in safe mode"
	case len(all.granted()) > 0: // the grant relies on the other nodes as they are
		return "a maintenance works on " + all.granted()[0]
	}
	return ""
}

// grantedNodes returns the nodes whose hosts a maintenance may stop at any moment, or that are not back yet.
func grantedNodes(state *fsm.State) (ids []string) {
	if !maintenance.Active(state.Maintenance()) {
		return nil
	}
	return maintenance.In(state.Maintenance(), maintenance.Working, maintenance.Returning)
}
