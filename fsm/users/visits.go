package users

import (
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/internal/slice"
	"roster/internal/users/usergroup"
)

// This file decides where the test group is. A round of a verifier tests only the owner of that group, so
// the group visits all owners in turn. A visit ends no process, and no other move waits for it.

const (
	// visitEvery is the shortest time between two visits. Each one makes all agents report three times.
	visitEvery = 30 * time.Second
	// visitWithin is how long a visit waits for the old owner. It is less than a login waits.
	visitWithin = 20 * time.Second
)

// moveTests begins the next move of the test group, except that for a trial.
func (t *table) moveTests() {
	if t.tests() == "" {
		return
	}
	t.endVisit()
	if t.union(incoming).Has(usergroup.Test) {
		return
	}
	m := t.plan()
	isPlaced := slices.ContainsFunc(t.hosts, func(h *host) bool {
		return h.owned.Has(usergroup.Test) || h.routed.Has(usergroup.Test) && t.completes(h)
	})
	mustLeave := m.offline.Has(usergroup.Test) || m.leaving.Has(usergroup.Test) && m.held == nil
	switch {
	case len(m.to) == 0:
	case !isPlaced || mustLeave:
		t.send(testGroup, m.to[0])
	case t.mayVisit(m):
		t.visit(t.nextOwner())
	}
}

// holder returns the host that has the test group open, or nil.
func (t *table) holder() *host {
	for _, h := range t.hosts {
		if h.open.Has(usergroup.Test) {
			return h
		}
	}
	return nil
}

func (t *table) sinceVisit() time.Duration {
	return t.c.Now.Sub(t.GetTests().GetVisitTime().AsTime()).Abs()
}

// mayVisit reports whether the verifiers are ready for the next owner, and nothing else moves.
func (t *table) mayVisit(m moves) bool {
	h := t.holder()
	isDue := t.c.Tests[t.GetStore()].MayMove && t.sinceVisit() >= visitEvery
	if !isDue || h == nil || !t.ownsAlone(h, usergroup.Test) || t.holds(h) != nil {
		return false
	}
	trial, lacks := t.nextTrial(t.pools())
	trialHadItsTurn := trial == nil || trial.failedItsTest() && lacks.Empty()
	return t.mayMove(m) && m.leaving.Empty() && trialHadItsTurn
}

// visitLasts reports whether the last visit still awaits its round.
func (t *table) visitLasts() bool {
	h, arrived := t.holder(), t.GetTests().GetVisitTime()
	if h == nil || arrived == nil {
		return t.GetTests().GetVisiting()
	}
	isTested := t.c.Tests[t.GetStore()].Tested[h.GetNode()].After(arrived.AsTime())
	return t.GetTests().GetVisiting() || !isTested && !arrived.AsTime().After(t.c.Now)
}

// nextOwner returns the host for the next visit, or nil. A name that must still enter the test group comes first.
// Failing owners get every second visit, so that their repair shows soon, and the others are still tested.
func (t *table) nextOwner() *host {
	tests, present := t.c.Tests[t.GetStore()], t.holder()
	owners := slice.Filter(t.ready(t.candidates(t.pools())), func(h *host) bool {
		return h != present && h.owned.Len() > 0 && h.node.GetSettings().GetDrain() == nil
	})
	for _, hash := range t.lackingTests() {
		if h := t.homeOf(hash); slices.Contains(owners, h) {
			return h
		}
	}
	otherKind := slice.Filter(owners, func(h *host) bool { return tests.Failing[h.GetNode()] != tests.Failing[present.GetNode()] })
	if len(otherKind) > 0 && !t.onTrial(present) { // a failed trial has every second turn already
		owners = otherKind
	}
	if len(owners) == 0 {
		return nil
	}
	return slices.MinFunc(owners, func(a, b *host) int { return tests.Tested[a.GetNode()].Compare(tests.Tested[b.GetNode()]) })
}

// visit sends the test group to a host, which may be nil. It reports whether that move has begun.
func (t *table) visit(to *host) bool {
	if to == nil || !t.send(testGroup, to) {
		return false
	}
	t.Tests.Visiting, t.Tests.VisitTime = true, timestamppb.New(t.c.Now)
	return true
}

// endVisit notes that a visit has reached its host. If that takes too long, the old owner gets the group back.
func (t *table) endVisit() {
	if !t.GetTests().GetVisiting() {
		return
	}
	h := t.holder()
	hasArrived := t.union(owned).Without(t.union(incoming)).Has(usergroup.Test)
	switch {
	case hasArrived:
		if h.GetNode() != t.GetTests().GetBusyNode() {
			t.Tests.BusyNode = ""
		}
	case t.sinceVisit() < visitWithin:
		return
	case t.union(owned).Has(usergroup.Test):
		t.cancelIncomingTests()
	case h != nil && t.able(h) && !h.routed.Has(usergroup.Test) && t.visit(h):
		t.Tests.BusyNode = h.GetNode()
		return
	}
	t.Tests.Visiting, t.Tests.VisitTime = false, timestamppb.New(t.c.Now)
}

func (t *table) cancelIncomingTests() {
	for _, h := range t.hosts {
		h.incoming = h.incoming.OfUsers()
	}
}

// redirectTests ends the last move of the test group, since another one begins.
func (t *table) redirectTests() {
	t.cancelIncomingTests()
	if t.GetTests().GetVisiting() {
		t.Tests.Visiting, t.Tests.VisitTime = false, timestamppb.New(t.c.Now)
	}
}
