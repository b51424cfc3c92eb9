package status

import (
	"slices"

	"roster/fsm/eligible"
	"roster/internal/explain"
	"roster/internal/health"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/internal/users/usergroup"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/status/problems"
)

// causeOfOutage returns why some users of Dovecot are offline.
func causeOfOutage(outage *v1.Reason) *v1.Reason { return outage.GetDetails()[0] }

// offlineUsers returns the users of Dovecot who cannot log in.
func (t *sources) offlineUsers() []*problem {
	return some(t.f.users.Outages, func(outage *v1.Reason) *problem {
		why := causeOfOutage(outage)
		p := &problem{Cause: outage, Shown: why, Severity: problems.FloorBroken, Effects: present(bare(outage))}
		p.Fix = problems.Fix{Command: run(listNodes), Checks: explain.Is(why, reasons.PeerUnreached, reasons.PeerUntrusted)}
		if !t.canAct() {
			p.Actions, p.Fix.Command = present(reasons.New(reasons.NoLeader)), run(watchStatus)
		}
		for _, l := range t.losses {
			if slices.Contains(l.outages, outage) {
				return p.Follows(l.key)
			}
		}
		return p.Is(offlineAt(sortedList(explain.Nodes(why)))...)
	})
}

// failingOwners returns a loss for each Dovecot that fails while it runs only for its users.
func (t *sources) failingOwners(known []*loss) (all []*loss) {
	for _, why := range slice.Map(t.f.users.Outages, causeOfOutage) {
		node := why.GetArgs()["node"]
		if why.GetCode() != reasons.UserHostFails || slices.ContainsFunc(known, func(l *loss) bool { return l.has(node) }) {
			continue
		}
		p := &problem{Cause: bare(why), NoSentence: true, Fix: problems.Fix{Command: run(agentCheck, "on", node)}}
		all = append(all, &loss{problem: p, services: map[string][]string{node: nil}})
	}
	return all
}

// explainsOutage reports whether some users are offline because of a loss.
func (t *sources) explainsOutage(l *loss, outage *v1.Reason) bool {
	if explain.Has(outage, reasons.OldUserHost) && len(l.failures) > 0 {
		return false // those daemons are on the new machine
	}
	if !explain.Has(outage, reasons.UsersArrive, reasons.NoNodeForUsers) {
		return l.isNamedIn(outage)
	}
	return slices.ContainsFunc(t.in.State.UserTable(outage.GetArgs()["store"]).GetHosts(), func(h *v1.UserHost) bool {
		wasFenced := h.GetOff() && l.has(h.GetNode())
		hasUsers := func(service string) bool { return node.HasUsers(t.in.State.Node(h.GetNode()), service) }
		return wasFenced || slices.ContainsFunc(l.services[h.GetNode()], hasUsers)
	})
}

// describeOutage says in a loss what its users wait for. If that is the operator, it is the next step.
func (t *sources) describeOutage(l *loss) {
	own := max(slices.IndexFunc(l.outages, l.isNamedIn), 0)
	why, next := reasons.CutFix(causeOfOutage(l.outages[own]))
	if why.GetCode() != reasons.UserHostFails {
		l.Actions = slices.Insert(l.Actions, 0, why)
	}
	if isBeingFenced := why.GetArgs()["by"] != ""; isBeingFenced && next == nil {
		next = run(watchStatus)
	}
	if next != nil && t.s.GetSafeMode() == nil { // in safe mode, the cause is probably not on this host
		l.Fix.Step = next
	}
}

// isFenced reports whether the host of a node is known to be off.
func (t *sources) isFenced(id string) bool {
	n := t.in.State.Node(id)
	hosts := t.in.State.UserTable(node.Users(n).GetStore()).GetHosts()
	return !t.in.State.Retired(id, n.GetInstance()) && slice.Find(hosts, (*v1.UserHost).GetInstance, n.GetInstance()).GetOff()
}

