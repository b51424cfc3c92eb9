package rollout

import (
	"slices"

	"roster/fsm/floor"
	"roster/internal/health"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// facts is a view, arranged for quick access. It does not change while a wave is
// built.
type facts struct {
	View
	policy *v1.Policy
	hosts  []*host            // sorted by id; node-2 comes before node-10
	tasks  []*task            // of all hosts, in the same order
	wanted map[string][]*task // by service: the tasks that the target wants
	lost   map[poolService]loss
	// peers counts them at its first call.
	peers func() health.Peers
	// The result of orderedPools.
	ordered map[string]bool
	// The result of servicesOnTrial.
	onTrial map[string]bool
	// Floors over parts of the nodes that the target asks for.
	parts []*storev1.FloorInForce
	// Floors in force with these parts, and their ready nodes, by floor.Key.
	floors map[string]*storev1.FloorInForce
	ready  map[string]uint32
}

func newFacts(v View) *facts {
	f := &facts{View: v, policy: v.Topology.GetPolicy(), wanted: map[string][]*task{}, ready: map[string]uint32{}}
	f.peers = health.CountOnce(v.Nodes)
	standIns, slots := v.Target.StandInServices(), v.Target.Wanted(v.Topology)
	f.hosts, f.tasks = newHosts(v, slots, standIns)
	f.parts = floor.PartFloors(v.Topology, slots, v.Nodes)
	parts := floor.ByKey(f.parts)
	index := floor.PartsAmong(parts)
	// Most tasks count only for the floor over all nodes, and share that list.
	overAll := once(func(service string) []string { return []string{service} })
	for _, t := range f.tasks {
		t.floors = append(slices.Clip(overAll(t.service)), index.Of(t.host.Node, t.service)...)
		if t.wantedHere() {
			f.wanted[t.service] = append(f.wanted[t.service], t)
		}
		if t.phase == ready {
			for _, key := range t.floors {
				f.ready[key]++
			}
		}
	}
	floor.FindShared(v.Nodes).CountOnce(f.ready, index)
	f.floors, f.lost = floor.WithParts(v.Floors, parts, f.ready), f.losses()
	f.onTrial, f.ordered = f.servicesOnTrial(), f.orderedPools()
	for _, t := range f.tasks {
		t.belowFloor = slices.ContainsFunc(t.floors, func(key string) bool { return f.ready[key] < f.floors[key].GetFloor() }) ||
			f.storeLacksNode(t)
		t.next = f.nextAction(t)
	}
	f.holdUnsafeDrains()
	return f
}

// storeLacksNode reports whether too few nodes are ready for the users whose mailboxes a task reaches: none,
// or fewer than are sick. The floors of the topology do not show that.
func (f *facts) storeLacksNode(t *task) bool {
	hasFloor := f.floors[t.service].GetFloor() > 0
	return hasFloor && t.phase != ready && t.standIn && !f.peers().HalfReady(t.host.Node, t.service)
}
