package placement

import (
	"cmp"
	"slices"

	"roster/fsm/eligible"
	v1 "roster/proto/roster/v1"
)

// replaceMembers gives every lost member a replacement that serves all services of its
// pool. It only uses nodes without an exclusive slot. The replacement gets the slot later if
// the member does not return. So it must meet the conditions of the pool, and is chosen
// first by spread, then by the number of starts, then by rank. The result begins with kept.
func (l *losses) replaceMembers(kept, failing []standIn) []standIn {
	s := l.newStandIns(kept)
	shared := indexes(len(s.pools))[s.exclusive:]
	for _, k := range append(slices.Concat(s.levels()...), shared...) {
		if len(s.lostMembers[k]) == 0 {
			continue
		}
		lost, replaced := s.sortedByID(s.lostMembers[k]), s.replacements(k)
		if len(replaced) >= len(lost) {
			continue
		}
		spread := s.countSpread(k, replaced)
		idle := s.idle(k, replaced, failing)
		for _, from := range lost[len(replaced):] {
			if len(idle) == 0 {
				break
			}
			i := slices.MinFunc(idle, func(a, b int) int { return s.compareReplacements(k, from, a, b, spread) })
			idle = slices.DeleteFunc(idle, func(other int) bool { return other == i })
			reason := s.replacementReason(k, from, i)
			for _, service := range s.pools[k].services {
				if !s.hasSlotFor(i, service) && !slices.Contains(s.of[i], service) {
					s.add(standIn{node: i, service: service, pool: k, counted: true, reason: reason})
				}
			}
			spread.add(s.nodes[i].Node)
		}
	}
	return s.list
}

// replacements returns the nodes that already replace a whole member of a pool.
func (s *standIns) replacements(k int) []int {
	served := map[int]int{}
	var all []int
	for _, x := range s.list {
		if x.pool == k && x.counted && s.hasNoSlot(x.node) && s.reaches(x.node, k, x.service) {
			if served[x.node]++; served[x.node] == len(s.pools[k].services) {
				all = append(all, x.node)
			}
		}
	}
	return all
}

// idle returns the nodes that may replace a member of a pool.
func (s *standIns) idle(k int, replacements []int, failing []standIn) []int {
	busy := map[int]bool{}
	for _, i := range replacements {
		busy[i] = true
	}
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
	return idle
}

// compareReplacements sorts the better replacement for a lost member first.
func (s *standIns) compareReplacements(k, from, a, b int, c spreadCount) int {
	services := s.pools[k].services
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
func (l *losses) countSpread(k int, replacements []int) spreadCount {
	c := spreadCount{keys: l.pools[k].GetSpread(), levels: l.choices[k].spreadLevels(k), counts: map[string]int{}}
	for _, i := range l.members[k] {
		n := &l.nodes[i]
		if !slices.ContainsFunc(l.pools[k].services, n.hasLost) {
			c.add(n.Node)
		}
	}
	for _, i := range replacements {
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
	var all []int
	for _, level := range c.levels {
		all = append(all, c.counts[spreadValue(n, c.keys, level)])
	}
	return all
}
