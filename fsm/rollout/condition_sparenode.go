package rollout

import v1 "roster/proto/roster/v1"

// noSpareNode refuses a drain that leaves only as many ready nodes as the floor
// requires, while the service must still restart on some of them. With one spare node,
// they can restart one by one.
func noSpareNode(w *wave) rule[change] {
	restartsAhead := once(w.findRestartsAhead)
	return rule[change]{check: func(c change) *refusal {
		if c.kind != v1.Action_ACTION_DRAIN || c.useSpare || len(c.lost) == 0 {
			return nil
		}
		for _, key := range c.task.floors {
			if restartsAhead(c.task.service)[key] && w.ledger.Left[key] < w.floors[key].GetFloor()+2 {
				return waits
			}
		}
		return nil
	}}
}

// findRestartsAhead finds the nodes on which a service must still restart, and returns
// the keys of their floors. The service stays on such a node, but another service of its
// daemon starts or stops there.
func (f *facts) findRestartsAhead(service string) map[string]bool {
	floors := map[string]bool{}
	for _, t := range f.wanted[service] {
		if t.phase == nodeDown || t.phase == stuck || !t.restartsLater() {
			continue
		}
		for _, key := range t.floors {
			floors[key] = true
		}
	}
	return floors
}

func (t *task) restartsLater() bool {
	for sibling := range t.restarts() {
		if sibling.wantedHere() && sibling.phase == absent || !sibling.wantedHere() && sibling.assignment != nil {
			return true
		}
	}
	return false
}
