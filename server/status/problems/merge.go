package problems

import (
	"maps"
	"slices"

	"roster/fsm/placement"
	"roster/internal/explain"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// lists are the arguments in which reasons that are alike may differ.
var lists = []string{"node", "nodes", "service", "services"}

// Sorted returns names in the order for people, each one once.
func Sorted(names []string) []string {
	return slices.Compact(slices.SortedFunc(slices.Values(names), placement.Compare))
}

// merged returns the first of some reasons, with the nodes and services of all.
func merged(all []*v1.Reason) *v1.Reason {
	r := all[0]
	if len(all) == 1 {
		return r
	}
	for _, name := range lists {
		var names []string
		for _, one := range all {
			names = append(names, explain.Values(one, name)...)
		}
		r = withArgument(r, name, reasons.List(Sorted(names)))
	}
	return r
}

// Except returns a value for [Problem.Alike] that is equal for causes that differ only in one argument.
func Except(cause *v1.Reason, argument string) string {
	return reasons.Key(withArgument(cause, argument, ""))
}

// withArgument returns a reason with another value of an argument, also in the details that had the same.
func withArgument(r *v1.Reason, name, value string) *v1.Reason {
	old := r.GetArgs()[name]
	if old == "" || old == value {
		return r
	}
	next := &v1.Reason{Code: r.GetCode(), Args: maps.Clone(r.GetArgs())}
	next.Args[name] = value
	for _, detail := range r.GetDetails() {
		if detail.GetArgs()[name] == old {
			detail = withArgument(detail, name, value)
		}
		next.Details = append(next.Details, detail)
	}
	return next
}

// effectsOf returns the effects of a finding, the worst one first. The causes know best what happens to
// their services, so followers add only what happens to other services.
func effectsOf(causes, followers []*Problem) []*v1.Reason {
	var all []*v1.Reason
	for _, p := range causes {
		all = append(all, p.Effects...)
	}
	covered := Sorted(slices.Concat(slice.Map(all, explain.Services)...))
	isOther := func(service string) bool { return !slices.Contains(covered, service) }
	for _, p := range followers {
		for _, effect := range p.Effects {
			if others := slice.Filter(explain.Services(effect), isOther); len(others) > 0 && p.Severity >= Degraded {
				all = append(all, withArgument(effect, "services", reasons.List(others)))
			}
		}
	}
	if explain.Harm(all...) > explain.HarmOfCode(reasons.EffectNone) {
		all = slices.DeleteFunc(all, func(r *v1.Reason) bool { return r.GetCode() == reasons.EffectNone })
	}
	slices.SortStableFunc(all, func(a, b *v1.Reason) int { return explain.Harm(b) - explain.Harm(a) })
	return mergedServices(all)
}

// mergedServices makes one effect of those that differ only in their services, or in the nodes that
// Roster cannot see.
func mergedServices(all []*v1.Reason) []*v1.Reason {
	var keys []string
	alike := map[string][]*v1.Reason{}
	for _, effect := range all {
		key := Except(effect, "services")
		if effect.GetCode() == reasons.EffectUnknown {
			key = Except(effect, "nodes")
		}
		if alike[key] == nil {
			keys = append(keys, key)
		}
		alike[key] = append(alike[key], effect)
	}
	return slice.Map(keys, func(key string) *v1.Reason { return merged(alike[key]) })
}
