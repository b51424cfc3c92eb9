package placement

import (
	"slices"
	"strings"

	"roster/fsm/eligible"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// sizeRule returns the rule for the size of a pool, or nil if the pool may stay empty.
func (r *ruleSystem) sizeRule(k int) *v1.Rule {
	pool := r.pool(k)
	switch {
	case kind(pool.Pool) == byCount:
		return &v1.Rule{Path: "pools." + pool.GetName() + ".count", Text: reasons.New(reasons.RulePoolSize, "pool", pool.GetName(), "size", reasons.Number(pool.GetCount()))}
	case pool.least() == 0:
		return nil
	}
	return &v1.Rule{Path: "pools." + pool.GetName() + ".min", Text: reasons.New(reasons.RulePoolSize, "pool", pool.GetName(), "size", reasons.Number(pool.least()), "least", "true")}
}

// unableRule returns a rule that names the nodes which can or cannot run a service. It
// returns nil if all nodes can.
func (r *ruleSystem) unableRule(s int) *v1.Reason {
	var able, unable []string
	for i := range r.nodes {
		if r.nodes[i].host.Runs[s] {
			able = append(able, r.nodes[i].GetId())
		} else {
			unable = append(unable, r.nodes[i].GetId())
		}
	}
	name := r.services[s].GetName()
	switch {
	case len(unable) == 0:
		return nil
	case len(able) < len(unable):
		return reasons.New(reasons.RuleNodesRun, "service", name, "nodes", reasons.List(sorted(able)))
	}
	return reasons.New(reasons.NodeCannotRun, "service", name, "nodes", reasons.List(sorted(unable)))
}

// ruledOut returns the nodes that each rule excludes from some pool.
func (r *ruleSystem) ruledOut() map[ruleKey][]string {
	out := map[ruleKey][]string{}
	for i := range r.nodes {
		id := r.nodes[i].GetId()
		for _, k := range r.pools {
			for _, reason := range r.cluster.rules.Reasons(r.member(i, k)) {
				for _, key := range keysOf(r.pool(k).GetName(), reason) {
					if !slices.Contains(out[key], id) {
						out[key] = append(out[key], id)
					}
				}
			}
		}
	}
	return out
}

// addOthers adds a rule for each lasting condition about a service that has no rule of its
// own. It names the nodes that the condition excludes. service is empty for conditions
// about the whole node.
func (r *ruleSystem) addOthers(out map[ruleKey][]string, service string) {
	for code := eligible.Drained - 1; code > eligible.Yes; code-- {
		switch code {
		case eligible.NotListed, eligible.Excluded, eligible.OutsideWhere, eligible.CannotRun, eligible.LacksRequired, eligible.DataElsewhere:
			continue
		}
		key := ruleKey{code: code, of: service}
		if nodes := out[key]; len(nodes) > 0 {
			r.byKey[key] = r.add("nodes", reasons.New(code.String(), "service", service, "nodes", reasons.List(sorted(nodes))))
		}
	}
}

func (r *ruleSystem) registeredRule() *v1.Reason {
	return reasons.New(reasons.RuleNodesRegistered, "registered", reasons.Number(len(r.nodes)))
}

// stateCodes returns the conditions in a node's state that exclude it from a pool.
func (r *ruleSystem) stateCodes(i, k int) string {
	var codes []string
	for _, reason := range r.cluster.rules.Reasons(r.member(i, k)) {
		if c := reason.Code; c.IsNodeState() && (c != eligible.Cordoned || !r.nodes[i].drained) {
			codes = append(codes, c.String())
		}
	}
	if len(codes) == 0 {
		return eligible.FailedLately.String()
	}
	return reasons.List(codes)
}

// stateRule returns the reason that describes the state of some nodes.
func (r *ruleSystem) stateRule(nodes []int, codes string) *v1.Reason {
	ids := make([]string, len(nodes))
	for at, i := range nodes {
		ids[at] = r.nodes[i].GetId()
	}
	args := []string{"nodes", reasons.List(ids)}
	if len(ids) == 1 {
		args = []string{"node", ids[0]}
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
