package explain

import (
	"cmp"
	"slices"
	"strings"

	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// steps has the states that keep a node out of a pool only for now, and what ends each.
var steps = map[string]string{
	reasons.NodeDown:         "bring back the nodes that are down",
	reasons.NodeSuspect:      "wait until the suspect nodes report again",
	reasons.NodeUnconfirmed:  "wait until all agents have reported",
	reasons.NodeDrained:      "when the work there is done, run `roster node undrain NODE`",
	reasons.NodeCordoned:     "when the work there is done, run `roster node uncordon NODE`",
	reasons.NodeObserves:     "run `roster node activate NODE`",
	reasons.ServiceInBackoff: "wait for the next attempt, or run `roster node retry NODE`",
	reasons.ServiceNotReady:  "repair what `roster status` names",
	reasons.NoUserGuard:      "repair what `roster status` names",
}

// ShortageCause says whether there are too few nodes, or whether some are only unavailable.
func ShortageCause(plan *v1.Plan) string {
	if len(states(plan)) > 0 {
		return "nodes that this topology needs are not available now"
	}
	return "there are too few nodes for this topology"
}

// ShortageFix returns the next step.
func ShortageFix(plan *v1.Plan) string {
	var all []string
	for _, r := range states(plan) {
		node := cmp.Or(append(Nodes(r), "NODE")...) // a shortage only counts its nodes
		if step := strings.ReplaceAll(steps[r.GetCode()], "NODE", node); !slices.Contains(all, step) {
			all = append(all, step)
		}
	}
	if len(all) == 0 || len(ShortageConflicts(plan)) > 0 {
		all = append(all, "add nodes, or change the pools")
	}
	return strings.Join(all, "; ")
}

// ShortageConflicts returns the conflicts to show: those that stay when all nodes are available. Any other names
// only as many unavailable nodes as it needs, so the shortages explain it better.
func ShortageConflicts(plan *v1.Plan) []*v1.Conflict {
	return slice.Filter(plan.GetConflicts(), func(c *v1.Conflict) bool {
		return len(statesIn(c)) == 0 || len(plan.GetShortages()) == 0
	})
}

// states returns the states of nodes that cause the shortages. A conflict has only the rules that matter.
// So a node that is down is not blamed for a pool that is too large anyway.
func states(plan *v1.Plan) (all []*v1.Reason) {
	if len(plan.GetConflicts()) > 0 {
		return slices.Concat(slice.Map(plan.GetConflicts(), statesIn)...)
	}
	for _, s := range plan.GetShortages() {
		all = append(all, slice.Filter(s.GetReason().GetDetails(), isState)...)
	}
	return all
}

// statesIn returns the first state of each rule. The rule for a node that is down also calls it suspect.
// The conflict of a pool with a weight has no such rules, but has its shortage as the reason.
func statesIn(c *v1.Conflict) []*v1.Reason {
	all := slice.Filter(c.GetReason().GetDetails(), isState)
	for _, rule := range c.GetRules() {
		if found := slice.Filter(WithDetails(rule.GetText()), isState); len(found) > 0 {
			all = append(all, found[0])
		}
	}
	return all
}

func isState(r *v1.Reason) bool { return steps[r.GetCode()] != "" }
