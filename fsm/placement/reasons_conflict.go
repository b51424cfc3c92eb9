package placement

import (
	"slices"
	"strings"

	"roster/fsm/eligible"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// sizeRule returns the rule for the size of a pool, or nil if the pool may stay empty.
func (c *cluster) sizeRule(k int) *v1.Rule {
	pool := c.pools[k]
	switch {
	case pool.scale != nil:
		return &v1.Rule{Path: "pools." + pool.GetName() + ".scale.min", Text: reasons.New(reasons.RulePoolSize, "pool", pool.GetName(), "size", reasons.Number(pool.least()), "least", "true")}
	case kind(pool.Pool) == byCount:
		return &v1.Rule{Path: "pools." + pool.GetName() + ".count", Text: reasons.New(reasons.RulePoolSize, "pool", pool.GetName(), "size", reasons.Number(pool.GetCount()))}
	case pool.least() == 0:
		return nil
	}
	return &v1.Rule{Path: "pools." + pool.GetName() + ".min", Text: reasons.New(reasons.RulePoolSize, "pool", pool.GetName(), "size", reasons.Number(pool.least()), "least", "true")}
}

// unableRule returns a rule that names the nodes which can or cannot run a service. It
// returns nil if all nodes can.
func (c *cluster) unableRule(s int) *v1.Reason {
	able := slice.Filter(indexes(len(c.nodes)), func(i int) bool { return c.nodes[i].host.Runs[s] })
	unable := slice.Filter(indexes(len(c.nodes)), func(i int) bool { return !c.nodes[i].host.Runs[s] })
	name := c.services[s].GetName()
	switch {
	case len(unable) == 0:
		return nil
	case len(able) < len(unable):
		return reasons.New(reasons.RuleNodesRun, "service", name, "nodes", c.nodeList(able))
	}
	return reasons.New(reasons.NodeCannotRun, "service", name, "nodes", c.nodeList(unable))
}

func (c *cluster) registeredRule() *v1.Reason {
	return reasons.New(reasons.RuleNodesRegistered, "registered", reasons.Number(len(c.nodes)))
}

// stateCodes returns the conditions in a node's state that exclude it from a pool.
func (c *cluster) stateCodes(i, k int) string {
	var codes []string
	for _, reason := range c.rules.Reasons(c.member(i, k)) {
		code := reason.Code
		cordonFollowsDrain := code == eligible.Cordoned && c.nodes[i].drained
		wouldHarm := code >= eligible.MayNotSend
		if wouldHarm || code.IsNodeState() && !cordonFollowsDrain {
			codes = append(codes, code.String())
		}
	}
	if len(codes) == 0 {
		return eligible.FailedLately.String()
	}
	return reasons.List(slices.Compact(codes))
}

// stateRule returns the reason that describes the state of some nodes.
func (c *cluster) stateRule(nodes []int, codes string) *v1.Reason {
	args := []string{"nodes", c.nodeList(nodes)}
	if len(nodes) == 1 {
		args[0] = "node"
	}
	all := strings.Split(codes, ",")
	if len(all) == 1 {
		return reasons.New(codes, args...)
	}
	reason := reasons.New(reasons.RuleNodesUnavailable, args...)
	for _, code := range all {
		reasons.With(reason, reasons.New(code, args...))
	}
	return reason
}

// reason summarizes the rules of a conflict.
func (r *ruleSystem) reason(active ruleSet, sized []int) *v1.Reason {
	names := reasons.List(r.poolNames(sized))
	if active.has(r.floor) {
		s := r.services[r.service]
		return reasons.New(reasons.FloorOutOfReach, "service", s.GetName(), "floor", reasons.Number(s.GetFloor()), "pools", names)
	}
	sum, room := 0, 0
	for _, k := range sized {
		sum += r.pools[k].least()
	}
	for _, class := range r.classes {
		if class.nodes < unlimited && slices.ContainsFunc(sized, func(k int) bool { return class.fits(slices.Index(r.group, k), active) }) {
			room += class.nodes
		}
	}
	return reasons.New(reasons.PoolsWantTooMany, "pools", names, "size", reasons.Number(sum), "eligible", reasons.Number(room), "registered", reasons.Number(len(r.nodes)))
}

// shareConflict returns the conflict between the size of pool k and the shares of other pools.
func (c *cluster) shareConflict(k int, causes []int, shortage *v1.Reason) *v1.Conflict {
	conflict := &v1.Conflict{Reason: shortage, Rules: []*v1.Rule{c.sizeRule(k)}}
	for _, j := range causes {
		pool := &c.pools[j]
		rule := &v1.Rule{Path: "pools." + pool.GetName() + ".all", Text: reasons.New(reasons.RulePoolAll, "pool", pool.GetName())}
		if kind(pool.Pool) == byWeight {
			rule = &v1.Rule{Path: "pools." + pool.GetName() + ".weight", Text: reasons.New(reasons.RulePoolWeight, "pool", pool.GetName(), "weight", reasons.Number(pool.GetWeight()))}
		}
		conflict.Rules = append(conflict.Rules, rule)
	}
	conflict.Rules = append(conflict.Rules, &v1.Rule{Path: "nodes", Text: c.registeredRule()})
	if len(causes) > 0 {
		conflict.Reason = reasons.New(reasons.PoolLacksShare, "pool", c.pools[k].GetName(), "pools", reasons.List(c.poolNames(causes)))
	}
	return conflict
}
