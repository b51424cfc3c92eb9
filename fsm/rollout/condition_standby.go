package rollout

import (
	"slices"

	"roster/internal/health"
	v1 "roster/proto/roster/v1"
)

// standbyTakesOver refuses a drain while another node is about to leave its standby. That node counts
// as ready, but has yet to start its work.
func standbyTakesOver(w *wave) rule[change] {
	senders := func() []*v1.Node { return health.PushSenders(w.Nodes) }
	takesOver := once(func(service string) bool {
		return slices.ContainsFunc(w.wanted[service], func(t *task) bool {
			return t.phase == ready && t.report.GetStandby() && health.StandbyTasks(t.host.Node, senders) == nil
		})
	})
	return rule[change]{check: func(c change) *refusal {
		if c.kind == v1.Action_ACTION_DRAIN && len(c.lost) > 0 && takesOver(c.task.service) {
			return waits
		}
		return nil
	}}
}
