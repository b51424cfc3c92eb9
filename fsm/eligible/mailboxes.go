package eligible

import (
	"roster/internal/health"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// MailboxRule has the conditions that keep a start from putting mailboxes at risk.
type MailboxRule struct {
	Unguarded Unguarded
	// claimers counts the nodes that can run a service. It has only the services for which some node lacks `storage`.
	claimers map[string]int
}

// MailboxRuleOf returns the rule for a cluster.
func MailboxRuleOf(top *v1.Topology, nodes []*v1.Node) MailboxRule {
	claimers := map[string]int{}
	for _, n := range nodes {
		for _, c := range n.GetClaims().GetServices() {
			if _, isCounted := claimers[c.GetName()]; !isCounted && health.LacksStorage(n, c.GetName()) {
				claimers[c.GetName()] = len(slice.Filter(nodes, func(other *v1.Node) bool { return node.Claim(other, c.GetName()) != nil }))
			}
		}
	}
	return MailboxRule{UnguardedStores(top, nodes), claimers}
}

// Applies reports whether the rule may refuse any start.
func (m MailboxRule) Applies() bool { return len(m.Unguarded.Openers) > 0 || len(m.claimers) > 0 }

// Refusal returns why a service must not start on a node, or nil.
func (m MailboxRule) Refusal(n *v1.Node, service string) *v1.Reason {
	if m.Unguarded.Blocks(n, service) {
		return reasons.New(reasons.SecondDovecot, "node", n.GetId(), "service", service)
	}
	if m.mayLackMailboxes(n, service) {
		return reasons.New(reasons.StorageMissing, "node", n.GetId(), "service", service)
	}
	return nil
}

// mayLackMailboxes reports whether a node without `storage` would begin a service whose mailboxes may be
// on another node.
func (m MailboxRule) mayLackMailboxes(n *v1.Node, service string) bool {
	hasIt := node.Assignment(n, service) != nil && !node.Unplaced(n, service)
	return m.claimers[service] > 1 && !hasIt && health.LacksStorage(n, service)
}

// RefusalAfterDrain returns why the rule would not give a node its services back after a drain, or nil.
func RefusalAfterDrain(top *v1.Topology, nodes []*v1.Node, n *v1.Node) *v1.Reason {
	if !MailboxRuleOf(top, []*v1.Node{n}).Applies() {
		return nil // this saves a look at all nodes
	}
	drained, rule := node.Copy(n), MailboxRuleOf(top, nodes)
	drained.Assignments = nil
	for _, a := range n.GetAssignments() {
		if why := rule.Refusal(drained, a.GetService()); why != nil {
			return why
		}
	}
	return nil
}
