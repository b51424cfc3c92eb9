package status

import (
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"roster/fsm/placement"
	"roster/internal/explain"
	"roster/internal/health"
	"roster/internal/maintenance"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/status/problems"
)

// floors returns the services that have fewer working nodes than their floors.
func (t *sources) floors() (all []*problem) {
	toldNoSpare := map[*loss]bool{}
	for _, name := range slices.SortedFunc(maps.Keys(t.s.GetServices()), placement.Compare) {
		p := t.floorOf(name)
		if p == nil {
			continue
		}
		if l := t.lossWith(name); l != nil && t.floorGetsNoNode(name) && !toldNoSpare[l] {
			toldNoSpare[l] = true
			p.Adds = t.noSpareFor(t.f.floorShort[name])
		} else if l == nil {
			p.Is(anyFloor)
			t.askForNodes(p)
		}
		all = append(all, p.Follows(lossOfService(name)...).Follows(shortageOf(name)...).Follows(anyFloor))
	}
	return all
}

// floorOf returns the problem of a service that is below its floor, or nil.
func (t *sources) floorOf(service string) *problem {
	row := t.s.GetServices()[service]
	p := &problem{Priority: late, Fix: problems.Fix{Command: run(watchStatus), Checks: true}}
	switch ready := reasons.Number(row.GetReady()); {
	case row.GetReady() < row.GetFloorInForce():
		p.Severity = problems.FloorBroken
		p.Cause = reasons.New(reasons.FloorBroken, "service", service, "ready", ready, "floor", reasons.Number(row.GetFloorInForce()))
		reasons.With(p.Cause, t.f.floorShort[service])
	case row.GetReady() < row.GetFloor():
		p.Severity = problems.Degraded
		p.Cause = reasons.New(reasons.FloorNotReached, "service", service, "ready", ready, "floor", reasons.Number(row.GetFloor()))
	default:
		return nil
	}
	effect := reasons.EffectBelowFloor
	if t.ready(service) == 0 {
		effect = t.effectOfNoNode(health.Group{Service: service})
	}
	p.Effects = present(reasons.New(effect, "services", service))
	return p.Is(floorOfService(service)...)
}

// floorGetsNoNode reports whether a floor is broken, and no further node can serve it.
func (t *sources) floorGetsNoNode(service string) bool {
	row := t.s.GetServices()[service]
	return row.GetReady() < row.GetFloorInForce() && t.f.floorShort[service].GetCode() == reasons.FloorShort
}

// noSpareFor says that a broken floor gets no further node. If the operator can free one, that is the next step.
func (t *sources) noSpareFor(short *v1.Reason) problems.Addition {
	kept := slice.Filter(short.GetDetails(), func(r *v1.Reason) bool { return explain.Is(r, reasons.NodeDrained, reasons.NodeCordoned) })
	adds := problems.Addition{Actions: present(reasons.With(reasons.New(reasons.NodesStandIn, "none", "true"), kept...)), Rank: rankNoSpare}
	if len(kept) == 0 || t.s.GetSafeMode() != nil {
		return adds
	}
	spares := slice.Filter(t.f.nodes, func(n *v1.Node) bool {
		return node.Live(n) && node.Assignment(n, short.GetArgs()["service"]) == nil
	})
	frees := t.undrainOneOf(spares)
	if kept[0].GetCode() == reasons.NodeCordoned {
		frees = t.uncordonOneOf(spares)
	}
	adds.Next = t.ifANodeHelps(frees)
	return adds
}

// lossCodes are the details with which a shortage refers to a loss.
var lossCodes = []string{
	reasons.NodeDown, reasons.NodeAway, reasons.SlotsStayOpen,
	reasons.ServiceNotReady, reasons.ServiceCheckFails, reasons.ServiceFails, reasons.ServiceInBackoff,
}

// shortages returns the slots that no node can fill, and the promises of the topology that do not hold.
func (t *sources) shortages() (all []*problem) {
	for _, short := range t.s.GetShortages() {
		row := t.s.GetServices()[short.GetService()]
		if short.GetPool() != "" || row.GetReady() >= row.GetFloorInForce() { // a broken floor has its shortage as a detail
			all = append(all, t.shortage(short.GetReason()))
		}
	}
	return slices.Concat(all, some(t.s.GetSurvival().GetUnkept(), note), slice.Map(present(t.f.impossible), fault))
}

