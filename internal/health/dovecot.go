package health

import (
	"cmp"
	"maps"
	"slices"

	"roster/internal/node"
	"roster/internal/users/usergroup"
	v1 "roster/proto/roster/v1"
)

// IsDovecot reports whether Dovecot serves a service of a node.
func IsDovecot(n *v1.Node, c *v1.ServiceClaim) bool {
	return cmp.Or(node.Daemon(n, c.GetDaemon()).GetSoftware(), c.GetDaemon()) == "dovecot"
}

// HasUsersIn is HasUsers for any service of a pool.
func HasUsersIn(n *v1.Node, p *v1.Pool) bool {
	return slices.ContainsFunc(p.GetServices(), func(service string) bool { return node.HasUsers(n, service) })
}

// LacksUsers reports whether a pool has `users`, and the agent of a node cannot keep any. The nodes of
// a file have no agent.
func LacksUsers(n *v1.Node, p *v1.Pool) bool {
	return usergroup.On(p.GetUsers()) && n.GetInstance() != "" && !HasUsersIn(n, p)
}

// AsksForUsers reports whether a pool of a topology keeps each user on one node.
func AsksForUsers(t *v1.Topology) bool {
	return slices.ContainsFunc(t.GetPools(), func(p *v1.Pool) bool { return usergroup.On(p.GetUsers()) })
}

// CanFence reports whether the agent of a node may power other hosts off.
func CanFence(n *v1.Node) bool {
	return node.Users(n).GetCanFence() && !node.Observes(n) && n.GetHostFreeze() == ""
}

// Groupings returns the grouping of each store that has the groups on. Nodes that are down may be out of
// date, so they count only if no live node knows.
func Groupings(nodes []*v1.Node) map[string]v1.Grouping {
	all, live := map[string]v1.Grouping{}, map[string]v1.Grouping{}
	for _, n := range node.WithoutUnplaced(nodes) {
		if r := node.Users(n); r.GetGrouping() != v1.Grouping_GROUPING_UNSPECIFIED {
			if all[r.GetStore()] = max(all[r.GetStore()], r.GetGrouping()); node.Live(n) {
				live[r.GetStore()] = max(live[r.GetStore()], r.GetGrouping())
			}
		}
	}
	maps.Copy(all, live)
	maps.DeleteFunc(all, func(_ string, by v1.Grouping) bool { return !usergroup.On(by) })
	return all
}

// GroupingFor returns the value of `users` for the Dovecot of a node. It is unspecified until the Dovecot has
// its guard, and behind the operator's own proxy.
func GroupingFor(n *v1.Node) v1.Grouping {
	report := node.Users(n)
	switch guard := report.GetGuard(); {
	case usergroup.On(report.GetGrouping()):
		return report.GetGrouping()
	case !guard.GetProven() || guard.GetFault() != "" || HasUserProxy(n, report.GetStore()):
		return v1.Grouping_GROUPING_UNSPECIFIED
	case guard.GetSharesMailboxes():
		return v1.Grouping_GROUPING_BY_DOMAIN
	}
	return v1.Grouping_GROUPING_BY_NAME
}
