package rollout

import v1 "roster/proto/roster/v1"

// openSessions refuses a restart of a daemon that would end the sessions of a service
// that drains, and a drain that a restart of this wave would cut short. A repair does
// not wait for sessions if the service is below its floor, or if the daemon stays
// ready.
func openSessions(w *wave, c change) *refusal {
	t, cut := c.task, false
	switch c.kind {
	case v1.Action_ACTION_START:
		cut = endsDrain(w, t) && (c.cause != v1.Cause_CAUSE_REPAIR || !t.overlaps && !t.belowFloor)
	case v1.Action_ACTION_STOP:
		cut = endsDrain(w, t)
	case v1.Action_ACTION_DRAIN:
		cut = w.of(t).interrupted
	}
	if cut {
		return waits
	}
	return nil
}

// endsDrain reports whether another service of the daemon drains, or begins to drain
// with this wave.
func endsDrain(w *wave, t *task) bool {
	for sibling := range t.sameDaemon() {
		if sibling.phase == draining && !w.hasMove(sibling) || w.of(sibling).action == v1.Action_ACTION_DRAIN {
			return true
		}
	}
	return false
}