func (t *sources) shortage(r *v1.Reason) *problem {
	p := fault(r)
	p.Effects = present(reasons.New(reasons.EffectNone))
	p.Planned = t.f.drainsAreHarmless && !t.f.shortUndrained
	if outages := t.abandonedStores(r.GetArgs()["pool"]); len(outages) > 0 {
		p.Effects, p.Planned = outages, false
		if slices.ContainsFunc(outages, t.cutsUsersOff) {
			p.Severity = problems.FloorBroken
		}
		t.askForNodes(p)
		return p
	}
	if explain.Has(r, lossCodes...) && len(t.losses) > 0 {
		return p.Follows(worstLoss)
	}
	t.askForNodes(p)
	var sameCauses []problems.Key
	if len(r.GetDetails()) > 0 {
		sameCauses = shortageBy(reasons.List(slice.Map(r.GetDetails(), (*v1.Reason).GetCode)))
	}
	switch service := r.GetArgs()["service"]; r.GetCode() {
	case reasons.PoolShort:
		t.describePool(p.Is(sameCauses...))
	case reasons.FloorShort:
		p.Alike = problems.Except(r, "service")
		p.Follows(sameCauses...).Follows(floorOfService(service)...)
		if p.Planned {
			p.Follows(blockedMoveOf(service)...) // both say that a drain has no replacement
		}
	}
	return p
}

// abandonedStores returns the effects for the stores of a pool that has no node, if no registered node reaches
// them any more. It leaves out the services for which a floor says so.
func (t *sources) abandonedStores(pool string) (all []*v1.Reason) {
	if slices.ContainsFunc(t.s.GetNodes(), func(row *v1.NodeStatus) bool { return slices.Contains(row.GetPools(), pool) }) {
		return nil
	}
	for _, left := range t.in.State.FormerPlaces() {
		g := health.GroupAt(left.GetNode(), left.GetService(), left.GetStore())
		reaches := func(n *v1.Node) bool { return node.Claim(n, g.Service) != nil && g.MayBeOn(n) }
		isOfPool := left.GetPool() == pool && slices.Contains(t.f.pools[pool], g.Service)
		if isOfPool && t.ready(g.Service) > 0 && !t.isTask(g.Service) && !slices.ContainsFunc(t.f.nodes, reaches) {
			all = append(all, reasons.New(reasons.EffectUnserved, "services", g.Service, "stores", g.Store))
		}
	}
	return all
}

// describePool completes the problem of a pool that lacks nodes although none has failed.
func (t *sources) describePool(p *problem) {
	pool := p.Cause.GetArgs()["pool"]
	p.Priority = late
	switch {
	case explain.Has(p.Cause, reasons.NoUserGuard):
		p.Follows(anyGuard)
	case explain.Has(p.Cause, reasons.NodeDrained) && t.s.GetMaintenance().GetState() == maintenance.Stopped:
		p.Follows(stoppedWork)
	default: // it has its own finding, which can also say what users notice
		p.Is(shortageOfPool(pool)...).Is(shortageOf(t.f.pools[pool]...)...)
	}
	isOverloaded := t.shortageOverloads(pool)
	if isOverloaded {
		p.Effects = present(reasons.New(reasons.EffectMayBeSlow))
	}
	// The shortage only counts the drained nodes. If it counts all, their names are known.
	p.Shown = proto.CloneOf(p.Cause)
	drained, counted := t.nodeIDs(isDrained), slice.Find(p.Shown.GetDetails(), (*v1.Reason).GetCode, reasons.NodeDrained)
	if counted.GetArgs()["count"] != reasons.Number(len(drained)) {
		return
	}
	counted.Args["nodes"] = reasons.List(drained)
	if isOverloaded { // somebody may work on those hosts, so a drain should end only if users need that
		p.Fix.Step = t.undrainOneOf(t.f.nodes)
	}
}

// shortageOverloads reports whether a pool is overloaded although all the nodes that it gets are ready.
func (t *sources) shortageOverloads(pool string) bool {
	limit, short := t.limitOf(pool), slice.Find(t.s.GetShortages(), (*v1.Shortage).GetPool, pool).GetReason()
	return limit.GetCode() == reasons.PoolOverloaded && limit.GetArgs()["ready"] == short.GetArgs()["got"]
}

// askForNodes gives a shortage the next step that frees a node which it names. It never ends a drain, since
// somebody may work on that host, but shows which nodes are drained.
func (t *sources) askForNodes(p *problem) {
	var frees *v1.Reason
	switch {
	case explain.Has(p.Cause, reasons.NodeCordoned):
		frees = t.uncordonOneOf(t.f.nodes)
		p.Is(shortageByCordon)
	case explain.Has(p.Cause, reasons.ServiceInBackoff):
		frees = t.retry()
	case explain.Has(p.Cause, reasons.NodeObserves) && t.activateOne() != nil:
		frees = t.activateOne()
	case explain.Has(p.Cause, reasons.NodeDrained):
		p.Fix.Command = run(listNodes)
	}
	p.Fix.Step = frees
}
