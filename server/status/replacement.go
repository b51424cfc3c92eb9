package status

import (
	"slices"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/fsm/placement"
	"roster/internal/health"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// poolsWithSpares returns the pools in which a further node gets a slot, if the services that fail now
// still do so after replace_after.
func poolsWithSpares(view placement.View, now *placement.Target) map[string]bool {
	if !slices.ContainsFunc(view.Nodes, hasSickService) {
		return nil
	}
	// A start and a failed check have their own time, also if replace_after is shorter.
	view.Now = view.Now.Add(view.Topology.GetPolicy().GetReplaceAfter().AsDuration() + node.LongestLimit(view.Nodes))
	later, err := placement.Place(view)
	if err != nil {
		return nil
	}
	type slot struct{ pool, node string }
	filled, pools := map[slot]bool{}, map[string]bool{}
	for _, s := range now.Slots {
		filled[slot{s.GetPool(), s.GetNode()}] = true
	}
	for _, s := range later.Slots {
		if !filled[slot{s.GetPool(), s.GetNode()}] {
			pools[s.GetPool()] = true
		}
	}
	return pools
}

// willReplace reports whether Roster gives the slot of a failing service to another node by itself.
func (t *sources) willReplace(x serviceFailure) bool {
	pool := node.Assignment(t.in.State.Node(x.node), x.service).GetPool()
	latest := t.in.Now.Add(t.f.policy.GetReplaceAfter().AsDuration())
	return t.f.poolsWithSpares[pool] && t.forbidsReplacement(pool, latest) == nil
}

// standInDue says when a service whose check fails gets a stand-in, or returns nil. A broken floor, safe
// mode and a canary have their own sentences.
func (t *sources) standInDue(x serviceFailure) *v1.Reason {
	n, row := t.in.State.Node(x.node), t.s.GetServices()[x.service]
	if row.GetReady() < row.GetFloorInForce() || t.s.GetSafeMode() != nil || t.s.GetRollout().GetCanary() != nil {
		return nil
	}
	at := health.LostAt(n, x.service, t.f.policy, t.in.Now)
	if !x.failsCheck() || !at.After(t.in.Now) || t.forbidsReplacement(node.Assignment(n, x.service).GetPool(), at) != nil {
		return nil
	}
	for _, spare := range t.s.GetSpares() {
		other := t.in.State.Node(spare.GetNode())
		_, inBackoff := health.BackoffUntil(other, x.service, at)
		canRun := slice.Find(spare.GetServices(), (*v1.ServiceHealth).GetService, x.service) != nil
		if canRun && !inBackoff && health.GroupOf(n, x.service).MayBeIn(health.GroupOf(other, x.service)) {
			return reasons.New(reasons.StandInDue, t.until(timestamppb.New(at), "node", x.node)...)
		}
	}
	return nil
}