// userFaults returns what is wrong with guards, fences and the links between Dovecots.
func (t *sources) userFaults() []*problem {
	return problems.Limited(append(slice.Map(t.f.users.Faults, t.userFault), notes(t.f.users.Notes...)...))
}

func (t *sources) userFault(r *v1.Reason) *problem {
	p, nodes := fault(r), explain.Nodes(r)
	if explain.Is(r, reasons.NoUserGuard, reasons.UserHostSilent) {
		p.Follows(lossOfNode(nodes...)...)
		p.Adds = problems.Addition{Actions: present(r), Rank: rankGuard}
	}
	if r.GetCode() == reasons.PeerUnreached && !t.getsSessions(r.GetArgs()["peer"]) {
		p.Effects = present(reasons.New(reasons.EffectNone))
	}
	if r.GetCode() != reasons.NoUserGuard {
		return p
	}
	if opensOthers(r) {
		p.Effects = present(reasons.New(reasons.EffectMailAtRisk))
	} else if slices.ContainsFunc(nodes, t.mayOpenOthers) {
		p.Effects = present(reasons.New(reasons.EffectUnknown))
	}
	p.Priority = early
	p.Fix.Checks = p.Fix.Checks && len(r.GetDetails()) > 0 // otherwise its advice is that command
	return p.Is(anyGuard).Is(guardOf(nodes...)...)
}

// getsSessions reports whether the other Dovecots pass the sessions of some users to a node.
func (t *sources) getsSessions(id string) bool {
	hosts := t.in.State.UserTable(node.Users(t.in.State.Node(id)).GetStore()).GetHosts()
	return slices.ContainsFunc(hosts, func(h *v1.UserHost) bool {
		return h.GetNode() == id && !usergroup.From(h.GetRouted()).Or(usergroup.From(h.GetOwned())).Empty()
	})
}

// opensOthers reports whether a fault is a Dovecot that runs without its guard.
func opensOthers(r *v1.Reason) bool {
	return r.GetCode() == reasons.NoUserGuard && r.GetArgs()["runs"] != ""
}

// mayOpenOthers reports whether a node serves a store with groups, and its guard is not proven.
func (t *sources) mayOpenOthers(id string) bool {
	n := t.in.State.Node(id)
	return !node.Users(n).GetGuard().GetProven() && slices.ContainsFunc(n.GetClaims().GetServices(), func(c *v1.ServiceClaim) bool {
		return health.IsDovecot(n, c) && node.Serving(n, c.GetName()) && usergroup.On(t.in.State.UserTable(c.GetStorage()).GetGrouping())
	})
}

// blockingDovecot returns why no spare replaces a node that is down, if that is its Dovecot. It may return nil.
func (t *sources) blockingDovecot() *v1.Reason {
	unguarded := eligible.UnguardedStores(t.f.traffic.Topology, t.f.nodes)
	for _, store := range unguarded.Stores() {
		openers := unguarded.Openers[store]
		if len(openers) != 1 || !t.f.isLost(openers[0]) {
			continue
		}
		isSpare := func(n *v1.Node) bool {
			return node.Live(n) && slices.ContainsFunc(openers[0].GetAssignments(), func(a *v1.Assignment) bool {
				return health.OpenedStore(n, a.GetService()) == store
			})
		}
		if slices.ContainsFunc(t.f.nodes, isSpare) {
			return reasons.New(reasons.DovecotMayRun, "node", openers[0].GetId())
		}
	}
	return nil
}

// mixedUsers returns the stores on which several Dovecots can open one mailbox.
func (t *sources) mixedUsers() []*problem {
	var mixed []*v1.Reason
	openers := health.OpenersWithoutGroups(t.f.nodes)
	for _, store := range openers.Stores() {
		why := openers.Mixes(store)
		if why == nil {
			continue
		}
		if usergroup.On(eligible.AskedGroupings(t.f.traffic.Topology, t.f.nodes)[store]) {
			why.Args["asked"] = reasons.Flag(true)
		}
		mixed = append(mixed, why)
	}
	return some(mixed, fault)
}
