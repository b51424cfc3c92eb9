package status

import (
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/fsm/placement"
	"roster/internal/health"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// standIn lists the services that a node runs for a pool without a slot there.
type standIn struct {
	node     *v1.Node
	pool     string
	services []string
	ready    bool
	since    *timestamppb.Timestamp
	began    *v1.Reason // why it started, which may no longer be true
	needed   bool       // by standInNeeded
	wanted   bool       // it is needed, a floor still depends on it, or it will get a slot
}

// standInProblems returns the stand-ins. One that is still needed degrades the cluster.
func (t *sources) standInProblems() []*problem {
	return some(t.standIns(), func(l standIn) *problem {
		p := faultIf(l.needed, t.standIn(l))
		p.Planned, p.Priority = t.f.drainsAreHarmless, late
		if p.Cause.GetCode() == reasons.StandInLeftOver {
			p.Follows(keptOn(l.node.GetId())...)
		}
		if len(t.s.GetShortages())+len(t.losses) > 0 {
			p.Effects, p.Priority = nil, 0 // those say what users notice
		}
		return p.Follows(lossOfNode(l.replaced(p.Cause)...)...)
	})
}

func (t *sources) standIn(l standIn) *v1.Reason {
	args := t.since(l.since, "node", l.node.GetId(), "services", reasons.List(l.services), "pool", l.pool)
	if l.pool != "" && !l.wanted {
		return reasons.With(reasons.New(reasons.StandInLeftOver, args...), t.keptFor(l))
	}
	missing := t.f.missing(l.node, l.pool, l.services)
	r := reasons.New(reasons.StandInServes, append(args, "missing", reasons.List(missing), "starting", reasons.Flag(!l.ready))...)
	if len(missing) > 0 {
		return r
	}
	return reasons.With(r, t.f.whyNeeded(l))
}

// whyNeeded returns why the placement wants a stand-in now. For one that it does not have, that is why it started.
func (f *facts) whyNeeded(l standIn) *v1.Reason {
	for _, placed := range f.placedStandIns {
		if placed.GetNode() == l.node.GetId() && slices.Contains(l.services, placed.GetService()) {
			return placed.GetReason()
		}
	}
	return l.began
}

// replaced returns the nodes in whose place a stand-in serves. r is its sentence.
func (l standIn) replaced(r *v1.Reason) []string {
	if r.GetCode() == reasons.StandInServes && r.GetArgs()["missing"] == "" {
		return append(namedIn(r), namedIn(l.began)...) // they have lost their slots
	}
	return namedIn(r)
}

// keptFor explains why an unneeded stand-in still runs: a node has returned, but has not
// been up long enough to count as stable. It names the node that will be stable last.
func (t *sources) keptFor(l standIn) *v1.Reason {
	var last *v1.Node
	var until time.Time
	for _, n := range t.f.recentlyReturned(l.node, l.pool) {
		if at := health.SettledAt(n, t.f.policy); last == nil || at.After(until) {
			last, until = n, at
		}
	}
	if last == nil {
		return nil
	}
	return reasons.New(reasons.NodeCameBack, t.until(timestamppb.New(until), "node", last.GetId(), "failures", reasons.NumberOrEmpty(last.GetFlaps()))...)
}

// standIns returns the services that running nodes serve without a slot, with one entry
// for each node and pool.
func (t *sources) standIns() (standIns []standIn) {
	for _, n := range t.f.nodes {
		if isDown(n) {
			continue
		}
		first := len(standIns)
		for _, a := range n.GetAssignments() {
			if !a.GetStandIn() || a.GetWanted() != v1.Wanted_WANTED_SERVING {
				continue
			}
			i := first + slices.IndexFunc(standIns[first:], func(l standIn) bool { return l.pool == a.GetPool() })
			if i < first {
				i = len(standIns)
				standIns = append(standIns, standIn{node: n, pool: a.GetPool(), ready: true, since: a.GetChangeTime(), began: a.GetReason()})
			}
			l := &standIns[i]
			l.services = append(l.services, a.GetService())
			l.ready = l.ready && health.Working(n, a.GetService())
			row := t.s.GetServices()[a.GetService()]
			keepsFloor := slices.Contains(row.GetNodes(), n.GetId()) && row.GetReady() <= row.GetFloorInForce()
			l.needed = l.needed || t.f.standInNeeded(n, a)
			l.wanted = l.wanted || l.needed || keepsFloor || t.f.getsSlot(n, a.GetPool())
			if a.GetChangeTime().AsTime().Before(l.since.AsTime()) {
				l.since = a.GetChangeTime()
			}
		}
	}
	return standIns
}

func (f *facts) getsSlot(n *v1.Node, pool string) bool {
	return slices.ContainsFunc(f.slots, func(s *v1.Slot) bool { return s.GetNode() == n.GetId() && s.GetPool() == pool })
}

// gaps are the services that pools have lost, and the nodes that returned recently.
type gaps struct {
	// slots are the nodes that have a slot in the pool, but have lost the service.
	slots map[poolService][]*v1.Node
	// back are the nodes of each pool that have returned, but do not count as stable yet.
	back map[string][]*v1.Node
}

type poolService struct{ pool, service string }

func (f *facts) findGaps() *gaps {
	if f.gaps != nil {
		return f.gaps
	}
	f.gaps = &gaps{slots: map[poolService][]*v1.Node{}, back: map[string][]*v1.Node{}}
	for _, n := range f.nodes {
		lately := f.cameBackLately(n)
		for _, a := range n.GetAssignments() {
			pool := a.GetPool()
			if a.GetStandIn() || pool == "" {
				continue
			}
			if at := (poolService{pool, a.GetService()}); f.mayNeedStandIn(n, a.GetService()) {
				f.gaps.slots[at] = append(f.gaps.slots[at], n)
			}
			if lately && !slices.Contains(f.gaps.back[pool], n) {
				f.gaps.back[pool] = append(f.gaps.back[pool], n)
			}
		}
	}
	return f.gaps
}

// mayNeedStandIn reports whether a service on a node is lost, or has a fault for which a stand-in may start earlier.
func (f *facts) mayNeedStandIn(n *v1.Node, service string) bool {
	return health.Lost(n, service, f.policy, f.now) || health.MayHaveFailed(n, service) || health.IsUnsteady(n, service)
}

func (f *facts) cameBackLately(n *v1.Node) bool {
	return !isDown(n) && !health.StableAfterReturn(n, f.policy, f.now)
}

// standsIn reports whether n runs a stand-in that is still needed.
func (f *facts) standsIn(n *v1.Node) bool {
	return slices.ContainsFunc(n.GetAssignments(), func(a *v1.Assignment) bool { return a.GetStandIn() && f.standInNeeded(n, a) })
}

// standInNeeded reports whether a stand-in is needed now: its pool has too few nodes, its
// service has too few slots for a floor, or another node has lost the service. It is
// false for a stand-in that only stays until a returned node is stable.
func (f *facts) standInNeeded(n *v1.Node, a *v1.Assignment) bool {
	if f.standIns[n.GetId()][a.GetService()] == "" {
		return false
	}
	lost := f.findGaps().slots[poolService{a.GetPool(), a.GetService()}]
	return f.short[a.GetPool()] || f.floorShort[a.GetService()] != nil || slices.ContainsFunc(lost, func(other *v1.Node) bool { return other != n })
}

// kept reports whether a stand-in stays only until a returned node is stable.
func (f *facts) kept(n *v1.Node, a *v1.Assignment) bool {
	return a.GetStandIn() && (f.standIns[n.GetId()][a.GetService()] != "" && !f.standInNeeded(n, a) || len(f.recentlyReturned(n, a.GetPool())) > 0)
}

// missing returns the other nodes that hold slots of a pool, but have lost some of its
// services.
func (f *facts) missing(beside *v1.Node, pool string, services []string) (ids []string) {
	for _, service := range services {
		for _, n := range f.findGaps().slots[poolService{pool, service}] {
			if n != beside {
				ids = append(ids, n.GetId())
			}
		}
	}
	slices.SortFunc(ids, placement.Compare)
	return slices.Compact(ids)
}

// recentlyReturned returns the nodes, among n and those of the pool, that have returned
// but are not stable yet. n keeps its stand-ins for the pool until they are stable.
func (f *facts) recentlyReturned(n *v1.Node, pool string) []*v1.Node {
	back := f.findGaps().back[pool]
	if f.cameBackLately(n) && !slices.Contains(back, n) {
		back = append(slices.Clone(back), n)
	}
	return back
}
