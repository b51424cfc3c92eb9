package finding

import (
	"slices"

	"roster/fsm/record"
	"roster/internal/slice"
	"roster/internal/usergroup"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// withFailingOwners adds a loss for each Dovecot that fails while it runs only for its users.
func (g *grouping) withFailingOwners(all []loss) []loss {
	for _, r := range slice.Filter(g.Sentences, is(reasons.UsersOffline)) {
		why := r.GetDetails()[0]
		if is(reasons.UserHostFails)(why) && !slices.ContainsFunc(all, func(l loss) bool { return l.named(why) }) {
			node := why.GetArgs()["node"]
			all = append(all, loss{&v1.Finding{Cause: bare(why), Fix: run(agentCheck, "on", node)}, map[string][]string{node: nil}})
		}
	}
	return all
}

// offlineUsers returns the outages of users that no loss explains.
func (g *grouping) offlineUsers() (all []*v1.Finding) {
	for _, r := range g.take(is(reasons.UsersOffline)) {
		cause, fix := reasons.CutFix(r.GetDetails()[0])
		g.take(is(reasons.NodeSuspect), func(suspect *v1.Reason) bool { return slices.Equal(nodesOf(suspect), nodesOf(cause)) })
		if same := slice.Find(all, func(f *v1.Finding) string { return reasons.Key(f.GetCause()) }, reasons.Key(cause)); same != nil {
			same.Effects = append(same.Effects, bare(r))
			continue
		}
		all = append(all, &v1.Finding{Effects: list(bare(r)), Cause: cause, Fix: advise(fix, run("roster node list"))})
	}
	return all
}

// opensOthers matches the sentence about a Dovecot that runs without its guard.
func opensOthers(r *v1.Reason) bool { return is(reasons.NoUserGuard)(r) && r.GetArgs()["runs"] != "" }

// unguarded returns the missing guards that no loss explains, with the maintenance that they have stopped.
func (g *grouping) unguarded() []*v1.Finding {
	return slice.Map(g.take(is(reasons.NoUserGuard)), func(r *v1.Reason) *v1.Finding {
		k := kind{effect: reasons.EffectNone, command: agentCheck}
		if opensOthers(r) {
			k.effect = reasons.EffectMailAtRisk
		} else if slices.ContainsFunc(nodesOf(r), g.mayOpenOthers) {
			k.effect = reasons.EffectUnknown
		}
		f := g.other(r, k)
		if stopped := g.first(is(reasons.MaintenanceStopped), has(is(reasons.NoUserGuard)), has(naming(nodesOf(r)))); stopped != nil {
			f.Actions = list(withoutFix(bare(stopped)))
		}
		return f
	})
}

// mayOpenOthers reports whether a node serves a store with groups, and its guard is not proven.
func (g *grouping) mayOpenOthers(id string) bool {
	n := g.Node(id)
	return !record.Users(n).GetGuard().GetProven() && slices.ContainsFunc(n.GetClaims().GetServices(), func(c *v1.ServiceClaim) bool {
		return record.IsDovecot(n, c) && record.Serving(n, c.GetName()) && usergroup.On(g.UserTable(c.GetStorage()).GetGrouping())
	})
}

// ofStoreOf matches the sentences about a store whose users a node of the loss can have.
func (g *grouping) ofStoreOf(l loss) match {
	return func(r *v1.Reason) bool {
		return slices.ContainsFunc(g.UserTable(r.GetArgs()["store"]).GetHosts(), func(h *v1.UserHost) bool {
			return h.GetOff() && l.has(h.GetNode()) ||
				slices.ContainsFunc(l.services[h.GetNode()], func(service string) bool { return record.HasUsers(g.Node(h.GetNode()), service) })
		})
	}
}

// addFenced says which of the nodes of a loss are known to be off. If all are, the next step is to power them on.
func (g *grouping) addFenced(l loss, nodes []string) {
	off := slice.Filter(nodes, func(id string) bool {
		n := g.Node(id)
		return !g.Retired(id, n.GetInstance()) && slice.Find(g.UserTable(record.Users(n).GetStore()).GetHosts(), (*v1.UserHost).GetInstance, n.GetInstance()).GetOff()
	})
	if len(off) == 0 {
		return
	}
	fenced, fix := reasons.CutFix(reasons.New(reasons.HostsFenced, "nodes", reasons.List(off)))
	if l.Actions = append(list(fenced), l.GetActions()...); len(off) == len(nodes) {
		l.Fix = advise(fix, run("roster status --watch"))
	}
}
