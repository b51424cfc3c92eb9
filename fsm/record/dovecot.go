package record

import (
	"cmp"
	"maps"
	"slices"

	"roster/internal/lookup"
	"roster/internal/unplaced"
	"roster/internal/users/usergroup"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// MixesUsers reports whether a service is a Dovecot on a shared store, and nothing keeps other nodes
// from opening its users.
func MixesUsers(n *v1.Node, service string) bool {
	c := Claim(n, service)
	return c.GetStorage() != "" && c.GetStorage() != Local && !c.GetUserProxy() && IsDovecot(n, c) &&
		!usergroup.On(Daemon(n, c.GetDaemon()).GetUsers().GetGrouping())
}

// IsDovecot reports whether Dovecot serves a service of a node.
func IsDovecot(n *v1.Node, c *v1.ServiceClaim) bool {
	return cmp.Or(Daemon(n, c.GetDaemon()).GetSoftware(), c.GetDaemon()) == "dovecot"
}

// MixedUsers returns a warning for each store with such a Dovecot.
func MixedUsers(nodes []*v1.Node) (all []*v1.Reason) {
	for _, n := range nodes {
		for _, c := range n.GetClaims().GetServices() {
			if c.GetStorage() != "" && MixesUsers(n, c.GetName()) {
				all = append(all, reasons.New(reasons.UsersMixed, "store", c.GetStorage(), "nodes", n.GetId()))
			}
		}
	}
	return reasons.Merged(all)
}

// Users returns the report on the users of a node, or nil.
func Users(n *v1.Node) *v1.UserReport { return lookup.Users(n) }

// HasUsers reports whether a service belongs to the daemon of that report.
func HasUsers(n *v1.Node, service string) bool { return lookup.HasUsers(n, service) }

// HasUsersIn is HasUsers for any service of a pool.
func HasUsersIn(n *v1.Node, p *v1.Pool) bool {
	return slices.ContainsFunc(p.GetServices(), func(service string) bool { return HasUsers(n, service) })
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

// GuardFault returns why a node must get no users under a grouping, or "".
func GuardFault(n *v1.Node, by v1.Grouping) string { return lookup.GuardFault(n, by).String() }

// CanFence reports whether the agent of a node may power other hosts off.
func CanFence(n *v1.Node) bool {
	return Users(n).GetCanFence() && !Observes(n) && n.GetHostFreeze() == ""
}

// Groupings returns the grouping of each store that has the groups on. Nodes that are down may be out of
// date, so they count only if no live node knows.
func Groupings(nodes []*v1.Node) map[string]v1.Grouping {
	all, live := map[string]v1.Grouping{}, map[string]v1.Grouping{}
	for _, n := range unplaced.Without(nodes) {
		if r := Users(n); r.GetGrouping() != v1.Grouping_GROUPING_UNSPECIFIED {
			if all[r.GetStore()] = max(all[r.GetStore()], r.GetGrouping()); Live(n) {
				live[r.GetStore()] = max(live[r.GetStore()], r.GetGrouping())
			}
		}
	}
	maps.Copy(all, live)
	maps.DeleteFunc(all, func(_ string, by v1.Grouping) bool { return !usergroup.On(by) })
	return all
}
