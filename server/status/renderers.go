package status

import (
	"time"

	"roster/client/identity"
	"roster/fsm"
	"roster/internal/render"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// rendererSilentAfter allows a renderer to miss one report.
const rendererSilentAfter = 2*render.ReportEvery + 30*time.Second

// rendererProblems returns the balancers that may not run the current file.
func rendererProblems(state *fsm.State, now time.Time) (all []*v1.Reason) {
	for _, r := range state.Renderers() {
		who, _ := identity.Parse(r.GetActor()) // without an identity, nothing is revoked
		switch at := r.GetReportTime().AsTime(); {
		case state.RevokedAt(who.Party()).After(at):
			all = append(all, reasons.New(reasons.RendererLockedOut, "name", r.GetName(), "identity", r.GetActor()))
		case now.Sub(at) > rendererSilentAfter:
			all = append(all, reasons.New(reasons.RendererSilent, "name", r.GetName(), "since", reasons.Time(at)))
		case r.GetFailure() != "":
			all = append(all, reasons.With(reasons.New(reasons.RendererFailing, "name", r.GetName()), reasons.Quote(r.GetFailure())))
		}
	}
	return all
}
