package rollout

import v1 "roster/proto/roster/v1"

// heldRepair keeps a failed service in its node's record while the repair of its slot is held back.
// Without that record, the repair would count as rebalancing, and pass without its approval.
func heldRepair(w *wave, c change) *refusal {
	t := c.task
	if t.wantedHere() || t.host.operatorDrains || t.assignment.GetStandIn() || !w.fails(t) {
		return nil
	}
	for _, h := range w.held {
		if m := h.Move; m.GetCause() == v1.Cause_CAUSE_REPAIR && m.GetService() == t.service && m.GetPool() == t.assignment.GetPool() {
			return waits
		}
	}
	return nil
}
