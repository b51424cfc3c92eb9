package placement

import (
	"cmp"
	"slices"

	"roster/fsm/eligible"
	"roster/internal/health"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// replaceMembers gives every member that has lost services a replacement, which serves only
// these services. It only uses nodes without an exclusive slot. The replacement gets the slot
// later if the member does not recover. So it must meet the conditions of the pool, and is
// chosen first by grade, then by spread, then by the number of starts, then by rank. The result begins with
// kept.
func (l *losses) replaceMembers(kept, failing []standIn) []standIn {
	s := l.newStandIns(kept)
	shared := indexes(len(s.pools))[s.exclusive:]
	for _, k := range append(slices.Concat(s.levels()...), shared...) {
		if len(s.lostMembers[k]) == 0 {
			continue
		}
		// Members that have lost more services choose first, since fewer stand-ins suit them.
		bySize := make([][]int, len(s.pools[k].services)+1)
		for _, from := range s.sortedByID(s.lostMembers[k]) {
			size := len(s.lostServices(from, k))
			bySize[size] = append(bySize[size], from)
		}
		taken := replacements{}
		for _, lost := range slices.Backward(bySize[1:]) {
			s.startReplacements(k, s.withoutReplacement(k, lost, taken), taken, failing)
		}
	}
	return s.list
}

// replacements has, by node, the services with which it replaces members of one pool. A node
// can replace several members if they have lost different services.
type replacements map[int][]int

// hasAny reports whether node i already replaces a member with one of the services.
func (r replacements) hasAny(i int, services []int) bool {
	return slices.ContainsFunc(r[i], func(service int) bool { return slices.Contains(services, service) })
}

// lostServices returns the services of pool k for which member i needs a replacement.
func (l *losses) lostServices(i, k int) []int {
	n := &l.nodes[i]
	return slice.Filter(l.pools[k].services, func(s int) bool { return n.hasLost(s) && l.needsRepair(n, s) && !l.cannotStart[s] })
}

// withoutReplacement returns the lost members whose services no node serves yet as a
// stand-in. It adds the stand-ins of the other members to taken.
func (s *standIns) withoutReplacement(k int, lost []int, taken replacements) (left []int) {
	if len(lost) == 0 {
		return nil
	}
	var nodes []int
	served := map[int][]int{}
	for _, x := range s.list {
		if x.pool == k && x.counted && s.hasNoSlot(x.node) && s.reaches(x.node, k, x.service) {
			if served[x.node] == nil {
				nodes = append(nodes, x.node)
			}
			served[x.node] = append(served[x.node], x.service)
		}
	}
	slices.SortStableFunc(nodes, func(a, b int) int { return cmp.Compare(len(served[a]), len(served[b])) })
	for _, from := range lost {
		services := s.lostServices(from, k)
		at := slices.IndexFunc(nodes, func(i int) bool {
			return !taken.hasAny(i, services) && !slices.ContainsFunc(services, func(service int) bool { return !slices.Contains(served[i], service) })
		})
		if at < 0 {
			left = append(left, from)
			continue
		}
		i := nodes[at]
		if taken[i] = append(taken[i], services...); len(taken[i]) == len(served[i]) {
			nodes = slices.Delete(nodes, at, at+1)
		}
	}
	return left
}

// startReplacements adds stand-ins for lost members while there are idle nodes, and adds them
// to taken.
func (s *standIns) startReplacements(k int, lost []int, taken replacements, failing []standIn) {
	if len(lost) == 0 {
		return
	}
	idle := s.idle(k, failing)
	if len(idle) == 0 {
		return
	}
	spread := s.countSpread(k, taken)
	for _, from := range lost {
		services := s.lostServices(from, k)
		free := slice.Filter(idle, func(i int) bool { return !taken.hasAny(i, services) })
		if len(free) == 0 {
			continue
		}
		i := slices.MinFunc(free, func(a, b int) int { return s.compareReplacements(services, from, a, b, spread) })
		reason := s.replacementReason(services, from, i)
		for _, service := range services {
			if !s.hasSlotFor(i, service) && !slices.Contains(s.of[i], service) {
				s.add(standIn{node: i, service: service, pool: k, counted: true, reason: reason})
			}
		}
		if taken[i] == nil {
			spread.add(s.nodes[i].Node)
		}
		taken[i] = append(taken[i], services...)
	}
}

// idle returns the nodes that may replace a member of a pool.
func (s *standIns) idle(k int, failing []standIn) []int {
	busy := map[int]bool{}
	for _, x := range slices.Concat(s.list, failing) {
		busy[x.node] = busy[x.node] || x.pool != k && x.pool < s.exclusive && k < s.exclusive
	}
	var idle []int
	for i, r := range s.openings[k].refusals {
		if !s.hasNoSlot(i) || s.hasSlot(i, k) || busy[i] || !isAvailable(r) {
			continue
		}
		ask := eligible.Ask{Node: s.nodes[i].host, Pool: s.pools[k].rules, MayNotStandIn: s.mayNotStandIn(i)}
		if s.rules.Start(ask) == eligible.Yes {
			idle = append(idle, i)
		}
	}
	// An impaired node is left to the floors, which also consider the nodes of other pools.
	isImpaired := func(i int) bool { return s.nodes[i].worst(s.pools[k].services) >= uint8(health.Impaired-health.Good) }
	isBetter := func(i int) bool {
		return !isImpaired(i) && s.rules.Start(s.standsInFor(i, s.pools[k].services[0])) == eligible.Yes
	}
	if slices.ContainsFunc(idle, isImpaired) && slices.ContainsFunc(indexes(len(s.nodes)), isBetter) {
		return slices.DeleteFunc(idle, isImpaired)
	}
	return idle
}

// compareReplacements sorts the better replacement for a lost member first.
func (s *standIns) compareReplacements(services []int, from, a, b int, c spreadCount) int {
	if order := cmp.Compare(s.nodes[a].worst(services), s.nodes[b].worst(services)); order != 0 {
		return order
	}
	if order := slices.Compare(c.neighbours(s.nodes[a].Node), c.neighbours(s.nodes[b].Node)); order != 0 {
		return order
	}
	if order := cmp.Compare(s.nodes[a].unassigned(services), s.nodes[b].unassigned(services)); order != 0 {
		return order
	}
	x, y := s.rank(from, a, services), s.rank(from, b, services)
	return x.compare(&y)
}

// spreadCount counts the nodes that serve a pool, for each value of its spread keys.
type spreadCount struct {
	keys   []string
	levels []int          // see spreadLevels
	counts map[string]int // by spreadValue, which differs between levels
}

// countSpread counts a pool's healthy members and the replacements of its lost members.
func (l *losses) countSpread(k int, taken replacements) spreadCount {
	c := spreadCount{keys: l.pools[k].GetSpread(), levels: l.choices[k].spreadLevels(k), counts: map[string]int{}}
	for _, i := range l.members[k] {
		n := &l.nodes[i]
		if !slices.ContainsFunc(l.pools[k].services, n.hasLost) {
			c.add(n.Node)
		}
	}
	for i := range taken {
		c.add(l.nodes[i].Node)
	}
	return c
}

func (c spreadCount) add(n *v1.Node) {
	for _, level := range c.levels {
		c.counts[spreadValue(n, c.keys, level)]++
	}
}

// neighbours returns how many nodes of the pool are in the same place as n, for each
// spread key. Fewer neighbours give a better spread.
func (c spreadCount) neighbours(n *v1.Node) []int {
	return slice.Map(c.levels, func(level int) int { return c.counts[spreadValue(n, c.keys, level)] })
}
