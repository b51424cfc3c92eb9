package party

import (
	"time"

	"roster/client/identity"
	"roster/fsm"
	"roster/internal/render"
	v1 "roster/proto/roster/v1"
)

// rendererSilentAfter allows a renderer to miss one report.
const rendererSilentAfter = 2*render.ReportEvery + 30*time.Second

// RendererSilent reports whether a renderer has stopped reporting.
func RendererSilent(r *v1.Renderer, now time.Time) bool {
	return now.Sub(r.GetReportTime().AsTime()) > rendererSilentAfter
}

// RendererRevoked reports whether the certificate of a renderer was revoked after its last report.
func RendererRevoked(state *fsm.State, r *v1.Renderer) bool {
	who, _ := identity.Parse(r.GetActor()) // without an identity, nothing is revoked
	return who.RevokedAt(state.RevokedAt).After(r.GetReportTime().AsTime())
}

// Host returns the identity that a viewer's token gives to the host with a name.
func Host(state *fsm.State, name string) identity.Identity {
	return identity.Identity{Cluster: state.Cluster().GetName(), Role: identity.Viewer, Name: identity.HostPrefix + name}
}

// HostJoin returns the event of the last use of a token for the host with a name, or nil.
func HostJoin(state *fsm.State, name string) *v1.Event {
	return lastEvent(state, func(e *v1.Event) bool { return usedToken(e, identity.Viewer, identity.HostPrefix+name) })
}
