package placement

import (
	"slices"

	"roster/fsm/eligible"
	"roster/internal/slice"
)

// candidate is a node that may stand in with a service.
type candidate struct {
	node  int
	in    []int // the floors for which it counts
	rank  rank
	pools []int // pools with the service whose mailboxes it reaches
	taken bool
}

// candidates returns the nodes that may stand in with a service, for each floor that is
// not met. Each list is sorted by rank, ignoring the location of the lost node.
func (s *standIns) candidates(service int, d *serviceFloors) [][]*candidate {
	var all []*candidate
	isEarly := s.hasLostEarly(service)
	for i := range s.nodes {
		if s.standInRefusal(i, service) != eligible.Yes {
			continue
		}
		r := s.rank(noNode, i, []int{service})
		if isEarly && r.startRestart && r.hasSlot {
			continue // a restart ends the sessions of its own pool, so it waits for down_after
		}
		all = append(all, &candidate{node: i, in: d.of(s.nodes[i].Node), rank: r, pools: s.reachedPools(i, service)})
	}
	slices.SortFunc(all, func(a, b *candidate) int { return a.rank.compare(&b.rank) })
	byFloor := make([][]*candidate, len(d.all))
	for _, one := range all {
		if !d.addsServer(s.nodes[one.node].Node) {
			continue
		}
		for _, at := range one.in {
			if d.isShort(at) {
				byFloor[at] = append(byFloor[at], one)
			}
		}
	}
	return byFloor
}

// lostIn returns the nodes that have lost a service, for each floor.
func (s *standIns) lostIn(service int) [][]lostMember {
	d := &s.floors[service]
	lost := slices.Clone(s.lostFrom[service])
	slices.SortFunc(lost, func(a, b lostMember) int { return Compare(s.nodes[a.node].GetId(), s.nodes[b.node].GetId()) })
	byFloor := make([][]lostMember, len(d.all))
	for _, from := range lost {
		for _, at := range d.of(s.nodes[from.node].Node) {
			byFloor[at] = append(byFloor[at], from)
		}
	}
	return byFloor
}

// row is a group of candidates whose order is the same for every lost node. They are in
// the same zone, count for the same floors and reach the same mailboxes. So only the
// first candidate of each row must be compared when a stand-in is chosen.
type row struct {
	pending    []int // floors that are handled later and for which they count
	pools      []int // see candidate
	candidates []*candidate
}

// rowKey has the properties that all candidates of a row share.
type rowKey struct {
	mustWait, hasSlot bool
	worse             uint8
	inBackoff         bool
	delay             int
	sick, joins       bool
	presence          presence
	zone, region      string
	pending, pools    string
}

// rows groups the candidates of one floor. next has the floors that are handled later; a
// candidate that also counts for them is preferred. Earlier floors do not matter: they are
// met, or have no candidates left. Neither does the floor over all nodes, since every
// candidate counts for it.
func (s *standIns) rows(candidates []*candidate, next []int) []*row {
	isNext := map[int]bool{}
	for _, at := range next {
		isNext[at] = true
	}
	found := map[rowKey]*row{}
	var rows []*row
	for _, one := range candidates {
		if one.taken {
			continue
		}
		n := s.nodes[one.node].Node
		pending := slice.Filter(one.in[1:], func(at int) bool { return isNext[at] })
		key := rowKey{
			one.rank.mustWait, one.rank.hasSlot, one.rank.worse, one.rank.inBackoff, one.rank.delay, one.rank.sick, one.rank.joins,
			one.rank.presence, n.GetZone(), n.GetRegion(),
			string(appendNumbers(nil, pending...)), string(appendNumbers(nil, one.pools...)),
		}
		r := found[key]
		if r == nil {
			r = &row{pending: pending, pools: one.pools}
			found[key], rows = r, append(rows, r)
		}
		r.candidates = append(r.candidates, one)
	}
	return rows
}

// best returns the best candidate that reaches the mailboxes of a lost node, or nil.
func (s *standIns) best(d *serviceFloors, rows []*row, from lostMember) *candidate {
	var best *candidate
	for _, r := range rows {
		if from.node != noNode && !slices.Contains(r.pools, from.pool) {
			continue
		}
		for len(r.candidates) > 0 && r.candidates[0].taken {
			r.candidates = r.candidates[1:]
		}
		if len(r.candidates) == 0 {
			continue
		}
		one := r.candidates[0]
		s.locate(&one.rank, from.node, one.node)
		one.rank.covers = 0
		for _, at := range r.pending {
			if d.isShort(at) {
				one.rank.covers++
			}
		}
		if best == nil || one.rank.compare(&best.rank) < 0 {
			best = one
		}
	}
	return best
}
