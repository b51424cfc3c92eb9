package status

import (
	"slices"
	"time"

	"roster/fsm"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/status/problems"
	"roster/server/trust/party"
)

// rendererProblems returns the balancers that may not run the current file.
func rendererProblems(state *fsm.State, now time.Time) []*problem {
	var all []*v1.Reason
	for _, r := range state.Renderers() {
		switch at := r.GetReportTime().AsTime(); {
		case party.RendererRevoked(state, r):
			all = append(all, reasons.New(reasons.RendererLockedOut, "name", r.GetName(), "identity", r.GetActor()))
		case party.RendererSilent(r, now):
			all = append(all, reasons.New(reasons.RendererSilent, "name", r.GetName(), "since", reasons.Time(at)))
		case r.GetFailure() != "":
			all = append(all, reasons.With(reasons.New(reasons.RendererFailing, "name", r.GetName()), reasons.Quote(r.GetFailure())))
		}
	}
	return some(all, func(r *v1.Reason) *problem {
		name := r.GetArgs()["name"]
		return fault(r).Is(rendererOf(name)...).Follows(balancerOf(name)...)
	})
}

// zone returns what is wrong with the DNS zone and its secondaries.
func (t *sources) zone() []*problem {
	faults := slice.Map(slices.Concat(t.f.zone.faults, t.in.SecondaryFaults), fault)
	return problems.Limited(slices.Concat(faults, notes(t.f.zone.warnings...), notes(t.in.SecondaryWarnings...)))
}
