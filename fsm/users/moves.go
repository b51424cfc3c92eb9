package users

import (
	"cmp"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/internal/health"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/internal/users/usergroup"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

const (
	// drainBatch is how many groups leave hosts at once. returnBatch groups move every returnEvery
	// to even out the shares.
	drainBatch  = 16
	returnBatch = 8
	returnEvery = 12 * time.Second
	// startsWithin is how long the first owners wait for other hosts.
	startsWithin = 10 * time.Second
)

// moves has the groups that are not where they should be.
type moves struct {
	to    []*host
	gains []set
	// offline groups move at once. leaving ones are on hosts that leave the pool, and overdue
	// ones also past the deadline of that drain.
	offline, leaving, overdue set
	// held says why planned moves wait. It may be nil.
	held *v1.Reason
}

// beginMoves begins the moves that are due.
func (t *table) beginMoves() {
	if !t.on() || t.awaitsStarts() {
		return
	}
	m := t.plan()
	if !slices.ContainsFunc(t.hosts, func(h *host) bool { return len(h.assignments()) > 0 }) {
		t.take(m.leaving) // the services have ended everywhere, so Dovecot may stop
	}
	var batch set
	if t.mayMove(m) {
		if h, tests := t.nextTrial(t.pools()); h != nil && t.send(tests, h) {
			t.beginBatch(tests)
			return
		}
		batch = t.batch(m)
	}
	t.beginBatch(batch)
	for i, h := range m.to {
		t.send(m.gains[i].And(m.offline.Or(batch)), h)
	}
}

// mayMove reports whether a planned move may begin: nothing holds it, and each group is served.
func (t *table) mayMove(m moves) bool {
	return m.held == nil && len(m.to) > 0 && m.offline.Empty() && t.union(t.serves).Without(t.union(incoming)).OfUsers() == usergroup.All()
}

func (t *table) beginBatch(groups set) {
	if groups = groups.OfUsers(); !groups.Empty() {
		t.Moving, t.MoveTime = groups.Bytes(), timestamppb.New(t.c.Now)
	}
}

// send begins the move of some groups to a host. It reports whether there was one to begin.
func (t *table) send(groups set, to *host) bool {
	if groups.Empty() {
		return false
	}
	if groups = groups.Without(to.incoming).Without(t.barred(to)); groups.Empty() {
		return false
	}
	if groups.Has(usergroup.Test) {
		t.redirectTests()
	}
	t.noteMoves(groups, to)
	to.incoming = to.incoming.Or(groups)
	t.await(to)
	return true
}

// awaitsStarts reports whether the first owners wait for hosts that start. Otherwise the fastest one would get all groups.
func (t *table) awaitsStarts() bool {
	return t.union(owned).Empty() && t.sinceMove() < startsWithin &&
		slices.ContainsFunc(t.hosts, func(h *host) bool { return !h.GetSilent() && !t.able(h) && t.inPool(h, t.pools()) })
}

// batch returns the groups whose planned move begins now.
func (t *table) batch(m moves) set {
	if !m.leaving.Empty() {
		return m.overdue.Or(t.leavingBatch(m))
	}
	var due set
	for i, h := range m.to {
		if h.standsInWithoutUsers() && slices.ContainsFunc(t.hosts, t.recovers) {
			continue // it will probably leave again
		}
		if !t.getsNoFurtherUsers(h) && health.StableAfterReturn(h.node, t.c.Topology.GetPolicy(), t.c.Now) && t.sinceMove() >= returnEvery {
			due = due.Or(m.gains[i])
		}
	}
	return due.First(returnBatch)
}

// leavingBatch returns the next groups that leave their hosts. Those for an unproven host come last, and slowly.
func (t *table) leavingBatch(m moves) set {
	var slow set
	for i, h := range m.to {
		if h.awaitsLogins() {
			slow = slow.Or(m.gains[i])
		}
	}
	if quick := m.leaving.Without(slow); !quick.Empty() {
		return quick.First(drainBatch)
	}
	if t.sinceMove() < returnEvery {
		return set{}
	}
	return m.leaving.First(returnBatch)
}

// sinceMove returns the age of the last planned moves. A clock that was set back makes it longer.
func (t *table) sinceMove() time.Duration { return t.c.Now.Sub(t.GetMoveTime().AsTime()).Abs() }

// plan spreads the groups that may move over the hosts that should get them.
func (t *table) plan() (m moves) {
	var has []set
	arriving, pools, placed := t.union(incoming), t.pools(), t.union(incoming)
	to, well := t.receivers(pools)
	unproven := slices.ContainsFunc(to, t.onTrial)
	for _, h := range t.hosts {
		groups := h.routed.Without(arriving)
		if !t.completes(h) {
			groups = groups.And(h.owned)
		}
		placed = placed.Or(groups)
		leaves := !t.inPool(h, pools) || t.isLastResort(h)
		switch why := t.holds(h); {
		case slices.Contains(to, h):
			m.to, has = append(m.to, h), append(has, groups.Or(h.incoming))
		case groups.Empty():
		case why != nil && (leaves || h.GetSilent()): // a silent host would keep its old routes
			m.held = cmp.Or(m.held, why)
		case why == nil && well && t.givesUp(h, to, leaves):
			m.offline = m.offline.Or(groups)
		case leaves && (!unproven || node.DrainedByOperator(h.node)): // no verifier holds that drain
			m.addLeaving(h, groups, t.c.Now)
		}
	}
	m.offline = m.offline.Or(usergroup.All().Without(placed))
	m.gains = spread(slice.Map(m.to, func(h *host) uint32 { return h.node.GetCapacity() }), has, m.offline.Or(m.leaving))
	if m.held = cmp.Or(m.held, t.intruder()); !well {
		m.held = cmp.Or(m.held, t.noReceiver(to))
	}
	return m
}

// intruder names a host that has users of another one open, or returns nil. Those could not get a new owner.
func (t *table) intruder() *v1.Reason {
	all := t.union(owned)
	for _, h := range t.hosts {
		if !h.open.Without(h.owned).And(all).Empty() {
			return reasons.New(reasons.UsersStillOpen, "node", h.GetNode())
		}
	}
	return nil
}

func (t *table) noReceiver(unwell []*host) *v1.Reason {
	return cmp.Or(append(slice.Map(unwell, t.holds), reasons.New(reasons.NoNodeForUsers))...)
}

func (m *moves) addLeaving(h *host, groups set, now time.Time) {
	m.leaving = m.leaving.Or(groups)
	if end := h.node.GetSettings().GetDrain().GetDeadlineTime(); end != nil && now.After(end.AsTime()) {
		m.overdue = m.overdue.Or(groups)
	}
}

// receivers returns the best hosts for groups. Unless they are well, they get only groups without an owner.
// The other hosts of the pool keep what they have, so a worse grade alone moves no user.
func (t *table) receivers(pools []*v1.Pool) (to []*host, well bool) {
	able := t.candidates(pools)
	ready := t.ready(able)
	stay := slice.Filter(ready, func(h *host) bool { return h.node.GetSettings().GetDrain() == nil })
	proven := slice.Filter(stay, func(h *host) bool { return !t.getsNoFurtherUsers(h) })
	for _, hosts := range [][]*host{proven, stay, ready} {
		if len(hosts) > 0 {
			return bestGraded(hosts), true
		}
	}
	if working := slice.Filter(able, func(h *host) bool { return !h.fails() }); len(working) > 0 {
		return working, false
	}
	return able, false
}

// candidates returns the hosts that should have groups, and can take them.
func (t *table) candidates(pools []*v1.Pool) []*host {
	return slice.Filter(t.hosts, func(h *host) bool { return t.able(h) && t.inPool(h, pools) })
}

// ready returns those hosts that work, and whose groups may change.
func (t *table) ready(hosts []*host) []*host {
	return slice.Filter(hosts, func(h *host) bool { return !h.fails() && t.holds(h) == nil })
}
