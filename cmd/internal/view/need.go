package view

import (
	"fmt"
	"strings"

	"roster/fsm/whatif"
	"roster/internal/slice"
	"roster/proto/english"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// NeedFlag returns the flag of `topology apply` that accepts a need of a plan.
func NeedFlag(need string) string { return "--" + strings.ReplaceAll(need, "_", "-") }

// NeedWhy returns why a plan has a need.
func NeedWhy(plan *v1.Plan, need string) string {
	switch need {
	case whatif.NeedAllowStop:
		if ended := endedServices(plan); len(ended) > 0 {
			return "it ends " + english.And(ended)
		}
		return fmt.Sprintf("it stops %s: more than %d %% of all, or the last ones for some mailboxes", english.Count(plan.GetSummary().GetStops(), "assignment"), whatif.MostStops)
	case whatif.NeedAllowShortage:
		return "the registered nodes cannot fill this topology"
	case whatif.NeedAllowBelowFloor:
		return "every order of its moves takes a service below its floor"
	default:
		return "the members ask for it"
	}
}

// endedServices returns the services that no node serves after a plan.
func endedServices(plan *v1.Plan) []string {
	ends := slice.Filter(plan.GetNotices(), func(r *v1.Reason) bool { return r.GetCode() == reasons.ServiceEnds })
	return slice.Map(ends, func(r *v1.Reason) string { return r.GetArgs()["service"] })
}
