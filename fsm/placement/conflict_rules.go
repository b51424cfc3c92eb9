package placement

import (
	"maps"
	"slices"

	"roster/fsm/eligible"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// fewFacts limits how many unavailable nodes a conflict lists one by one. If there are
// more, nodes in the same state form one rule.
const fewFacts = 8

// plenty stands for an unlimited number of nodes.
const plenty = 1 << 30

// ruleSystem has the rules that apply to some pools, and the nodes, grouped into classes to
// which the same rules apply. Rules are tried for removal in the order of their numbers.
// So the most helpful rules come last.
//
// The classes also include nodes that are not registered. Among the rules that exclude
// them is the rule registered. So a conflict can say that more nodes are needed.
type ruleSystem struct {
	*cluster
	pools     []int        // the pools to which the rules apply
	service   int          // the service whose floor is a rule, or -1
	explained map[int]bool // pools that belong to another conflict, and may stay empty
	rules     []*v1.Rule
	classes   []supply

	byKey      map[ruleKey]int // rules of the topology, and conditions of package eligible
	state      []int           // by node: the rule for its state; noRule if its state excludes it from no pool
	floor      int
	size       map[int]int // by pool
	registered int
}

// ruleKey says what a rule refuses: a condition of package eligible, the pool or service
// that has it, and the label that it asks for. of is empty if the condition is about the
// whole node.
type ruleKey struct {
	code      eligible.Code
	of, label string
}

const noRule = -1

// rulesOf returns the rules that apply to some pools. If service is not -1, the floor of
// that service is a rule too. Pools in explained may stay empty.
func (c *cluster) rulesOf(pools []int, service int, explained map[int]bool) *ruleSystem {
	r := &ruleSystem{
		cluster: c, pools: pools, service: service, floor: noRule, explained: explained,
		byKey: map[ruleKey]int{}, size: map[int]int{},
	}
	r.states()
	if service >= 0 {
		name, least := c.services[service].GetName(), c.services[service].GetFloor()
		r.floor = r.add("services."+name+".floor", reasons.New(reasons.RuleFloor, "service", name, "floor", reasons.Number(least)))
	}
	var services []int
	for _, k := range pools {
		services = append(services, c.pools[k].services...)
	}
	slices.Sort(services)
	services = slices.Compact(services)
	out := r.ruledOut()
	for _, s := range services {
		name := c.services[s].GetName()
		if slices.ContainsFunc(pools, func(k int) bool { return c.isBound(k, s) }) {
			r.byKey[ruleKey{code: eligible.DataElsewhere, of: name}] = r.add("nodes", c.whereData([]int{s})[0])
		}
		r.addOthers(out, name)
	}
	r.addOthers(out, "")
	for _, k := range pools {
		if pool := r.pool(k); len(pool.rules.Excluded) > 0 {
			r.byKey[ruleKey{code: eligible.Excluded, of: pool.GetName()}] = r.add("pools."+pool.GetName()+".exclude",
				reasons.New(reasons.NodeExcluded, "pool", pool.GetName(), "nodes", reasons.List(pool.GetExclude())))
		}
	}
	for _, s := range services {
		name, labels := c.services[s].GetName(), c.services[s].GetRequires()
		if text := r.unableRule(s); text != nil {
			r.byKey[ruleKey{code: eligible.CannotRun, of: name}] = r.add("nodes", text)
		}
		for _, key := range slices.Sorted(maps.Keys(labels)) {
			r.byKey[ruleKey{eligible.LacksRequired, name, key}] = r.add("services."+name+".requires."+key,
				reasons.New(reasons.RuleServiceRequires, "service", name, "label", key, "values", reasons.List(labels[key].GetValues())))
		}
	}
	for _, k := range pools {
		pool, name := r.pool(k), r.pool(k).GetName()
		for _, key := range slices.Sorted(maps.Keys(pool.GetWhere())) {
			r.byKey[ruleKey{eligible.OutsideWhere, name, key}] = r.add("pools."+name+".where."+key,
				reasons.New(reasons.RulePoolWhere, "pool", name, "label", key, "values", reasons.List(pool.GetWhere()[key].GetValues())))
		}
		if pool.rules.Listed != nil {
			r.byKey[ruleKey{code: eligible.NotListed, of: name}] = r.add("pools."+name+".nodes",
				reasons.New(reasons.RulePoolNodes, "pool", name, "nodes", reasons.List(pool.GetNodes())))
		}
	}
	for _, k := range slices.Backward(pools) {
		if rule := r.sizeRule(k); rule != nil {
			r.size[k] = r.add(rule.GetPath(), rule.GetText())
		}
	}
	r.registered = r.add("nodes", r.registeredRule())
	r.classify()
	return r
}

func (r *ruleSystem) add(path string, text *v1.Reason) int {
	r.rules = append(r.rules, &v1.Rule{Path: path, Text: text})
	return len(r.rules) - 1
}

// states adds a rule for each node whose state excludes it from a pool, or one rule for
// all nodes in the same state.
func (r *ruleSystem) states() {
	r.state = make([]int, len(r.nodes))
	known := make([]bool, len(r.nodes))
	alike := map[string][]int{} // nodes by the codes of their state
	near := map[int]bool{}      // nodes that only their state excludes from some pool
	for i := range r.nodes {
		r.state[i] = noRule
		for _, k := range r.pools {
			b := r.stateRefusal(i, k, r.nodes[i].hasSlot[k])
			if b == eligible.Yes {
				continue
			}
			if !known[i] {
				known[i] = true
				codes := r.stateCodes(i, k)
				alike[codes] = append(alike[codes], i)
			}
			near[i] = near[i] || r.refusals[k][i] == b
		}
	}
	for _, codes := range slices.Sorted(maps.Keys(alike)) {
		nodes := alike[codes]
		slices.SortFunc(nodes, func(a, b int) int { return Compare(r.nodes[a].GetId(), r.nodes[b].GetId()) })
		var rest []int
		for _, i := range nodes {
			if len(near) <= fewFacts && near[i] {
				r.state[i] = r.add("nodes."+r.nodes[i].GetId(), r.stateRule([]int{i}, codes))
				continue
			}
			rest = append(rest, i)
		}
		if len(rest) == 0 {
			continue
		}
		rule := r.add("nodes", r.stateRule(rest, codes))
		for _, i := range rest {
			r.state[i] = rule
		}
	}
}

// classify groups the nodes into classes.
func (r *ruleSystem) classify() {
	classes := map[string]int{}
	put := func(nodes int, against func(k int, set ruleSet)) {
		sets := make([]ruleSet, len(r.pools))
		key := make([]byte, 0, 8*len(r.pools))
		for at, k := range r.pools {
			sets[at] = newRuleSet(len(r.rules))
			against(k, sets[at])
			for _, word := range sets[at] {
				for shift := 0; shift < 64; shift += 8 {
					key = append(key, byte(word>>shift))
				}
			}
		}
		class, known := classes[string(key)]
		if !known {
			class = len(r.classes)
			classes[string(key)] = class
			r.classes = append(r.classes, supply{against: sets})
		}
		r.classes[class].nodes += nodes
	}
	there := map[string]bool{}
	for i := range r.nodes {
		there[r.nodes[i].GetId()] = true
		put(1, func(k int, set ruleSet) { r.againstNode(i, k, set) })
	}
	put(plenty, func(k int, set ruleSet) { r.againstNobody("", k, set) })
	named := map[string]bool{}
	for _, k := range r.pools {
		for id := range r.pool(k).rules.Listed {
			named[id] = !there[id]
		}
		for _, id := range r.pool(k).GetWhere()["id"].GetValues() {
			named[id] = !there[id]
		}
	}
	for _, id := range slices.Sorted(maps.Keys(named)) {
		if named[id] {
			put(1, func(k int, set ruleSet) { r.againstNobody(id, k, set) })
		}
	}
}

func (r *ruleSystem) pool(k int) *poolFacts { return &r.cluster.pools[k] }

// keysOf returns the keys of the rules behind a reason why a node cannot be in a pool.
func keysOf(pool string, reason eligible.Reason) (keys []ruleKey) {
	of := ""
	if reason.Service != nil {
		of = reason.Service.GetName()
	}
	switch reason.Code {
	case eligible.NotListed, eligible.Excluded, eligible.OutsideWhere:
		of = pool
	}
	if reason.Code != eligible.OutsideWhere && reason.Code != eligible.LacksRequired {
		return []ruleKey{{code: reason.Code, of: of}}
	}
	for _, label := range reason.Labels {
		keys = append(keys, ruleKey{reason.Code, of, label})
	}
	return keys
}

// putKey adds the rule with a key to a set, if there is one.
func (r *ruleSystem) putKey(set ruleSet, key ruleKey) {
	if rule, there := r.byKey[key]; there {
		set.put(rule)
	}
}

// againstNode adds the rules that exclude a node from a pool.
func (r *ruleSystem) againstNode(i, k int, set ruleSet) {
	for _, reason := range r.cluster.rules.Reasons(r.member(i, k)) {
		for _, key := range keysOf(r.pool(k).GetName(), reason) {
			r.putKey(set, key)
		}
	}
	if r.state[i] != noRule && r.stateRefusal(i, k, r.nodes[i].hasSlot[k]) != eligible.Yes {
		set.put(r.state[i])
	}
}

// againstNobody adds the rules that exclude a node from a pool if the node is not
// registered. id is empty for a node that no pool names.
func (r *ruleSystem) againstNobody(id string, k int, set ruleSet) {
	pool := r.pool(k)
	set.put(r.registered)
	if !pool.rules.Listed[id] {
		r.putKey(set, ruleKey{code: eligible.NotListed, of: pool.GetName()})
	}
	if pool.rules.Excluded[id] {
		r.putKey(set, ruleKey{code: eligible.Excluded, of: pool.GetName()})
	}
	if !slices.Contains(pool.GetWhere()["id"].GetValues(), id) {
		r.putKey(set, ruleKey{eligible.OutsideWhere, pool.GetName(), "id"})
	}
	for _, s := range pool.services {
		service := r.services[s]
		if r.isBound(k, s) {
			r.putKey(set, ruleKey{code: eligible.DataElsewhere, of: service.GetName()})
		}
		if !slices.Contains(service.GetRequires()["id"].GetValues(), id) {
			r.putKey(set, ruleKey{eligible.LacksRequired, service.GetName(), "id"})
		}
	}
}

// possible returns nil if the pools can be filled under the rules in standing. Otherwise
// it returns the pools that compete for too few nodes, as indexes into r.pools.
func (r *ruleSystem) possible(standing ruleSet) (rivals []int) {
	demands := make([]poolDemand, len(r.pools))
	var of []int
	for at, k := range r.pools {
		pool := r.pool(k)
		demands[at] = poolDemand{most: plenty, shared: pool.GetShared()}
		if rule, asks := r.size[k]; asks && standing.has(rule) {
			if !r.explained[k] {
				demands[at].least = pool.least()
			}
			if kind(pool.Pool) == byCount {
				demands[at].most = int(pool.GetCount())
			}
		}
		if r.service >= 0 && slices.Contains(pool.services, r.service) {
			of = append(of, at)
		}
	}
	floor := 0
	if r.floor != noRule && standing.has(r.floor) {
		floor = int(r.services[r.service].GetFloor())
	}
	return competing(matchingUnder(standing, r.classes, len(r.pools)), demands, of, floor)
}
