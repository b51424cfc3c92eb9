package placement

import (
	"maps"
	"slices"

	"roster/fsm/eligible"
	"roster/internal/slice"
)

// ruleSet has a flag for each rule of a ruleSystem.
type ruleSet []bool

func (s ruleSet) has(rule int) bool { return rule != noRule && s[rule] }

// nodeClass is a group of nodes to which the same rules apply.
type nodeClass struct {
	nodes   int
	against [][]int // by index in the group: the rules that exclude these nodes from the pool
}

// fits reports whether no active rule excludes the nodes from a pool.
func (c *nodeClass) fits(at int, active ruleSet) bool {
	return !slices.ContainsFunc(c.against[at], active.has)
}

// classify groups the registered nodes and those that could register into classes.
func (r *ruleSystem) classify() []nodeClass {
	unregistered := append([]string{""}, r.namedButUnregistered()...)
	against := func(i, k int) []int {
		if i < len(r.nodes) {
			return r.againstNode(i, k)
		}
		return r.againstUnregistered(unregistered[i-len(r.nodes)], k)
	}
	p := partitionBy(len(r.nodes)+len(unregistered), func(key []byte, i int) []byte {
		for _, k := range r.group {
			key = appendNumbers(key, against(i, k)...)
			key = appendNumbers(key, noRule)
		}
		return key
	})
	classes := make([]nodeClass, len(p.samples))
	for class, i := range p.samples {
		classes[class].against = slice.Map(r.group, func(k int) []int { return against(i, k) })
	}
	for _, class := range p.of {
		classes[class].nodes++
	}
	classes[p.of[len(r.nodes)]].nodes = unlimited // nodes that no pool names
	return classes
}

// namedButUnregistered returns the ids that the pools name and that no node has.
func (r *ruleSystem) namedButUnregistered() []string {
	named := map[string]bool{}
	for _, k := range r.group {
		maps.Copy(named, r.pools[k].rules.Listed)
		for _, id := range r.pools[k].GetWhere()["id"].GetValues() {
			named[id] = true
		}
	}
	for i := range r.nodes {
		delete(named, r.nodes[i].GetId())
	}
	return slices.Sorted(maps.Keys(named))
}

// againstNode returns the rules that exclude a node from a pool.
func (r *ruleSystem) againstNode(i, k int) (rules []int) {
	for _, key := range r.keysAgainst(i, k) {
		if rule, there := r.byKey[key]; there {
			rules = append(rules, rule)
		}
	}
	if r.stateRefusal(i, k, r.nodes[i].hasSlot[k]) != eligible.Yes {
		rules = append(rules, r.state[i])
	}
	return rules
}

// keysAgainst returns the keys of the conditions that exclude a node from a pool.
func (c *cluster) keysAgainst(i, k int) (keys []ruleKey) {
	for _, reason := range c.rules.Reasons(c.member(i, k)) {
		key := ruleKey{code: reason.Code}
		switch {
		case reason.Service != nil:
			key.of = reason.Service.GetName()
		case key.code == eligible.NotListed, key.code == eligible.Excluded, key.code == eligible.OutsideWhere:
			key.of = c.pools[k].GetName()
		}
		if key.code != eligible.OutsideWhere && key.code != eligible.LacksRequired {
			keys = append(keys, key)
			continue
		}
		for _, label := range reason.Labels {
			keys = append(keys, ruleKey{key.code, key.of, label})
		}
	}
	return keys
}

// againstUnregistered returns the rules that exclude an unregistered node from a pool. id
// is empty for a node that no pool names.
func (r *ruleSystem) againstUnregistered(id string, k int) []int {
	pool, rules := &r.pools[k], []int{r.registered}
	addIf := func(excludes bool, key ruleKey) {
		if rule, there := r.byKey[key]; there && excludes {
			rules = append(rules, rule)
		}
	}
	addIf(!pool.rules.Listed[id], ruleKey{code: eligible.NotListed, of: pool.GetName()})
	addIf(pool.rules.Excluded[id], ruleKey{code: eligible.Excluded, of: pool.GetName()})
	addIf(!slices.Contains(pool.GetWhere()["id"].GetValues(), id), ruleKey{eligible.OutsideWhere, pool.GetName(), "id"})
	for _, s := range pool.rules.Services {
		addIf(pool.rules.Bound(s), ruleKey{code: eligible.DataElsewhere, of: s.GetName()})
		addIf(!slices.Contains(s.GetRequires()["id"].GetValues(), id), ruleKey{eligible.LacksRequired, s.GetName(), "id"})
	}
	return rules
}
