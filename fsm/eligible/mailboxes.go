package eligible

import (
	"roster/internal/node"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// MailboxRule has the conditions that keep a start from putting mailboxes at risk.
type MailboxRule struct {
	Unguarded Unguarded
}

// MailboxRuleOf returns the rule for a cluster.
func MailboxRuleOf(top *v1.Topology, nodes []*v1.Node) MailboxRule {
	return MailboxRule{UnguardedStores(top, nodes)}
}

// Applies reports whether the rule may refuse any start.
func (m MailboxRule) Applies() bool { return len(m.Unguarded.Openers) > 0 }

// Refusal returns why a service must not start on a node, or nil.
func (m MailboxRule) Refusal(n *v1.Node, service string) *v1.Reason {
	if m.Unguarded.Blocks(n, service) {
		return reasons.New(reasons.SecondDovecot, "node", n.GetId(), "service", service)
	}
	return nil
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
