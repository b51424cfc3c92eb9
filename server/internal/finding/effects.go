package finding

import (
	"cmp"
	"slices"
	"strconv"

	"google.golang.org/protobuf/proto"

	"roster/fsm/record"
	"roster/internal/maintenance"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

type mailboxes = record.Mailboxes

// addEffects says what a loss means for users. If Dovecot's users wait for the operator, that is the next step.
func (g *grouping) addEffects(l loss) {
	offline := g.take(is(reasons.UsersOffline), has(l.named), func(r *v1.Reason) bool {
		return l.GetCause().GetCode() != reasons.DaemonFails || !has(is(reasons.OldUserHost))(r) // that daemon is on the new machine
	})
	offline = append(offline, g.take(is(reasons.UsersOffline), has(is(reasons.UsersArrive, reasons.NoNodeForUsers)), g.ofStoreOf(l))...)
	l.Effects = append(offlineShares(offline), g.serviceEffects(l)...)
	if len(offline) > 0 {
		l.Effects = slices.DeleteFunc(l.GetEffects(), is(reasons.EffectServed, reasons.EffectUnknown))
		l.Actions = slices.DeleteFunc(l.GetActions(), is(reasons.NoReplacement)) // the users need no new node
		why, fix := reasons.CutFix(offline[0].GetDetails()[0])
		if why.GetCode() != reasons.UserHostFails {
			l.Actions = append(list(why), l.GetActions()...)
		} else {
			g.HeldRepair = cmp.Or(slice.Find(why.GetDetails(), (*v1.Reason).GetCode, reasons.Frozen), g.HeldRepair)
		}
		if why.GetArgs()["by"] != "" {
			fix = cmp.Or(fix, run("roster status --watch"))
		}
		if g.Status.GetSafeMode() == nil { // otherwise the cause is probably not on this host
			l.Fix = cmp.Or(fix, l.GetFix())
		}
	}
	if slices.ContainsFunc(slice.Filter(g.Sentences, opensOthers), l.named) {
		l.Effects = append(l.Effects, reasons.New(reasons.EffectMailAtRisk))
	}
	if stranded := g.take(is(reasons.MailStranded), l.named); len(stranded) > 0 {
		l.Effects = append(l.Effects, reasons.New(reasons.EffectMailWaits, "messages", reasons.NumberOrEmpty(sum(stranded, "messages"))))
	}
	if slices.ContainsFunc(l.GetEffects(), is(reasons.EffectMayBeSlow, reasons.EffectBelowFloor)) {
		l.Actions = append(l.Actions, g.take(is(reasons.PoolOverloaded), g.hasPoolOf(l))...)
	}
	if len(l.GetEffects()) == 0 {
		l.Effects = list(reasons.New(reasons.EffectNone))
	}
	slices.SortStableFunc(l.Effects, func(a, b *v1.Reason) int {
		return slices.Index(harms, b.GetCode()) - slices.Index(harms, a.GetCode())
	})
}

// offlineShares returns one reason for each store.
func offlineShares(all []*v1.Reason) []*v1.Reason {
	return slice.Map(values(all, "store"), func(store string) *v1.Reason {
		percent := sum(slice.Filter(all, func(r *v1.Reason) bool { return r.GetArgs()["store"] == store }), "percent")
		return reasons.New(reasons.UsersOffline, "store", store, "percent", reasons.Number(min(percent, 100)))
	})
}

// sum adds the numbers in an argument.
func sum(all []*v1.Reason, name string) (total int) {
	for _, r := range all {
		n, _ := strconv.Atoi(r.GetArgs()[name]) // an unknown number adds nothing
		total += n
	}
	return total
}

// serviceEffects names each service of a loss once, with the worst effect on its users.
func (g *grouping) serviceEffects(l loss) (all []*v1.Reason) {
	worst := map[string]int{}
	var stores, local []string
	for id, services := range l.services {
		for _, service := range services {
			effect := g.effect(g.Node(id), service)
			worst[service] = max(worst[service], slices.Index(harms, effect))
			if effect == reasons.MailboxesAway {
				local = append(local, id)
			} else if effect == reasons.EffectUnserved && g.Status.GetServices()[service].GetReady() > 0 {
				stores = append(stores, record.Store(g.Node(id), service))
			}
		}
	}
	services := map[string][]string{}
	for service, i := range worst {
		services[harms[i]] = append(services[harms[i]], service)
	}
	args := map[string][]string{
		reasons.EffectUnserved: {"stores", reasons.List(sorted(stores))},
		reasons.MailboxesAway:  {"nodes", reasons.List(sorted(local)), "down", reasons.Flag(l.GetCause().GetCode() == reasons.NodeDown)},
	}
	for _, effect := range slice.Filter(harms, func(effect string) bool { return services[effect] != nil }) {
		all = append(all, reasons.New(effect, append(args[effect], "services", reasons.List(sorted(services[effect])))...))
	}
	return all
}

// effect returns the code for what users notice when a node does not serve a service.
func (g *grouping) effect(n *v1.Node, service string) string {
	row, up := g.Status.GetServices()[service], n.GetState() == v1.NodeState_NODE_STATE_UP
	switch {
	case !up && g.Status.GetSafeMode().GetSilentNodeCount() > 0:
		return reasons.EffectUnknown
	case record.HasMailboxes(n, service):
		return reasons.MailboxesAway
	case !g.hasNode(record.MailboxesOf(n, service)):
		return reasons.EffectUnserved
	case up && !record.Claim(n, service).GetTask() && g.GetsClients(n, service):
		return reasons.EffectMayFail
	case row.GetReady() < row.GetFloorInForce():
		return reasons.EffectBelowFloor
	case row.GetReady() < row.GetSlots() && g.overloaded(record.Assignment(n, service).GetPool()):
		return reasons.EffectMayBeSlow
	}
	return reasons.EffectServed
}

// overloaded reports whether a pool has too few nodes for its load.
func (g *grouping) overloaded(pool string) bool {
	return slice.Find(g.Status.GetScaledPools(), (*v1.PoolSize).GetPool, pool).GetLimit() != nil
}

// hasPoolOf matches the sentences about a pool in which a loss has taken a service.
func (g *grouping) hasPoolOf(l loss) match {
	return func(r *v1.Reason) bool {
		for id, services := range l.services {
			if slices.ContainsFunc(services, func(s string) bool { return record.Assignment(g.Node(id), s).GetPool() == r.GetArgs()["pool"] }) {
				return true
			}
		}
		return false
	}
}

// hasNode reports whether a ready node may reach some mailboxes. Those of a local disk are empty here.
func (g *grouping) hasNode(m mailboxes) bool {
	if _, known := g.served[m]; !known {
		g.served[m] = slices.ContainsFunc(g.Status.GetServices()[m.Service].GetNodes(), func(id string) bool {
			return m.Node != "" || m.MayBeOn(g.Node(id))
		})
	}
	return g.served[m]
}

// shortages returns the pools and floors that lack nodes although none has failed.
func (g *grouping) shortages() (all []*v1.Finding) {
	if g.Status.GetPlannedWork() {
		return nil
	}
	if g.Status.GetMaintenance().GetState() == maintenance.Stopped {
		g.take(is(reasons.PoolShort), has(is(reasons.NodeDrained))) // its own finding has the cause and the next step
	}
	for _, r := range g.take(is(reasons.PoolShort)) {
		all = append(all, g.shortPool(r))
		causes := slice.Map(r.GetDetails(), (*v1.Reason).GetCode)
		g.take(is(reasons.FloorShort), func(floor *v1.Reason) bool { // it lacks nodes for the same causes
			return len(causes) > 0 && slices.Equal(slice.Map(floor.GetDetails(), (*v1.Reason).GetCode), causes)
		})
	}
	floors := g.take(is(reasons.FloorBroken, reasons.FloorNotReached))
	if len(floors) == 0 {
		return all
	}
	if len(all) == 0 {
		all = append(all, &v1.Finding{Cause: floors[0], Fix: g.moreNodes(floors[0], run("roster status --watch"))})
	}
	services := map[bool][]string{}
	for _, service := range values(floors, "service") {
		none := g.Status.GetServices()[service].GetReady() == 0
		services[none] = append(services[none], service)
	}
	all[0].Effects = list(ofServices(reasons.EffectUnserved, services[true]), ofServices(reasons.EffectBelowFloor, services[false]))
	g.take(is(reasons.FloorShort), explainedBy(all))
	g.addRestraints(all[0])
	return all
}

// shortPool names the drained nodes that a shortage counts, if it counts all of them. Somebody may
// work on those hosts, so the next step ends a drain only if users need that.
func (g *grouping) shortPool(short *v1.Reason) *v1.Finding {
	f := &v1.Finding{Effects: list(g.effectOfShortage(short)), Cause: proto.CloneOf(short), Fix: g.moreNodes(short, run("roster explain "+short.GetArgs()["pool"]))}
	drained := slice.Map(slice.Filter(g.Status.GetNodes(), func(n *v1.NodeStatus) bool { return n.GetDrained() || n.GetBeingDrained() }), (*v1.NodeStatus).GetId)
	if r := slice.Find(f.GetCause().GetDetails(), (*v1.Reason).GetCode, reasons.NodeDrained); r.GetArgs()["count"] == reasons.Number(len(drained)) {
		r.Args["nodes"] = reasons.List(drained)
		if !is(reasons.EffectNone)(f.GetEffects()[0]) {
			f.Fix = cmp.Or(g.first(is(reasons.FixUndrainNode)), f.GetFix())
		}
	}
	return f
}

// effectOfShortage takes the overload of a pool if all the nodes that it gets are ready.
func (g *grouping) effectOfShortage(short *v1.Reason) *v1.Reason {
	follows := func(r *v1.Reason) bool {
		return r.GetArgs()["pool"] == short.GetArgs()["pool"] && r.GetArgs()["ready"] == short.GetArgs()["got"]
	}
	if g.first(is(reasons.PoolOverloaded), follows) != nil {
		return reasons.New(reasons.EffectMayBeSlow)
	}
	return reasons.New(reasons.EffectNone)
}

func ofServices(code string, services []string) *v1.Reason {
	if len(services) == 0 {
		return nil
	}
	return reasons.New(code, "services", reasons.List(services))
}

// moreNodes returns the command that frees a node which a shortage names, or else another one. It never
// ends a drain, since somebody may work on that host, but shows which nodes are drained.
func (g *grouping) moreNodes(shortage, otherwise *v1.Reason) *v1.Reason {
	for _, kept := range [][2]string{{reasons.NodeCordoned, reasons.FixUncordonNode}, {reasons.ServiceInBackoff, reasons.FixRetryService}} {
		if has(is(kept[0]))(shortage) {
			g.take(is(reasons.NodeCordoned), is(kept[0]))
			return cmp.Or(g.first(is(kept[1])), otherwise)
		}
	}
	if has(is(reasons.NodeDrained))(shortage) {
		return run("roster node list")
	}
	return otherwise
}
