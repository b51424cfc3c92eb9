package review

import (
	"time"

	"roster/fsm"
	"roster/fsm/rollout"
	"roster/server/trust/party"
)

// Balancers returns the balancers whose faults can hold a drain. None holds a rollback.
func Balancers(state *fsm.State, now time.Time) (all []rollout.Balancer) {
	if state.RolloutOrder().GetOpen() && state.Topology().GetRollbackOf() != 0 && len(state.RolloutOrder().GetNodes()) == 0 {
		return nil
	}
	for _, r := range state.Renderers() {
		b := rollout.Balancer{Name: r.GetName(), Unusable: r.GetUnusable()}
		switch {
		case r.GetFailure() != "": // the report does not say since when
			b.HasOldConfig = true
		case party.RendererSilent(r, now), party.RendererRevoked(state, r):
			b.HasOldConfig, b.ConfigTime = true, r.GetReportTime().AsTime()
		}
		all = append(all, b)
	}
	return all
}
