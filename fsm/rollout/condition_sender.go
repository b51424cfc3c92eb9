package rollout

import (
	"roster/fsm/eligible"
	"roster/internal/health"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// mayNotSend refuses a start that makes a node send, until its checks have passed. Placement cannot
// do that alone: a node keeps its slot when its pool gets the service, and agents check a domain only
// once its topology is in force. So the plan of another topology does not wait. A node that is not heard
// may have a newer result than its record.
func mayNotSend(w *wave) rule[change] {
	senders := health.SendersOf(w.Topology, w.Nodes)
	if !senders.NeedPTR {
		return rule[change]{}
	}
	return rule[change]{check: func(c change) *refusal {
		n := c.task.host.Node
		resultMayBeOld := w.Revision > 0 && (senders.AwaitsCheck(n) || !c.task.host.heard)
		for _, t := range append([]*task{c.task}, c.with...) {
			switch fault := eligible.SendingBlocks(n, t.service, senders); {
			case c.kind != v1.Action_ACTION_START:
			case fault != nil:
				return &refusal{why: reasons.OfSenderFault(fault, n.GetId()), temporary: true}
			case resultMayBeOld && health.BeginsToSend(n, t.service):
				return &refusal{why: reasons.New(reasons.SenderUnchecked, "service", t.service, "node", n.GetId()), temporary: true}
			}
		}
		return nil
	}}
}
