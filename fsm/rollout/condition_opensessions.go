package rollout

import v1 "roster/proto/roster/v1"

// openSessions refuses to restart a daemon while one of its services drains. It also
// refuses a drain if this wave restarts the daemon. Both would end sessions early. A
// repair does not wait if the service is below its floor, or if the daemon stays ready.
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
