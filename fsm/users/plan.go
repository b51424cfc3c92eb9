package users

import (
	"slices"

	"roster/internal/health"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/internal/users/usergroup"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// Preview says what a topology does to the users. after has the nodes with their planned assignments.
// against has the reasons why its `users` cannot begin: one node that opens every user, or cannot
// close them, would keep all users from the others.
func (c Cluster) Preview(top *v1.Topology, after []*v1.Node) (notices, against []*v1.Reason) {
	then := c
	if then.Topology, then.Nodes = top, after; top != c.Topology {
		then.Revision, then.RolledBack = c.Revision+1, false
	}
	for _, store := range c.stores() {
		switch t := then.table(store); {
		case len(t.pools()) == 0:
		case t.wanted() != t.GetGrouping():
			notices = append(notices, reasons.New(reasons.UsersRegroup, "store", store, "on", reasons.Flag(usergroup.On(t.wanted()))))
			against = append(against, c.table(store).obstacles(t.wanted())...)
		case t.on():
			notices = append(notices, t.preview()...)
		}
	}
	for _, n := range after {
		for _, a := range n.GetAssignments() {
			if p := slice.Find(top.GetPools(), (*v1.Pool).GetName, a.GetPool()); health.LacksUsers(n, p) {
				against = append(against, reasons.New(reasons.NoUserGuard, "nodes", n.GetId()))
			}
		}
	}
	return notices, reasons.Merged(against)
}

// obstacles returns why a grouping cannot begin now. The first one may wait for the activation of its nodes,
// since they need a topology before that.
func (t *table) obstacles(by v1.Grouping) (all []*v1.Reason) {
	for _, h := range t.hosts {
		switch fault := t.fault(h, by); {
		case h.open.Empty():
		case h.GetSilent():
			all = append(all, reasons.New(reasons.UserHostSilent, "nodes", h.GetNode()))
		case node.Observes(h.node) && t.on():
			all = append(all, reasons.New(reasons.NodeObserves, "nodes", h.GetNode()))
		case fault != nil:
			all = append(all, fault)
		case usergroup.On(by):
			all = append(all, t.brokenLinks(h)...)
		}
	}
	if usergroup.On(by) {
		all = append(all, t.outsiders()...)
	}
	return all
}

// preview says which share of the users gets another node.
func (t *table) preview() (all []*v1.Reason) {
	pools, free := t.pools(), usergroup.All()
	var capacities []uint32
	var has []set
	for _, h := range slice.Filter(t.hosts, func(h *host) bool { return t.inPool(h, pools) }) {
		capacities, has, free = append(capacities, h.node.GetCapacity()), append(has, h.routed), free.Without(h.routed)
	}
	if moved := usergroup.Union(spread(capacities, has, free)); !moved.Empty() {
		all = append(all, t.share(reasons.UsersMove, moved))
	}
	if t.wanted() != t.asked() {
		all = append(all, t.staysOn())
	}
	return all
}

// Stranded says which users stay offline after the loss of some nodes, until an operator acts.
// halted says why Roster fences nothing after that loss, and may be nil.
func (c Cluster) Stranded(lost []*v1.Node, halted *v1.Reason) (all []*v1.Reason) {
	failed := func(h *v1.UserHost) bool { return h.GetFenceFailures() > 0 && !h.GetOff() }
	for _, n := range slice.Filter(lost, func(n *v1.Node) bool { return MayOwn(c.Topology, n) }) {
		store, why := node.Users(n).GetStore(), halted
		fences := func(o *v1.Node) bool {
			return health.CanFence(o) && node.Users(o).GetStore() == store && node.Live(o) && !slices.Contains(lost, o)
		}
		runners := slice.Filter(c.Nodes, fences)
		broken := failedTest(runners, n.GetId())
		switch t := slice.Find(c.Tables, (*v1.UserTable).GetStore, store); {
		case len(runners) == 0:
			why = reasons.New(reasons.NoFence, "cause", "no_command")
		case c.Topology.GetPolicy().GetRepair() > v1.Automation_AUTOMATION_AUTO:
			why = reasons.New(reasons.NoFence, "cause", "policy")
		case t.GetRecovering():
			why = reasons.New(reasons.OwnersUnknown, "store", store)
		case slices.ContainsFunc(t.GetHosts(), failed):
			why = reasons.New(reasons.FenceFailed)
		case broken != nil:
			why = broken
		case halted == nil:
			continue
		}
		all = append(all, reasons.With(reasons.New(reasons.UsersStranded, "nodes", n.GetId()), why))
	}
	return reasons.Merged(all)
}

// MayOwn reports whether a node has groups, or gets some under a topology.
func MayOwn(top *v1.Topology, n *v1.Node) bool {
	return node.Users(n) != nil && slices.ContainsFunc(n.GetAssignments(), func(a *v1.Assignment) bool {
		return n.GetUserGroups() > 0 || usergroup.On(slice.Find(top.GetPools(), (*v1.Pool).GetName, a.GetPool()).GetUsers())
	})
}
