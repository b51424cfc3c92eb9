package rollout

import (
	"roster/fsm/record"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// keepsProven refuses a drain that leaves a floor or a store to nodes whose check has only ever failed.
// They count as ready, since that check may be wrong, but they do not replace a node that has worked.
func keepsProven(w *wave) rule[change] {
	p := proven{ofService: map[string]int{}, ofStore: map[serviceStore]int{}, newOfService: map[string]*task{}, newOfStore: map[serviceStore]*task{}}
	for _, t := range w.tasks {
		if t.wantedHere() && record.NeverPassed(t.host.Node, t.service) {
			p.newOfService[t.service], p.newOfStore[storeOf(t)] = t, t
		}
	}
	if len(p.newOfService) == 0 || w.Restraints.AllowBelowFloor {
		return rule[change]{}
	}
	for _, t := range w.tasks {
		p.add(t, 1)
	}
	return rule[change]{
		check: func(c change) *refusal {
			other := p.wouldReplace(c.task, w.floors[c.task.service].GetFloor())
			if other == nil || c.kind != v1.Action_ACTION_DRAIN || c.task.host.GetSettings().GetDrain().GetAllowStop() {
				return nil
			}
			return &refusal{temporary: true, why: reasons.New(reasons.OthersUnproven, "service", c.task.service, "node", c.task.host.GetId(), "others", other.host.GetId())}
		},
		observe: func(c change, o outcome) {
			if o == added && c.kind == v1.Action_ACTION_DRAIN {
				p.add(c.task, -1)
			}
		},
	}
}

// proven counts the ready nodes, without those whose check has only ever failed. It names one of the latter.
type proven struct {
	ofService    map[string]int
	ofStore      map[serviceStore]int
	newOfService map[string]*task
	newOfStore   map[serviceStore]*task
}

// wouldReplace returns a task with such a check, on which the floor or the store would depend without t, or nil.
func (p proven) wouldReplace(t *task, floor uint32) *task {
	own := 0
	if isProven(t) {
		own = 1
	}
	switch store := storeOf(t); {
	case own == 0 && !isSick(t): // a sick one counts, since it may be about to recover
	case p.ofService[t.service]-own < int(floor):
		return p.newOfService[t.service]
	case p.ofStore[store] == own:
		return p.newOfStore[store]
	}
	return nil
}

func (p proven) add(t *task, by int) {
	if isProven(t) {
		p.ofService[t.service] += by
		p.ofStore[storeOf(t)] += by
	}
}

func isProven(t *task) bool { return t.phase == ready && record.Proven(t.host.Node, t.service) }
