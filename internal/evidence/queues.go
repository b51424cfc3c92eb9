package evidence

import (
	"roster/proto/enum"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// stalledQueues returns the verdicts of a node's agent. The rule is in agent/watch/queue/mailflow.
func stalledQueues(n *v1.Node) (all List) {
	for _, d := range n.GetDaemons() {
		s := d.GetFlow().GetStall()
		if s == nil {
			continue
		}
		why := reasons.New(reasons.MailStalls, "nodes", n.GetId(), "daemon", d.GetName(), "why", enum.Word(s.GetKind()),
			"domain", s.GetDomain(), "peer", s.GetPeer(), "command", s.GetFlushCommand())
		all = append(all, Item{Key: keyOf("queue", n.GetId()), Node: n.GetId(), Why: reasons.With(why, reasons.Quote(s.GetError()))})
	}
	return all
}
