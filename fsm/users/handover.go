package users

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/fsm/eligible"
	"roster/internal/health"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/internal/users/usergroup"
	v1 "roster/proto/roster/v1"
)

// readReports takes from each current report which groups are still open.
func (t *table) readReports() {
	for _, h := range slice.Filter(t.hosts, t.reported) {
		h.open = h.owned.Or(t.reportedOpen(h))
	}
}

// reportedOpen returns the groups that a host has open. Its agent may not know the newest names in the test group.
func (t *table) reportedOpen(h *host) set {
	return t.tests().Convert(usergroup.From(h.report.GetOpen()), usergroup.TestsOf(h.report.GetTestAccounts()))
}

// route takes groups from their old hosts, once the new host routes them to itself. So a route
// always leads to a host with newer routes, and never into a loop.
func (t *table) route() {
	for _, to := range t.hosts {
		switch groups := to.incoming; {
		case groups.Empty():
		case !t.able(to):
			to.incoming = set{}
		case t.reported(to):
			t.take(groups)
			to.incoming, to.routed = set{}, to.routed.Or(groups)
		}
	}
}

// take tells the hosts that have some groups to close them.
func (t *table) take(groups set) {
	for _, h := range t.hosts {
		t.takeFrom(h, groups)
	}
}

func (t *table) takeFrom(h *host, groups set) {
	if !h.owned.And(groups).Empty() {
		t.await(h)
	}
	h.routed, h.owned = h.routed.Without(groups), h.owned.Without(groups)
}

// grant gives each host the groups that are routed to it, and that no other host has open. With the
// groups off, all hosts get all of them, once the owners have closed theirs.
func (t *table) grant() {
	closing := t.union(func(h *host) set { return h.open.Without(h.owned) })
	everything := !t.on() && (closing.Empty() || !t.union(owned).Empty())
	for _, h := range t.hosts {
		var gains set
		switch {
		case everything && !h.GetSilent() && !h.gaveUp():
			gains = usergroup.All()
		case h.routed != h.owned && t.completes(h):
			gains = h.routed.Without(t.openBesides(h))
		}
		if !gains.Without(h.owned).Empty() {
			h.owned, h.open = h.owned.Or(gains), h.open.Or(gains)
			t.await(h)
		}
	}
	arrived := t.union(t.serves).Without(t.union(incoming))
	t.Moving = usergroup.From(t.GetMoving()).Without(arrived).Bytes()
	t.forgetMoves(t.union(owned).Without(t.union(incoming)))
}

// serves returns the groups that a host owns, and that its agent has given to Dovecot.
func (t *table) serves(h *host) set {
	if t.GetRecovering() {
		return t.claims(h)
	}
	if h.report == nil {
		return h.owned
	}
	return h.owned.And(usergroup.From(h.report.GetOwned()))
}

func (t *table) openBesides(h *host) (all set) {
	for _, other := range t.hosts {
		if other != h {
			all = all.Or(other.open)
		}
	}
	return all
}

// regroup begins the grouping that the topology asks for. The groups then have other users, so all
// hosts close everything first. A host that has just been lost would keep all users offline, so each
// must answer once before that.
func (t *table) regroup() {
	by, announced := t.wanted(), t.GetNextGrouping()
	open := slice.Filter(t.hosts, func(h *host) bool { return !h.open.Empty() })
	t.NextGrouping = v1.Grouping_GROUPING_UNSPECIFIED
	if by == t.GetGrouping() || cmp.Or(slice.Map(open, t.holds)...) != nil {
		return
	}
	if announced != by {
		for _, h := range open {
			t.await(h)
		}
	}
	if len(slice.Filter(open, t.reported)) < len(open) {
		t.NextGrouping = by
		return
	}
	t.Grouping, t.Moving, t.MoveTime = by, usergroup.All().Bytes(), timestamppb.New(t.c.Now)
	t.Tests, t.Moves = nil, nil
	for _, h := range t.hosts {
		if h.incoming, h.routed, h.owned = (set{}), (set{}), (set{}); !h.open.Empty() {
			h.open = usergroup.All()
		}
		t.await(h)
	}
}

// wanted returns the grouping that the store should have. A topology that a rollback or a restore has
// brought back may be older than the groups, so it does not change them.
func (t *table) wanted() v1.Grouping {
	by := t.asked()
	if by == v1.Grouping_GROUPING_UNSPECIFIED || t.on() && (t.c.RolledBack || t.c.Revision <= t.GetRecoveryRevision()) {
		return t.GetGrouping()
	}
	return by
}

// asked returns the safest grouping that the pools of the store name.
func (t *table) asked() (by v1.Grouping) {
	for _, p := range t.pools() {
		by = max(by, p.GetUsers())
	}
	return by
}

// pools returns the pools that use the store's Dovecot. One without nodes counts if it could.
func (t *table) pools() []*v1.Pool {
	return slice.Filter(t.c.Topology.GetPools(), func(p *v1.Pool) bool {
		return slices.ContainsFunc(eligible.NodesOfPool(p, t.c.Nodes), func(n *v1.Node) bool {
			return node.Users(n).GetStore() == t.GetStore() && health.HasUsersIn(n, p)
		})
	})
}
