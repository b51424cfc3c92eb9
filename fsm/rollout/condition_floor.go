package rollout

import v1 "roster/proto/roster/v1"

// belowFloor refuses a change that would take a service below its floor in force,
// together with the moves that the wave has already.
func belowFloor(w *wave, c change) *refusal {
	for _, t := range c.lost {
		if blocked, ok := w.ledger.Allows(t.floors); !ok {
			return &refusal{why: w.ledger.Explain(&v1.Move{Service: c.task.service, Node: c.task.host.GetId(), Action: c.kind}, blocked)}
		}
	}
	return nil
}
