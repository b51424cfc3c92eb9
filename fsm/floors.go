package fsm

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"roster/fsm/floor"
	"roster/fsm/schema"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// maxParts is the maximum number of floors over parts of the nodes, such as one zone. It is
// enough for a few services, even if each node has its own zone or rack.
const maxParts = 50_000

// maxFloors is the maximum number of all floors: maxParts, plus one cluster-wide floor for
// each of at most 256 services.
const maxFloors = maxParts + 256

// checkParts checks that the topology in force has each of the given floors
// over parts of the nodes.
func (d *draft) checkParts(parts []*storev1.FloorInForce) error {
	if len(parts) > maxParts {
		return fmt.Errorf("%d floors over parts of the nodes; at most %d", len(parts), maxParts)
	}
	all := floor.DemandsOf(d.effective)
	for _, f := range parts {
		if all.Of(f.GetService(), f.GetWhere()) == 0 {
			return fmt.Errorf("revision %d has no floor for service %.80q in part %.80q", d.revision(), f.GetService(), floor.PartName(f.GetWhere()))
		}
	}
	return nil
}

// setPartFloors replaces the floors over parts of the nodes, and counts the ready nodes
// of new parts. It reports whether anything changed.
func (d *draft) setPartFloors(parts []*storev1.FloorInForce) bool {
	before := floor.ByKey(d.partsNow())
	same := len(parts) == len(before)
	for _, f := range parts {
		old := before[floor.KeyOf(f)]
		same = same && old != nil && old.GetTarget() == f.GetTarget()
	}
	if same {
		return false
	}
	d.ownReady()
	fresh := map[string]*storev1.FloorInForce{}
	for _, f := range parts {
		if key := floor.KeyOf(f); before[key] == nil {
			fresh[key] = f
		} else {
			d.touch(key)
			delete(before, key)
		}
	}
	for key := range before {
		d.touch(key)
		delete(d.ready, key)
	}
	if len(fresh) > 0 {
		counts := floor.Count(d.nodes.list(), fresh)
		for key := range fresh {
			if n := counts[key]; n > 0 {
				d.ready[key] = n
			}
			d.touched[key] = d.ready[key]
		}
	}
	d.newPartFloors, d.hasNewPartFloors = parts, true
	return true
}

func (d *draft) partsNow() []*storev1.FloorInForce {
	if d.hasNewPartFloors {
		return d.newPartFloors
	}
	return floor.PartsOf(d.floors)
}

// settleFloors updates the floors in force after a command. It emits events for
// floors that were reached, broken or restored.
func (d *draft) settleFloors() {
	if len(d.touched) == 0 {
		return
	}
	before := d.floors
	d.floors = d.advanceFloors()
	if d.hasNewPartFloors {
		d.parts = floor.PartsAmong(d.floors)
	}
	for _, key := range slices.Sorted(maps.Keys(d.touched)) {
		f, is := d.floors[key]
		if !is && len(before[key].GetWhere()) > 0 {
			continue // the topology no longer has a floor for this part
		}
		service := cmp.Or(f.GetService(), key)
		old, now := before[key].GetFloor(), f.GetFloor()
		target, ready := f.GetTarget(), d.ready[key]
		emit := func(kind string, args ...string) {
			args = append(args, "ready", reasons.Number(ready), "floor", reasons.Number(now), "part", floor.PartName(f.GetWhere()))
			d.emit(&v1.Event{Kind: kind, Service: service, Revision: d.revision(), Message: reasons.OfEvent(kind, args...)})
		}
		switch wasBroken, isBroken := d.touched[key] < old, ready < now; {
		case isBroken && !wasBroken:
			emit(EventFloorBroken)
		case wasBroken && !isBroken:
			emit(EventFloorRestored, "unchecked", reasons.List(d.neverPassed(service)))
		}
		if now == target && old < now {
			emit(EventFloorReached)
		}
	}
	d.newPartFloors, d.hasNewPartFloors, d.topologyChanged = nil, false, false
	clear(d.touched)
}

// neverPassed returns the nodes that count as ready for a service, although its check has only ever failed.
func (d *draft) neverPassed(service string) []string {
	if !d.since(schema.Third) {
		return nil
	}
	return slice.Map(slice.Filter(d.nodes.list(), func(n *v1.Node) bool { return node.CountsUnproven(n, service) }), (*v1.Node).GetId)
}

// advanceFloors returns the floors in force after the command. If the required
// floors are the same as before, it checks only the floors that the command
// affected. A full check for each report would be too slow.
func (d *draft) advanceFloors() map[string]*storev1.FloorInForce {
	if d.hasNewPartFloors || d.topologyChanged {
		return floor.Advance(d.floors, d.effective, d.partsNow(), d.ready)
	}
	floors, own := d.floors, false
	for key := range d.touched {
		f := floors[key]
		if f.GetFloor() >= f.GetTarget() || d.ready[key] < f.GetTarget() {
			continue
		}
		if !own {
			floors, own = maps.Clone(floors), true
		}
		floors[key] = &storev1.FloorInForce{Service: f.GetService(), Floor: f.GetTarget(), Target: f.GetTarget(), Where: f.GetWhere()}
	}
	return floors
}

// breakingFloors returns the moves that a floor does not allow.
func (d *draft) breakingFloors(moves []*v1.Move) []floor.Refusal {
	return floor.RefuseUnder(d.rules(), d.ready, d.nodes.list(), d.nodes.get, d.floors, moves)
}
