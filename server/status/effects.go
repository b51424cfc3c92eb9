package status

import (
	"maps"
	"slices"

	"roster/fsm/placement"
	"roster/internal/explain"
	"roster/internal/health"
	"roster/internal/mail/service"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// effectsOf says what a loss means for users.
func (t *sources) effectsOf(l *loss) []*v1.Reason {
	all := append(offlineShares(l.outages), t.serviceEffects(l)...)
	if len(l.outages) > 0 {
		all = slices.DeleteFunc(all, func(r *v1.Reason) bool { return explain.Is(r, reasons.EffectServed) })
	}
	if slices.ContainsFunc(slice.Filter(t.f.users.Faults, opensOthers), l.isNamedIn) {
		all = append(all, reasons.New(reasons.EffectMailAtRisk))
	}
	lost := slice.Filter(slice.Map(l.nodes(), t.in.State.Node), t.f.isLost)
	if stranded := present(slice.Map(lost, node.Stranded)...); len(stranded) > 0 {
		all = append(all, reasons.New(reasons.EffectMailWaits, "messages", reasons.NumberOrEmpty(sum(stranded, "messages"))))
	}
	if len(all) == 0 {
		return present(reasons.New(reasons.EffectNone))
	}
	return all
}

// offlineShares returns one effect for each store with outages.
func offlineShares(outages []*v1.Reason) (all []*v1.Reason) {
	byStore := map[string][]*v1.Reason{}
	for _, r := range outages {
		store := r.GetArgs()["store"]
		byStore[store] = append(byStore[store], r)
	}
	for _, store := range slices.SortedFunc(maps.Keys(byStore), placement.Compare) {
		percent := min(sum(byStore[store], "percent"), 100)
		isCertain := slices.ContainsFunc(byStore[store], func(r *v1.Reason) bool { return r.GetArgs()["maybe"] == "" })
		all = append(all, reasons.New(reasons.UsersOffline, "store", store, "percent", reasons.Number(percent), "maybe", reasons.Flag(!isCertain)))
	}
	return all
}

// serviceEffects names each service of a loss once, with the worst effect on its users.
func (t *sources) serviceEffects(l *loss) (all []*v1.Reason) {
	worst := map[string]string{}
	var stores, local, unseen []string
	wasServing := false
	for id, services := range l.services {
		n := t.in.State.Node(id)
		for _, service := range services {
			effect := t.effectWithout(n, service)
			wasServing = wasServing || node.Serving(n, service)
			if effect == reasons.EffectUnknown && len(l.outages) > 0 && node.HasUsers(n, service) {
				continue // the outages say what happens to these users
			}
			if explain.HarmOfCode(effect) > explain.HarmOfCode(worst[service]) {
				worst[service] = effect
			}
			switch {
			case effect == reasons.EffectUnknown && t.mayStillServe(n, service):
				unseen = append(unseen, id)
			case effect == reasons.MailboxesAway:
				local = append(local, id)
			case effect == reasons.EffectUnserved && t.ready(service) > 0:
				stores = append(stores, node.Store(n, service))
			}
		}
	}
	services := map[string][]string{}
	for service, effect := range worst {
		services[effect] = append(services[effect], service)
	}
	down := reasons.Flag(l.Shown.GetCode() == reasons.NodeDown && wasServing)
	args := map[string][]string{
		reasons.EffectUnknown:  {"nodes", sortedList(unseen)},
		reasons.EffectUnserved: {"stores", sortedList(stores), "down", down},
		reasons.MailboxesAway:  {"nodes", sortedList(local), "down", down},
	}
	for _, effect := range slices.Sorted(maps.Keys(services)) {
		all = append(all, reasons.New(effect, append(args[effect], "services", sortedList(services[effect]))...))
	}
	return all
}

// effectWithout returns the code for what users notice while a service is not ready on a node. That follows
// from which nodes get their clients, and whether those work.
func (t *sources) effectWithout(n *v1.Node, service string) string {
	row, up := t.s.GetServices()[service], n.GetState() == v1.NodeState_NODE_STATE_UP
	group := health.GroupOf(n, service)
	switch {
	case t.mayStillServe(n, service):
		return reasons.EffectUnknown
	case health.HasMailboxes(n, service):
		return reasons.MailboxesAway
	case !t.hasNode(group):
		return t.effectOfNoNode(group)
	case up && !node.Claim(n, service).GetTask() && t.f.traffic.GetsClients(n, service):
		return reasons.EffectMayFail
	case row.GetReady() < row.GetFloorInForce():
		return reasons.EffectBelowFloor
	case row.GetReady() < row.GetSlots() && t.limitOf(node.Assignment(n, service).GetPool()) != nil:
		return reasons.EffectMayBeSlow
	}
	return reasons.EffectServed
}

// mayStillServe reports whether a silent node keeps its clients, and may work. A port that answers does not show
// whether the store works.
func (t *sources) mayStillServe(n *v1.Node, service string) bool {
	if n.GetState() == v1.NodeState_NODE_STATE_UP || !t.f.traffic.GetsClients(n, service) {
		return false
	}
	return t.s.GetSafeMode().GetSilentNodeCount() > 0 || t.f.traffic.Peers.StillServes(n, service)
}

// effectOfNoNode returns the code for what users notice while no node of a group works. That is an outage
// only for a service that has clients.
func (t *sources) effectOfNoNode(g health.Group) string {
	switch isTask := t.isTask(g.Service); {
	case isTask && g.Service == service.Outbound:
		return reasons.EffectMailWaits
	case isTask:
		return reasons.EffectTaskWaits
	case t.silentNodeMayServe(g):
		return reasons.EffectUnknown
	case !t.hasServed(g):
		return reasons.EffectNotStarted
	}
	return reasons.EffectUnserved
}

// onlyOfClients returns effects that do not say of a task that its clients may fail.
func (t *sources) onlyOfClients(effects []*v1.Reason) []*v1.Reason {
	return slice.Map(effects, func(effect *v1.Reason) *v1.Reason {
		services := explain.Services(effect)
		if effect.GetCode() != reasons.EffectMayFail || !slices.ContainsFunc(services, t.isTask) {
			return effect
		}
		if withClients := slices.DeleteFunc(slices.Clone(services), t.isTask); len(withClients) > 0 {
			return reasons.New(reasons.EffectMayFail, "services", reasons.List(withClients))
		}
		return reasons.New(t.effectOfNoNode(health.Group{Service: services[0]}), "services", reasons.List(services))
	})
}

// cutsUsersOff reports whether an effect leaves the users of a store or a disk without a node. Each of those
// has a floor of one, unless the operator has written `floor: 0`.
func (t *sources) cutsUsersOff(effect *v1.Reason) bool {
	hasFloor := func(service string) bool { return t.s.GetServices()[service].GetFloor() > 0 }
	return explain.Is(effect, reasons.EffectUnserved, reasons.MailboxesAway) && slices.ContainsFunc(explain.Services(effect), hasFloor)
}
