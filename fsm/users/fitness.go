package users

import (
	"slices"

	"roster/fsm/eligible"
	"roster/fsm/fence"
	"roster/fsm/schema"
	"roster/fsm/traffic"
	"roster/internal/health"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/internal/users/usergroup"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// able reports whether a host can take groups now.
func (t *table) able(h *host) bool { return t.sound(h) && h.server().Answers() }

// completes reports whether a host can open the groups that are routed to it. It does that also after
// its services have drained or stopped, since other hosts already pass sessions to it.
func (t *table) completes(h *host) bool {
	stays := slices.ContainsFunc(h.assignments(), func(a *v1.Assignment) bool { return a.GetWanted() == v1.Wanted_WANTED_SERVING })
	return t.able(h) || t.sound(h) && !stays
}

// sound reports whether the Dovecot of a host runs with its guard, and members and peers reach it.
func (t *table) sound(h *host) bool {
	if h.GetSilent() || h.gaveUp() || node.Observes(h.node) {
		return false
	}
	return h.server().Guarded() && t.fault(h, t.GetGrouping()) == nil && t.reached(h)
}

// fault returns why a host must get no groups under a grouping, or nil.
func (t *table) fault(h *host, by v1.Grouping) *v1.Reason {
	if !usergroup.On(by) {
		return nil
	}
	why := h.server().GuardFault(by).Quote()
	first := t.hosts[slices.IndexFunc(t.hosts, func(o *host) bool { return o == h || !o.GetSilent() && o.GetAddress() == h.GetAddress() })]
	if first != h {
		why = reasons.New(reasons.SamePeerAddress, "node", first.GetNode(), "address", h.GetAddress())
	}
	if why == nil {
		return nil
	}
	return reasons.With(reasons.New(reasons.NoUserGuard, "nodes", h.GetNode()), why)
}

// holds returns why the groups of a host must stay as they are, or nil.
func (t *table) holds(h *host) *v1.Reason {
	if h.GetSilent() {
		return t.unheard(h)
	}
	if code := eligible.AgentBlocks(h.node); code != eligible.Yes {
		return eligible.NodeReason(code, h.node)
	}
	return fence.Bar(schema.Sixth, t.c.SafeMode, t.c.Freezes, h.node, t.c.Now)
}

// givesUp reports whether a host is so sick that all its groups move at once. That is when the
// rule for clients ends its sessions, or when its peers cannot reach it. to has the hosts that would get them.
func (t *table) givesUp(h *host, to []*host, leaves bool) bool {
	server := h.server()
	wasSpared := func(peer *host) bool { return !server.RecoversAfter(peer.node, t.c.Now) }
	switch {
	case !server.Fails():
		return t.cutOff(h)
	case !server.Confirmed(t.clients().Peers), !slices.ContainsFunc(to, wasSpared):
		return false
	case leaves || !server.WasReady():
		return true
	}
	overdue := server.Overdue(t.c.Now, t.c.Topology.GetPolicy().GetDownAfter().AsDuration())
	return slices.ContainsFunc(overdue, func(service string) bool { return !t.clients().GetsClients(h.node, service) })
}

// isLastResort reports whether a host keeps failing, and its peers have room for its users.
func (t *table) isLastResort(h *host) bool {
	return slices.ContainsFunc(h.assignments(), func(a *v1.Assignment) bool {
		return health.IsUnsteady(h.node, a.GetService()) && t.clients().IsSpared(h.node, a.GetService())
	})
}

// clients returns the rule for clients. It counts all nodes, so it is made only when a host fails, and only once.
func (t *table) clients() *traffic.Rule {
	if t.rule == nil {
		t.rule = traffic.New(t.c.Cluster)
	}
	return t.rule
}

// server returns the host's Dovecot.
func (h *host) server() health.UserServer { return health.UserServerOf(h.node) }

func (h *host) assignments() []*v1.Assignment { return h.server().Assignments }

func (h *host) fails() bool { return h.server().Fails() }

func (h *host) standsInWithoutUsers() bool {
	return h.routed.Empty() && slices.ContainsFunc(h.assignments(), (*v1.Assignment).GetStandIn)
}

// recovers reports whether a host has users, and is not ready or has only just become ready. Its
// stand-in stays for return_after, and then needs a moment to leave.
func (t *table) recovers(h *host) bool {
	if h.owned.Empty() {
		return false
	}
	return h.fails() || slices.ContainsFunc(h.assignments(), func(a *v1.Assignment) bool {
		until, recently := health.ReadyRecently(h.node, a.GetService(), t.c.Topology.GetPolicy(), t.c.Now)
		return recently || t.c.Now.Sub(until).Abs() < returnEvery
	})
}

// bestGraded returns the hosts that have the best grade among them.
func bestGraded(hosts []*host) []*host {
	best := health.Gone
	for _, h := range hosts {
		best = min(best, h.server().Outlook())
	}
	return slice.Filter(hosts, func(h *host) bool { return h.server().Outlook() == best })
}

// links returns the other guarded hosts, those of them that reach a host, and those that do not.
func (t *table) links(h *host) (peers, reach, miss []*host) {
	peers = slice.Filter(t.hosts, func(o *host) bool { return o != h && !o.GetSilent() && o.GetGuarded() })
	for _, o := range peers {
		if does, tested := o.report.GetReaches()[h.GetAddress()]; does {
			reach = append(reach, o)
		} else if tested {
			miss = append(miss, o)
		}
	}
	return peers, reach, miss
}

// cutOff reports whether most other hosts cannot pass sessions to a host.
func (t *table) cutOff(h *host) bool {
	peers, _, miss := t.links(h)
	votes := func(o *host) bool { return t.speaksForStore(o.node) }
	return 2*len(slice.Filter(miss, votes)) > len(slice.Filter(peers, votes))
}

// reached reports whether a host is not cut off, and has had users or has passed a test.
func (t *table) reached(h *host) bool {
	peers, reach, _ := t.links(h)
	return !t.cutOff(h) && (len(peers) == 0 || len(reach) > 0 || !h.routed.Empty())
}

// inPool reports whether a host should have groups. If only some pools of the store have `users`, the
// nodes of the others just pass sessions on. So does a stand-in whose Dovecot lacks a protocol of the pool.
func (t *table) inPool(h *host, pools []*v1.Pool) bool {
	lacks := func(service string) bool {
		return !node.HasUsers(h.node, service) && slices.ContainsFunc(t.nodes, func(n *v1.Node) bool { return node.HasUsers(n, service) })
	}
	keeps := func(p *v1.Pool) bool { return usergroup.On(p.GetUsers()) }
	return slices.ContainsFunc(h.assignments(), func(a *v1.Assignment) bool {
		p := slice.Find(pools, (*v1.Pool).GetName, a.GetPool())
		return a.GetWanted() == v1.Wanted_WANTED_SERVING && (p == nil || keeps(p) || !slices.ContainsFunc(pools, keeps)) &&
			!(a.GetStandIn() && slices.ContainsFunc(p.GetServices(), lacks))
	})
}
