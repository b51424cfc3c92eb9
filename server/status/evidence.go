package status

import (
	"time"

	"roster/fsm"
	"roster/internal/evidence"
	v1 "roster/proto/roster/v1"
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
	reports := evidence.In(state)
	canary := state.RolloutOrder().GetCanary()
	work := reports.Canary(canary, state.Topology())
	o := outside{faults: reports.List().Reasons(), canaryWaits: work.NewFault()}
	if o.canaryWaits == nil && canary.GetHealthyTime() != nil {
		o.canaryWaits = work.Awaited(now)
	}
	for _, v := range reports.Verifiers {
		o.verifiers = append(o.verifiers, reports.Summary(v, now))
		if why := evidence.Broken(v, now); why != nil {
			o.faults = append(o.faults, why)
		} else {
			o.untried = append(o.untried, evidence.Untried(v)...)
		}
	}
	return o
}

func (t *sentenceWriter) addEvidence() {
	addEach(t, t.f.outside.faults, itself)
	if why := t.f.outside.canaryWaits; why != nil {
		t.add(why)
	}
	addEach(t, t.f.outside.untried, itself)
}
