package rollout

import (
	"roster/internal/health"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/internal/users/usergroup"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// opensEveryUser refuses a start in a pool with `users` until the node's Dovecot keeps to its groups.
// Those begin only once their topology is in force, so the plan of another topology does not wait.
func opensEveryUser(w *wave) rule[change] {
	if !health.AsksForUsers(w.Topology) || w.Kept == nil || !health.AsksForUsers(w.Kept(w.Revision)) {
		return rule[change]{}
	}
	return rule[change]{check: func(c change) *refusal {
		n, pool := c.task.host.Node, slice.Find(w.Topology.GetPools(), (*v1.Pool).GetName, c.task.pool)
		unreported := n.GetInstance() != "" && len(n.GetReports()) == 0 // its daemon may be a Dovecot
		mayOpen := unreported || node.HasUsers(n, c.task.service)
		if c.kind != v1.Action_ACTION_START || !usergroup.On(pool.GetUsers()) || !mayOpen || usergroup.On(node.Users(n).GetGrouping()) {
			return nil
		}
		return &refusal{why: reasons.New(reasons.UsersNotBegun, "service", c.task.service, "node", n.GetId()), temporary: true}
	}}
}
