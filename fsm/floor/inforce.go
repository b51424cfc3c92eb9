package floor

import (
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// Advance returns the floors in force after a change of the topology, of the floors over
// parts, or of the ready counts. top is nil if there is no topology.
//
// A higher floor comes into force when enough nodes are ready for the first time. Until
// then, the lower of the old and the new floor applies. A floor that the topology no
// longer defines is removed. Advance does not change its arguments, and returns floors
// itself if nothing changed. All map keys come from [Key].
//
// A part without an entry in ready has no ready nodes. So a caller that adds parts must
// call Count with the result, and then Advance again.
func Advance(floors map[string]*storev1.FloorInForce, top *v1.Topology, parts []*storev1.FloorInForce, ready map[string]uint32) map[string]*storev1.FloorInForce {
	targets := floorTargets(top)
	changed := false
	next := make(map[string]*storev1.FloorInForce, len(targets)+len(parts))
	advance := func(key string, target *storev1.FloorInForce) {
		next[key] = advanced(floors[key], target, ready[key])
		changed = changed || next[key] != floors[key]
	}
	for service, target := range targets {
		advance(service, &storev1.FloorInForce{Service: service, Target: target})
	}
	for _, p := range parts {
		if _, named := targets[p.GetService()]; named {
			advance(KeyOf(p), p)
		}
	}
	if !changed && len(next) == len(floors) {
		return floors
	}
	return next
}

// WithParts returns floors with all floors over parts replaced by parts. Floors over all
// nodes do not change. The state machine does the same before it checks a wave. All map
// keys come from [Key].
func WithParts(floors, parts map[string]*storev1.FloorInForce, ready map[string]uint32) map[string]*storev1.FloorInForce {
	next := make(map[string]*storev1.FloorInForce, len(floors)+len(parts))
	for key, f := range floors {
		if len(f.GetWhere()) == 0 {
			next[key] = f
		}
	}
	for key, p := range parts {
		next[key] = advanced(floors[key], p, ready[key])
	}
	return next
}

// advanced returns a floor in force after its target or the number of ready nodes
// changed. before is nil for a new floor.
func advanced(before, target *storev1.FloorInForce, ready uint32) *storev1.FloorInForce {
	floor := min(before.GetFloor(), target.GetTarget())
	if ready >= target.GetTarget() {
		floor = target.GetTarget()
	}
	if before != nil && before.GetFloor() == floor && before.GetTarget() == target.GetTarget() {
		return before
	}
	return &storev1.FloorInForce{Service: target.GetService(), Floor: floor, Target: target.GetTarget(), Where: target.GetWhere()}
}

// floorTargets returns the floor over all nodes that a topology defines for each service
// in a pool.
func floorTargets(top *v1.Topology) map[string]uint32 {
	targets := map[string]uint32{}
	for _, p := range top.GetPools() {
		for _, service := range p.GetServices() {
			targets[service] = 1
		}
	}
	for _, s := range top.GetServices() {
		if _, named := targets[s.GetName()]; named && s.Floor != nil {
			targets[s.GetName()] = s.GetFloor()
		}
	}
	return targets
}
