package status

import (
	"time"

	"roster/fsm"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/internal/party"
)

// rendererProblems returns the balancers that may not run the current file.
func rendererProblems(state *fsm.State, now time.Time) (all []*v1.Reason) {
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
	return all
}
