package status

import (
	"slices"

	"roster/fsm/placement"
	"roster/fsm/record"
)

// poolsWithSpares returns the pools in which a further node gets a slot, if the services that fail now
// still do so after replace_after.
func poolsWithSpares(view placement.View, now *placement.Target) map[string]bool {
	if !slices.ContainsFunc(view.Nodes, hasSickService) {
		return nil
	}
	// A start and a failed check have their own time, also if replace_after is shorter.
	view.Now = view.Now.Add(view.Topology.GetPolicy().GetReplaceAfter().AsDuration() + record.StartDeadline)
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
func (t *sentenceWriter) willReplace(x serviceFailure) bool {
	pool := record.Assignment(t.in.State.Node(x.node), x.service).GetPool()
	latest := t.in.Now.Add(t.f.policy.GetReplaceAfter().AsDuration())
	return t.f.poolsWithSpares[pool] && t.forbidsReplacement(pool, latest) == nil
}
