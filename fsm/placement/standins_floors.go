package placement

import (
	"slices"

	v1 "roster/proto/roster/v1"
)

// coverFloors adds stand-ins where a service is below a floor in force. For a floor over a
// part of the nodes, they must be in that part. They need not match a pool's whole `where`,
// see Properties in package eligible. If there are too few nodes, coverFloors returns a
// shortage.
func (l *losses) coverFloors(before, failing []standIn) (all []standIn, shortages []*v1.Shortage) {
	s := l.newStandIns(before)
	for service := range s.services {
		d := s.floorsWithStandIns(service)
		s.coverFloorsOf(service, d)
		s.coverSickMembers(service, d)
		s.keepFailing(service, d, failing)
		for at := range d.all {
			if x := &d.all[at]; d.isShort(at) && !x.ofPeers {
				shortages = append(shortages, x.shortage(s.services[service].GetName(), s.floorShortReason(service, x)))
			}
		}
	}
	return s.list, shortages
}

// coverFloorsOf adds stand-ins for a service until its floors are met, or no node is left.
// It begins with the smallest parts. If parts are nested or do not overlap, this needs the
// fewest stand-ins. If they overlap partly, removeUnneeded drops the extra ones.
func (s *standIns) coverFloorsOf(service int, d *serviceFloors) {
	short := d.short()
	if len(short) == 0 {
		return
	}
	candidates, lost := s.candidates(service, d), s.lostIn(service)
	before := len(s.list)
	for turn, at := range short {
		x := &d.all[at]
		rows := s.rows(candidates[at], short[turn+1:])
		var skipped []int
		for x.have < x.least {
			from, ok := s.nextLoss(service, x, lost[at], skipped)
			if !ok {
				break
			}
			best := s.best(d, rows, from)
			if best == nil {
				skipped = append(skipped, from.pool)
				continue
			}
			best.taken = true
			reason := s.forFloorReason(service, x, from.node, best)
			s.add(standIn{node: best.node, service: service, pool: s.poolFor(service, best.node, from), counted: true, reason: reason})
			d.countStandIn(s.nodes[best.node].Node, 1)
		}
	}
	if len(short) > 1 {
		s.removeUnneeded(d, before)
	}
}

// nextLoss returns the loss that the next stand-in for a floor replaces. If a service has
// several stores, each pool that lost a node needs a stand-in that reaches its store.
// skipped has the pools for which there is no such node. nextLoss returns false if no
// further stand-in would help.
func (s *standIns) nextLoss(service int, x *floorCount, lost []lostMember, skipped []int) (lostMember, bool) {
	switch {
	case len(lost) == 0:
		return lostMember{noNode, noPool}, len(skipped) == 0
	case !s.services[service].HasStores():
		return lost[min(x.standIns, len(lost)-1)], len(skipped) == 0
	}
	covered := map[int]int{} // by pool
	for _, there := range s.list {
		if there.service == service && there.counted && s.reaches(there.node, there.pool, service) {
			covered[there.pool]++
		}
	}
	for _, from := range lost {
		if covered[from.pool]--; covered[from.pool] < 0 && !slices.Contains(skipped, from.pool) {
			return from, true
		}
	}
	return lostMember{noNode, noPool}, len(skipped) == 0
}

// removeUnneeded removes each stand-in in s.list[since:] that no floor needs.
func (s *standIns) removeUnneeded(d *serviceFloors, since int) {
	for at := len(s.list) - 1; at >= since; at-- {
		n := s.nodes[s.list[at].node].Node
		if !slices.ContainsFunc(d.of(n), func(one int) bool { return d.all[one].have <= d.all[one].least }) {
			s.remove(at)
			d.countStandIn(n, -1)
		}
	}
}

// poolFor returns the pool to which a new stand-in belongs. It takes the first pool with
// an open slot or a lost member, in this order: the pool for which the node already
// stands in, the pool that lost the service, any other pool. This avoids giving the
// stand-in to a pool that does not need it.
func (s *standIns) poolFor(service, i int, from lostMember) int {
	var first []int
	reached := s.reachedPools(i, service)
	if f := s.nodes[i].services[service]; f.asMember == absent && slices.Contains(reached, int(f.pool)) {
		first = append(first, int(f.pool))
	}
	if from.node != noNode {
		first = append(first, from.pool)
	}
	return s.firstInNeed(append(first, reached...))
}
