package topology

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"roster/fsm/solver"
	"roster/proto/english"
	v1 "roster/proto/roster/v1"
)

// checkAllPools reports a pool with `all: true` that competes for the same nodes with
// another such pool, or with a pool that has a weight.
func (f *findings) checkAllPools(t *v1.Topology, sets []nodeSet) {
	for i, pool := range t.GetPools() {
		if !pool.GetAll() || pool.GetShared() {
			continue
		}
		for j, other := range t.GetPools() {
			_, weighted := other.GetSize().(*v1.Pool_Weight)
			if i == j || other.GetShared() || sets[i].disjoint(sets[j]) {
				continue
			}
			const fix = "keep one of them, or give both a `where` with values that no node can have together"
			if other.GetAll() && j < i {
				f.Add(ruleOneAll, path{"pools"}.Item(i).To("all"), fmt.Sprintf("pools %s and %s would both take all the nodes that are left", other.GetName(), pool.GetName()), fix)
			}
			if weighted {
				f.Add(ruleAllWeight, path{"pools"}.Item(i).To("all"), fmt.Sprintf("pool %s takes all the nodes that are left, and pool %s a share of the same nodes by weight", pool.GetName(), other.GetName()), fix)
			}
		}
	}
}

// unbounded means that a pool has no upper limit.
const unbounded = 1 << 30

// minNodes returns how many nodes a pool needs to be complete.
func minNodes(pool *v1.Pool) int {
	if size, ok := pool.GetSize().(*v1.Pool_Count); ok {
		return int(size.Count)
	}
	if pool.Min != nil {
		return int(pool.GetMin())
	}
	return int(max(1, pool.GetScale().GetMin()))
}

// checkFeasible reports requirements that no set of nodes could ever meet.
func (f *findings) checkFeasible(t *v1.Topology, sets []nodeSet) {
	before := len(f.Findings)
	for i, pool := range t.GetPools() {
		set, need := sets[i], minNodes(pool)
		if !set.listed || len(set.ids) >= max(need, 1) {
			continue
		}
		at := path{"pools"}.Item(i)
		if len(set.ids) == 0 {
			f.Add(ruleFewIDs, at, fmt.Sprintf("pool %s can never have a node: its nodes, where and exclude leave none", pool.GetName()), "name nodes that match where and are not excluded")
			continue
		}
		at = at.To("nodes")
		f.Add(ruleFewIDs, at, fmt.Sprintf("pool %s wants %d nodes and can have only the %d that are named", pool.GetName(), need, len(set.ids)), "name more nodes, or want fewer")
	}
	if len(f.Findings) > before {
		return
	}
	f.checkNamedNodes(t, sets)
	f.checkFloors(t, sets)
}

// checkFloors reports floors that are higher than the number of nodes that the
// service's pools can ever have. It checks floors over all nodes and over parts
// of them.
func (f *findings) checkFloors(t *v1.Topology, sets []nodeSet) {
	for i, s := range t.GetServices() {
		at := path{"services"}.Item(i)
		if most := maxNodesOf(t, sets, s.GetName(), nil); int(s.GetFloor()) > most {
			f.Add(ruleFloorHolds, at.To("floor"), fmt.Sprintf("a floor of %d for %s can never hold: its pools have %d nodes at most", s.GetFloor(), s.GetName(), most), "lower the floor, or give its pools more nodes")
		}
		for j, floor := range s.GetFloors() {
			if most := maxNodesOf(t, sets, s.GetName(), floor.GetWhere()); int(floor.GetMin()) > most {
				f.Add(rulePartHolds, at.To("floors").Item(j).To("min"), fmt.Sprintf("a floor of %d for %s%s can never hold: its pools have %d nodes at most there", floor.GetMin(), s.GetName(), inPart(floor), most), "lower the min, or give its pools more nodes there")
			}
		}
	}
}

