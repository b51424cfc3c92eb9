package fsm

import (
	"fmt"

	"roster/fsm/floor"
	storev1 "roster/proto/roster/store/v1"
)

// maxParts is the maximum number of floors over parts of the nodes. It allows a
// few services with one zone or rack for each node.
const maxParts = 50_000

// maxFloors adds the floors over all nodes. A topology has at most 256 of them.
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
			return fmt.Errorf("revision %d asks for no floor of %.80q over %.80q", d.revision(), f.GetService(), floor.PartName(f.GetWhere()))
		}
	}
	return nil
}

// setPartFloors replaces the floors over parts of the nodes, and counts the ready nodes
// of new parts. It reports whether anything changed.
func (d *draft) setPartFloors(parts []*storev1.FloorInForce) bool {
	before := map[string]*storev1.FloorInForce{}
	for _, f := range d.partsNow() {
		before[floor.KeyOf(f)] = f
	}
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
