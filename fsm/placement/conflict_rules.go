package placement

import (
	"maps"
	"slices"

	"roster/fsm/eligible"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// maxListedNodes limits how many unavailable nodes a conflict lists one by one. If there are
// more, nodes in the same state form one rule.
const maxListedNodes = 8

// unlimited stands for an unlimited number of nodes.
const unlimited = 1 << 30

// ruleSystem has the rules that apply to some pools, and the nodes, grouped into classes
// to which the same rules apply. conflict tries to remove the rules in list order, so the
// rules that help an operator most come last.
//
// The classes also include nodes that are not registered. The rule in the field
// registered excludes them. So a conflict can say that more nodes are needed.
type ruleSystem struct {
	*cluster
	group     []int        // the pools to which the rules apply
	service   int          // the service whose floor is a rule, or -1
	explained map[int]bool // pools that belong to another conflict, and may stay empty
	list      []*v1.Rule
	classes   []nodeClass

	// The values of the following fields are indexes into list.
	byKey      map[ruleKey]int // rules of the topology, and conditions of package eligible
	state      []int           // by node: the rule for its state, if its state excludes it from a pool
	floor      int
	size       map[int]int // by pool
	registered int
}

// ruleKey identifies a rule by its condition in package eligible, the name of its pool or
// service (the field `of`), and the label that it requires. `of` is empty if the
// condition is about the whole node.
type ruleKey struct {
	code      eligible.Code
	of, label string
}

const noRule = -1

// rulesOf returns the rules that apply to some pools. If service is not -1, the floor of
// that service is a rule too, and pools must have all pools. Pools in explained may stay empty.
func (c *cluster) rulesOf(pools []int, service int, explained map[int]bool) *ruleSystem {
	r := &ruleSystem{
		cluster: c, group: pools, service: service, floor: noRule, explained: explained,
		byKey: map[ruleKey]int{}, size: map[int]int{},
	}
	r.addStates()
	if service >= 0 {
		name, least := c.services[service].GetName(), c.services[service].GetFloor()
		r.floor = r.add("services."+name+".floor", reasons.New(reasons.RuleFloor, "service", name, "floor", reasons.Number(least)))
	}
	services := slice.Filter(indexes(len(c.services)), func(s int) bool { return c.anyHas(pools, s) })
	out := r.ruledOut()
	for _, s := range services {
		name := c.services[s].GetName()
		if slices.ContainsFunc(pools, func(k int) bool { return c.pools[k].rules.Bound(c.services[s]) }) {
			r.byKey[ruleKey{code: eligible.DataElsewhere, of: name}] = r.add("nodes", c.mailboxReasons([]int{s})[0])
		}
		r.addOthers(out, name)
	}
	r.addOthers(out, "")
	for _, k := range pools {
		if pool := r.pools[k]; len(pool.rules.Excluded) > 0 {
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
		pool, name := r.pools[k], r.pools[k].GetName()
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
	r.classes = r.classify()
	return r
}

func (r *ruleSystem) add(path string, text *v1.Reason) int {
	r.list = append(r.list, &v1.Rule{Path: path, Text: text})
	return len(r.list) - 1
}

// addStates adds a rule for each node whose state excludes it from a pool, or one rule for
// all nodes in the same state.
func (r *ruleSystem) addStates() {
	r.state = make([]int, len(r.nodes))
	byState := map[string][]int{} // nodes by the codes of their state
	onlyState := map[int]bool{}   // by unavailable node: only its state excludes it from some pool
	for i := range r.nodes {
		for _, k := range r.group {
			b := r.stateRefusal(i, k, r.nodes[i].hasSlot[k])
			if b == eligible.Yes {
				continue
			}
			if _, known := onlyState[i]; !known {
				codes := r.stateCodes(i, k)
				byState[codes] = append(byState[codes], i)
			}
			onlyState[i] = onlyState[i] || r.refusals[k][i] == b
		}
	}
	for _, codes := range slices.Sorted(maps.Keys(byState)) {
		var rest []int
		for _, i := range r.sortedByID(byState[codes]) {
			if len(onlyState) <= maxListedNodes && onlyState[i] {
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

// ruledOut returns the nodes that each condition excludes from some pool.
func (r *ruleSystem) ruledOut() map[ruleKey][]int {
	out := map[ruleKey][]int{}
	for i := range r.nodes {
		for _, k := range r.group {
			for _, key := range r.keysAgainst(i, k) {
				if _, there := slices.BinarySearch(out[key], i); !there {
					out[key] = append(out[key], i)
				}
			}
		}
	}
	return out
}

// addOthers adds a rule for each lasting condition of a service that rulesOf does not
// handle itself. The rule names the excluded nodes. service is empty for conditions about
// the whole node.
func (r *ruleSystem) addOthers(out map[ruleKey][]int, service string) {
	for code := eligible.Drained - 1; code > eligible.Yes; code-- {
		switch code {
		case eligible.NotListed, eligible.Excluded, eligible.OutsideWhere, eligible.CannotRun, eligible.LacksRequired, eligible.DataElsewhere:
			continue
		}
		key := ruleKey{code: code, of: service}
		if nodes := out[key]; len(nodes) > 0 {
			r.byKey[key] = r.add("nodes", reasons.New(code.String(), "service", service, "nodes", r.nodeList(nodes)))
		}
	}
}