// maxNodesOf returns the maximum number of nodes with the given labels that all
// pools of a service can have. It uses only ids, counts and labels from the
// file.
func maxNodesOf(t *v1.Topology, sets []nodeSet, service string, where map[string]*v1.LabelValues) int {
	part := nodeSet{where: where}
	if ids, ok := where["id"]; ok {
		part.listed, part.ids = true, make(map[string]bool)
		for _, id := range ids.GetValues() {
			part.ids[id] = true
		}
	}
	most, named, unlisted := 0, make(map[string]bool), false
	for j, pool := range t.GetPools() {
		if !slices.Contains(pool.GetServices(), service) || sets[j].disjoint(part) {
			continue
		}
		size := unbounded
		if count, ok := pool.GetSize().(*v1.Pool_Count); ok {
			size = int(count.Count)
		} else if scale := pool.GetScale(); scale != nil {
			size = int(scale.GetMax())
		}
		ids, listed := sets[j].intersect(part)
		if unlisted = unlisted || !listed; listed {
			size = min(size, len(ids))
			for id := range ids {
				named[id] = true
			}
		}
		most = min(most+size, unbounded)
	}
	if !unlisted {
		// A shared pool may have the same nodes as another pool.
		most = min(most, len(named))
	}
	return most
}

// checkNamedNodes reports pools that together need more nodes than they list by id. It
// ignores shared pools.
func (f *findings) checkNamedNodes(t *v1.Topology, sets []nodeSet) {
	named := map[string]bool{}
	for i, pool := range t.GetPools() {
		if sets[i].listed && !pool.GetShared() {
			maps.Copy(named, sets[i].ids)
		}
	}
	ids := slices.Collect(maps.Keys(named))
	m := solver.MatchingOf(len(ids), len(sets), func(id, pool int) bool { return sets[pool].listed && sets[pool].ids[ids[id]] })
	for i, pool := range t.GetPools() {
		if !sets[i].listed || pool.GetShared() {
			continue
		}
		competing := m.Grow(i, minNodes(pool))
		if competing == nil {
			continue
		}
		slices.Sort(competing)
		names := make([]string, 0, len(competing))
		need := 0
		for _, p := range competing {
			names = append(names, t.GetPools()[p].GetName())
			need += minNodes(t.GetPools()[p])
		}
		f.Add(ruleFewForAll, path{"pools"}.Item(i).To("nodes"), fmt.Sprintf("pools %s want %d nodes and can have only the %d that they name together", strings.Join(names, ", "), need, m.Fitting(competing...)), "name more nodes, or want fewer")
		return
	}
}

// checkRequires reports two conflicts: a pool's `where` excludes all nodes that may
// serve one of its services, or two services of a pool require different values
// of a label.
func (f *findings) checkRequires(t *v1.Topology) {
	services := map[string]*v1.Service{}
	for _, s := range t.GetServices() {
		services[s.GetName()] = s
	}
	for i, pool := range t.GetPools() {
		for at, name := range pool.GetServices() {
			labels := services[name].GetRequires()
			for _, key := range slices.Sorted(maps.Keys(labels)) {
				asked := labels[key].GetValues()
				if have := pool.GetWhere()[key].GetValues(); len(have) > 0 && !overlap(have, asked) {
					f.AddKey(ruleRequires, path{"pools"}.Item(i).To("where").To(key),
						fmt.Sprintf("pool %s takes nodes with %s %s, and %s requires %s", pool.GetName(), english.Quote(key), strings.Join(have, ", "), name, strings.Join(asked, ", ")),
						"let them have a value in common, or take one of them away")
				}
				for _, other := range pool.GetServices()[:at] {
					if also := services[other].GetRequires()[key].GetValues(); len(also) > 0 && !overlap(also, asked) {
						f.Add(ruleRequires, path{"pools"}.Item(i).To("services"),
							fmt.Sprintf("no node can serve all of pool %s: %s requires %s %s, and %s %s", pool.GetName(), other, english.Quote(key), strings.Join(also, ", "), name, strings.Join(asked, ", ")),
							"put them into pools of their own, or let them have a value in common")
					}
				}
			}
		}
	}
}
