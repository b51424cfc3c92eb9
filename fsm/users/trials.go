package users

import (
	"slices"

	"roster/internal/health"
	"roster/internal/node"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// A host that only passes sessions on has not shown that it can open a mailbox. So beside a verifier, an unproven
// host is on trial: it gets the groups of a verifier's accounts first, and the others after the proof.
// It keeps the groups that it has. It also gets those that would otherwise stay offline.

// Owners returns the nodes that should have groups.
func (c Cluster) Owners() (ids []string) {
	for _, t := range slice.Filter(c.inUse(), (*table).on) {
		pools := t.pools()
		for _, h := range t.hosts {
			if t.inPool(h, pools) {
				ids = append(ids, h.GetNode())
			}
		}
	}
	return ids
}

func (t *table) onTrial(h *host) bool {
	_, is := t.c.Trials[h.GetNode()]
	return is
}

// getsNoFurtherUsers reports whether a host must prove itself first. One that was changed while it served needs no
// further users for that, even without a verifier: the logins of its own users prove it.
func (t *table) getsNoFurtherUsers(h *host) bool {
	return t.onTrial(h) || health.ChangedWhileServing(h.node, "imap") && !h.owned.OfUsers().Empty()
}

// nextTrial returns the host that should get the groups of the test accounts now, and those that it lacks.
// One account serves all hosts in turn, so a host keeps it until its trial ends or has failed. After a failure,
// the host gets it between two visits.
func (t *table) nextTrial(pools []*v1.Pool) (*host, set) {
	waiting := slice.Filter(t.ready(t.candidates(pools)), t.onTrial)
	if untried := slice.Filter(waiting, func(h *host) bool { return !h.failedItsTest() }); len(untried) > 0 {
		waiting = untried
	} else if t.visitLasts() {
		waiting = nil
	}
	if len(waiting) == 0 {
		return nil, set{}
	}
	hasBegun := func(h *host) bool { return !h.routed.And(t.c.Trials[h.GetNode()]).Empty() }
	next := waiting[max(0, slices.IndexFunc(waiting, hasBegun))]
	lacks := t.c.Trials[next.GetNode()].Without(next.routed)
	for _, h := range t.hosts {
		if t.holds(h) != nil {
			lacks = lacks.Without(h.routed)
		}
	}
	return next, lacks
}

func (h *host) failedItsTest() bool {
	return slices.ContainsFunc(h.node.GetUnproven(), func(u *v1.Unproven) bool { return health.FailsTest(h.node, u.GetService()) })
}

// awaitsLogins reports whether only real users can prove a host. It gets them slowly, so that few fail if it is broken.
func (h *host) awaitsLogins() bool {
	return health.UnprovenOf(h.node, "imap") != nil && node.Assignment(h.node, "imap") != nil
}
