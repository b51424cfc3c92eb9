package fsm

import (
	"fmt"
	"slices"

	"roster/internal/slice"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// maxNotedNodes limits the nodes in an event about sessions.
const maxNotedNodes = 50

// noteSessions emits an event about evening out the sessions of a service.
func (d *draft) noteSessions(c *storev1.NoteSessions) *storev1.Result {
	if !slices.Contains([]string{EventSessionsRebalancing, EventSessionsRebalanced, EventSessionsStopped}, c.GetKind()) {
		return invalid(fmt.Errorf("%.80q is no kind of event about sessions", c.GetKind()))
	}
	if len(c.GetNodes()) > maxNotedNodes {
		return invalid(fmt.Errorf("the event names %d nodes; at most %d", len(c.GetNodes()), maxNotedNodes))
	}
	d.emit(&v1.Event{
		Kind: c.GetKind(), Service: clip(c.GetService()), Reason: boundReason(c.GetReason()),
		Message: reasons.OfEvent(c.GetKind(),
			"store", clip(c.GetStore()), "nodes", reasons.List(slice.Map(c.GetNodes(), clip)), "ended", reasons.Number(c.GetEnded())),
	})
	return &storev1.Result{Changed: true}
}

// rebalancesSessions reports whether a service has rebalance_sessions in the topology in force.
func (d *draft) rebalancesSessions(service string) bool {
	return slice.Find(d.effective.GetServices(), (*v1.Service).GetName, service).GetRebalanceSessions()
}
