package status

import (
	"maps"
	"slices"

	"roster/fsm/placement"
	"roster/fsm/record"
	"roster/internal/explain"
	"roster/internal/health"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// effectsOf says what a loss means for users.
func (t *sources) effectsOf(l *loss) []*v1.Reason {
	all := append(offlineShares(l.outages), t.serviceEffects(l)...)
	if len(l.outages) > 0 {
		all = slices.DeleteFunc(all, func(r *v1.Reason) bool { return explain.Is(r, reasons.EffectServed, reasons.EffectUnknown) })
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
		all = append(all, reasons.New(reasons.UsersOffline, "store", store, "percent", reasons.Number(percent)))
	}
	return all
}

// serviceEffects names each service of a loss once, with the worst effect on its users.
func (t *sources) serviceEffects(l *loss) (all []*v1.Reason) {
	worst := map[string]string{}
	var stores, local []string
	for id, services := range l.services {
		n := t.in.State.Node(id)
		for _, service := range services {
			effect := t.effectWithout(n, service)
			if explain.HarmOfCode(effect) > explain.HarmOfCode(worst[service]) {
				worst[service] = effect
			}
			if effect == reasons.MailboxesAway {
				local = append(local, id)
			} else if effect == reasons.EffectUnserved && t.s.GetServices()[service].GetReady() > 0 {
				stores = append(stores, node.Store(n, service))
			}
		}
	}
	services := map[string][]string{}
	for service, effect := range worst {
		services[effect] = append(services[effect], service)
	}
	args := map[string][]string{
		reasons.EffectUnknown:  {"nodes", reasons.List(l.nodes())},
		reasons.EffectUnserved: {"stores", sortedList(stores)},
		reasons.MailboxesAway:  {"nodes", sortedList(local), "down", reasons.Flag(l.Shown.GetCode() == reasons.NodeDown)},
	}
	for _, effect := range slices.Sorted(maps.Keys(services)) {
		all = append(all, reasons.New(effect, append(args[effect], "services", sortedList(services[effect]))...))
	}
	return all
}

// effectWithout returns the code for what users notice when a node does not serve a service.
func (t *sources) effectWithout(n *v1.Node, service string) string {
	row, up := t.s.GetServices()[service], n.GetState() == v1.NodeState_NODE_STATE_UP
	switch {
	case !up && t.s.GetSafeMode().GetSilentNodeCount() > 0:
		return reasons.EffectUnknown
	case record.HasMailboxes(n, service):
		return reasons.MailboxesAway
	case !t.hasNode(health.GroupOf(n, service)):
		return reasons.EffectUnserved
	case up && !node.Claim(n, service).GetTask() && t.f.traffic.GetsClients(n, service):
		return reasons.EffectMayFail
	case row.GetReady() < row.GetFloorInForce():
		return reasons.EffectBelowFloor
	case row.GetReady() < row.GetSlots() && t.limitOf(node.Assignment(n, service).GetPool()) != nil:
		return reasons.EffectMayBeSlow
	}
	return reasons.EffectServed
}

// hasNode reports whether a ready node may reach some mailboxes. Those of a local disk are empty here.
func (t *sources) hasNode(m health.Group) bool {
	if _, known := t.f.served[m]; !known {
		t.f.served[m] = slices.ContainsFunc(t.s.GetServices()[m.Service].GetNodes(), func(id string) bool {
			return m.Node != "" || m.MayBeOn(t.in.State.Node(id))
		})
	}
	return t.f.served[m]
}
