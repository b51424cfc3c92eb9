package review

import (
	"slices"
	"time"

	"roster/fsm"
	"roster/fsm/rollout"
	"roster/internal/maintenance"
	"roster/server/trust/party"
)

// HoldDrains takes the drains out of a step that would leave clients without a way to a proven node. It reports
// whether it took any. It holds no rollback.
func HoldDrains(step *rollout.Step, view rollout.View, state *fsm.State) bool {
	if state.RolloutOrder().GetOpen() && state.Topology().GetRollbackOf() != 0 && len(state.RolloutOrder().GetNodes()) == 0 {
		return false
	}
	forBalancers := step.SpareBalancers(view, balancers(state, view.Now))
	forProofs := step.AwaitProofs(view, DrainProofs(state, view.Now))
	return forBalancers || forProofs
}

// DrainProofs returns what drains need of unproven nodes. They wait for a first client as long as a node bakes.
func DrainProofs(state *fsm.State, now time.Time) rollout.Proofs {
	p := rollout.Proofs{Nodes: state.Nodes(), Topology: state.Effective(), Patience: maintenance.DefaultBake, Now: now}
	if m := state.Maintenance(); maintenance.Active(m) {
		p.Patience = m.GetSettings().GetBakeDuration().AsDuration()
	}
	return p
}

func balancers(state *fsm.State, now time.Time) (all []rollout.Balancer) {
	for _, r := range state.Renderers() {
		b := rollout.Balancer{Name: r.GetName(), Unusable: slices.Concat(r.GetUnusable(), r.GetDisabled())}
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
