package status

import (
	"time"

	"roster/fsm"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/status/review"
)

// outside is what queues, balancers and verifiers say.
type outside struct {
	// faults make the cluster degraded.
	faults  []*v1.Reason
	untried []*v1.Reason
	// canaryWaits may be nil. A maintenance says itself why it waits.
	canaryWaits *v1.Reason
	verifiers   []*v1.VerifierStatus
}

func fromOutside(state *fsm.State, now time.Time) outside {
	reports := review.In(state)
	o := outside{faults: reports.Reasons(), canaryWaits: canaryWaits(state, now)}
	for _, v := range reports.Verifiers {
		o.verifiers = append(o.verifiers, reports.Summary(v, now))
		if why := review.Broken(v, now); why != nil {
			o.faults = append(o.faults, why)
		} else {
			o.untried = append(o.untried, review.Untried(v)...)
		}
	}
	return o
}

// canaryWaits returns why evidence holds a canary, or nil. During the bake, a verifier still has time.
func canaryWaits(state *fsm.State, now time.Time) *v1.Reason {
	canary := state.RolloutOrder().GetCanary()
	work := review.In(state).Canary(canary, state.Topology())
	baked := canary.GetPromoteTime() != nil && !now.Before(canary.GetPromoteTime().AsTime())
	if why := work.NewFault(); why != nil || !baked {
		return why
	}
	return work.Awaited(now)
}

func (t *sources) evidence() []*problem {
	all := some(t.f.outside.faults, func(r *v1.Reason) *problem {
		p := fault(r)
		p.Effects = t.onlyOfClients(p.Effects)
		switch args := r.GetArgs(); r.GetCode() {
		case reasons.BalancerCannotUse: // it may run an old file, or its report may be old
			p.Follows(balancerOf(args["name"])...).Follows(rendererOf(args["name"])...)
		case reasons.VerifyFails:
			t.explainFailedTest(p)
		}
		return p
	})
	if why := t.f.outside.canaryWaits; why != nil {
		all = append(all, note(why).Is(canaryOrPause))
	}
	return append(all, some(t.f.outside.untried, note)...)
}
