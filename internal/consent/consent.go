// Package consent has the rule by which a planned topology is refused. The leader uses it before it
// writes a topology, and commands use it to predict that.
//
// The package is pure, and must not know how plans are made. Begin reading at Given.Refusal.
package consent

import (
	"slices"

	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// These are the consents that a plan may need. Each is named like the field of the request that gives it.
const (
	AllowStop       = "allow_stop"
	AllowEnd        = "allow_end"
	AllowShortage   = "allow_shortage"
	AllowBelowFloor = "allow_below_floor"
)

// These are the reasons of a refusal, as the API has them.
const (
	Impossible           = "IMPOSSIBLE"
	Shortage             = "SHORTAGE"
	NeedsAllowStop       = "NEEDS_ALLOW_STOP"
	NeedsAllowEnd        = "NEEDS_ALLOW_END"
	Survives             = "SURVIVES"
	NeedsAllowBelowFloor = reasons.NeedsAllowBelowFloor
)

// Given has the consequences that the operator accepts.
type Given struct {
	Stop, Shortage, BelowFloor bool
	// End has the names of the services and of the zone that may end.
	End []string
}

// Refusal returns why the topology of a plan may not be applied, or nil. The reason has no text.
// If a consent would end the refusal, its argument `needs` lists all consents that are missing.
func (g Given) Refusal(plan *v1.Plan) *v1.Reason {
	missing := g.Missing(plan)
	needs := func(code string) *v1.Reason {
		return &v1.Reason{Code: code, Args: map[string]string{"needs": reasons.List(missing)}}
	}
	switch {
	case Floorless(plan) != nil:
		return &v1.Reason{Code: Impossible}
	case slices.Contains(missing, AllowShortage):
		return needs(Shortage)
	case slices.Contains(missing, AllowEnd):
		return needs(NeedsAllowEnd)
	case slices.Contains(missing, AllowStop):
		return needs(NeedsAllowStop)
	case len(plan.GetUnkept()) > 0:
		return &v1.Reason{Code: Survives}
	case len(missing) > 0:
		return needs(NeedsAllowBelowFloor)
	}
	return nil
}

// Missing returns the consents that a plan needs and that are not given.
func (g Given) Missing(plan *v1.Plan) []string {
	unnamed := func(name string) bool { return !slices.Contains(g.End, name) }
	given := map[string]bool{AllowStop: g.Stop, AllowEnd: !slices.ContainsFunc(plan.GetEnds(), unnamed), AllowShortage: g.Shortage, AllowBelowFloor: g.BelowFloor}
	return slice.Filter(plan.GetNeeds(), func(need string) bool { return !given[need] })
}

// Floorless returns the notice about a service that always runs with its daemon and has no floor, or nil.
func Floorless(plan *v1.Plan) *v1.Reason {
	return slice.Find(plan.GetNotices(), (*v1.Reason).GetCode, reasons.AlwaysOnNeedsFloor)
}
