package placement

import (
	"slices"
	"strings"

	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// Conflicts returns why the registered nodes cannot fill a topology. Each conflict is a
// set of rules that cannot all be met. Without any one of them, the others can.
//
// It first finds pools that compete for too few nodes. Then it tries to remove each of
// their rules. The rules that remain are all needed for the conflict, because removing a
// rule never makes a topology harder to fill. The size of each pool belongs to at most
// one conflict.
func Conflicts(v View) []*v1.Conflict {
	v.Sizes = nil // a pool with `scale` needs only its smallest size
	c, err := newCluster(v)
	if err != nil {
		return nil // Place returns this error
	}
	pools, explained := indexes(len(c.pools)), map[int]bool{}
	var found []*v1.Conflict
	for competitors := c.competitors(pools); competitors != nil; competitors = c.competitors(pools) {
		conflict, sized := c.rulesOf(competitors, -1, nil).conflict()
		// A node in any state can be a member of a shared pool if it already runs the pool's
		// services. The rules do not model this, so ask Place about the shortage.
		if !c.pools[sized[0]].GetShared() || isShort(v, c.pools[sized[0]].GetName()) {
			found = append(found, conflict)
		}
		for _, k := range sized {
			explained[k] = true
		}
		pools = slices.DeleteFunc(pools, func(k int) bool { return slices.Contains(sized, k) })
	}
	found = append(found, c.shareConflicts(v, explained)...)
	for s := range c.services {
		if !c.mayFallShort(s) {
			continue
		}
		if r := c.rulesOf(indexes(len(c.pools)), s, explained); !r.feasible(r.allRules()) {
			conflict, _ := r.conflict()
			found = append(found, conflict)
		}
	}
	return found
}

// mayFallShort reports whether the minimum sizes of the pools with a service are too
// small to meet its floor.
func (c *cluster) mayFallShort(s int) bool {
	sum := 0
	for _, k := range c.poolsWith[s] {
		if !c.pools[k].GetShared() {
			sum += c.pools[k].least()
		}
	}
	return sum < int(c.services[s].GetFloor())
}

// conflict removes the rules that the conflict does not need. It returns the remaining
// rules, and in sized the pools whose size rule remains.
func (r *ruleSystem) conflict() (c *v1.Conflict, sized []int) {
	c, active := &v1.Conflict{}, r.allRules()
	for rule := range r.list {
		active[rule] = false
		if r.feasible(active) {
			active[rule] = true
			c.Rules = append(c.Rules, r.list[rule])
		}
	}
	slices.Reverse(c.Rules)
	slices.SortStableFunc(c.Rules, func(a, b *v1.Rule) int { return falseFirst(isAboutNodes(a), isAboutNodes(b)) })
	sized = slice.Filter(r.group, func(k int) bool { return r.hasSize(k, active) })
	c.Reason = r.reason(active, sized)
	return c, sized
}

func (r *ruleSystem) allRules() ruleSet { return slices.Repeat(ruleSet{true}, len(r.list)) }

// isAboutNodes reports whether a rule describes nodes, and not the topology.
func isAboutNodes(r *v1.Rule) bool {
	return r.GetPath() == "nodes" || strings.HasPrefix(r.GetPath(), "nodes.")
}
