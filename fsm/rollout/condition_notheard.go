package rollout

import (
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// notHeard refuses to drain, stop or restart a service on a node that was not heard
// within two heartbeats.
func notHeard(_ *wave, c change) *refusal {
	if c.task.host.heard || c.kind == v1.Action_ACTION_UNDRAIN || c.kind == v1.Action_ACTION_START && len(c.lost) == 0 {
		return nil
	}
	return &refusal{why: reasons.New(reasons.NodeNotHeard, "node", c.task.host.GetId())}
}
