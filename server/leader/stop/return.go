package stop

import (
	"slices"

	"roster/fsm/eligible"
	"roster/fsm/whatif"
	"roster/internal/health"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// WouldNotReturn says why a node would not get its services back after a drain, or returns nil.
func WouldNotReturn(n *v1.Node, t *v1.Topology, nodes []*v1.Node) *v1.Reason {
	why := Only(health.CertificateProblems(n), reasons.MailCertificateFile)
	if fault := health.SendersOf(t, nodes).SendsAlthoughRefused(n); fault != nil {
		why = append(why, reasons.OfSenderFault(fault, n.GetId()))
	}
	if refusal := eligible.RefusalAfterDrain(t, nodes, n); refusal != nil {
		why = append(why, refusal)
	}
	if len(why) == 0 || len(n.GetAssignments()) == 0 {
		return nil
	}
	return reasons.With(reasons.New(reasons.NodeWouldNotReturn, "node", n.GetId()), why[0])
}

// WouldNotStart says why a daemon that runs on a node would not work again after a stop, or returns nil.
// A sick one counts, since it may heal. A stopped one has nothing to lose, and the work may be its repair.
func WouldNotStart(n *v1.Node) *v1.Reason {
	return NotStarting(n, func(service string) bool { return node.StillRuns(n, service) || node.Exists(node.Report(n, service)) })
}

// NotStarting is like WouldNotStart, for the daemons of the services for which matters is true.
func NotStarting(n *v1.Node, matters func(service string) bool) *v1.Reason {
	fault := health.StartFault(n, matters)
	if fault == nil {
		return nil
	}
	return reasons.With(reasons.New(reasons.NodeWouldNotStart, "node", n.GetId()), fault)
}

// Unfit returns the fault for which a node gets no services after a drain, or nil. A node that receivers
// refuse may never have sent, so that counts only while a pool lacks it.
func Unfit(n *v1.Node, c *whatif.Cluster, shortages []*v1.Shortage) *v1.Reason {
	if fault := health.GuardFault(n, node.Users(n).GetGrouping()).Quote(); fault != nil {
		return reasons.With(reasons.New(reasons.NoUserGuard, "nodes", n.GetId()), fault)
	}
	senders := health.SendersOf(c.Topology, c.Nodes)
	refused := func(service string) bool { return eligible.SendingBlocks(n, service, senders) != nil }
	for _, p := range c.Topology.GetPools() {
		if slice.Find(shortages, (*v1.Shortage).GetPool, p.GetName()) != nil && eligible.Selects(p)(n) && slices.ContainsFunc(p.GetServices(), refused) {
			return reasons.OfSenderFault(senders.Refused(n), n.GetId())
		}
	}
	return nil
}
