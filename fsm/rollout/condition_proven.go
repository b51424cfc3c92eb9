package rollout

import (
	"roster/fsm/record"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// keepsProven refuses a drain that leaves a floor or a store to nodes whose check has only ever failed.
// They count as ready, since that check may be wrong, but they do not replace a node that has worked.
func keepsProven(w *wave) rule[change] {
	ofService, ofStore := map[string]*task{}, map[serviceStore]*task{}
	for _, t := range w.tasks {
		if t.wantedHere() && record.NeverPassed(t.host.Node, t.service) {
			ofService[t.service], ofStore[storeOf(t)] = t, t
		}
	}
	if len(ofService) == 0 || w.Restraints.AllowBelowFloor {
		return rule[change]{}
	}
	left := provenCount{map[string]int{}, map[serviceStore]int{}}
	for _, t := range w.tasks {
		left.add(t, 1)
	}
	return rule[change]{
		check: func(c change) *refusal {
			t, other := c.task, (*task)(nil)
			switch {
			case c.kind != v1.Action_ACTION_DRAIN, t.host.GetSettings().GetDrain().GetAllowStop():
			case isSick(t) && left.ofStore[storeOf(t)] == 0:
				other = ofStore[storeOf(t)]
			case isProven(t) && left.ofService[t.service] <= int(w.floors[t.service].GetFloor()):
				other = ofService[t.service]
			case isProven(t) && left.ofStore[storeOf(t)] == 1:
				other = ofStore[storeOf(t)]
			}
			if other == nil {
				return nil
			}
			return &refusal{temporary: true, why: reasons.With(t.is(reasons.ServiceStays), other.is(reasons.CheckNeverPassed))}
		},
		observe: func(c change, o outcome) {
			if o == added && c.kind == v1.Action_ACTION_DRAIN {
				left.add(c.task, -1)
			}
		},
	}
}

// provenCount counts the ready nodes, without those whose check has only ever failed.
type provenCount struct {
	ofService map[string]int
	ofStore   map[serviceStore]int
}

func (c provenCount) add(t *task, by int) {
	if isProven(t) {
		c.ofService[t.service] += by
		c.ofStore[storeOf(t)] += by
	}
}

func isProven(t *task) bool { return t.phase == ready && !record.NeverPassed(t.host.Node, t.service) }
