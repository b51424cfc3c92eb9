package health

import (
	"slices"

	"roster/internal/node"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// SenderDomains returns the `domains` of smtp-outbound.
func SenderDomains(t *v1.Topology) []string {
	return slice.Find(t.GetServices(), (*v1.Service).GetName, node.Outbound).GetDomains()
}

// Senders says which of the checks of receivers count in a cluster.
type Senders struct {
	// Domains are those whose SPF records must allow a node.
	Domains []string
	// NeedPTR means that a node must have a PTR record.
	NeedPTR bool
}

// SendersOf returns the checks that count. With `domains`, all do. Without them, a PTR record is needed
// once some node has one. Until then, the name servers of the nodes may hide the records of all.
func SendersOf(t *v1.Topology, nodes []*v1.Node) Senders {
	domains := SenderDomains(t)
	return Senders{Domains: domains, NeedPTR: len(domains) > 0 || slices.ContainsFunc(nodes, hasPTR)}
}

func hasPTR(n *v1.Node) bool { return node.Sender(n).GetHasPtr() }

// Faults returns the failed checks of a node that count.
func (s Senders) Faults(n *v1.Node) []*v1.SenderFault {
	if !s.NeedPTR {
		return nil
	}
	return slice.Filter(node.Sender(n).GetFaults(), func(f *v1.SenderFault) bool {
		return f.GetCheck() != v1.SenderCheck_SENDER_CHECK_SPF || slices.Contains(s.Domains, f.GetName())
	})
}

// Refused returns a fault for which receivers refuse the mail of a node, or nil.
func (s Senders) Refused(n *v1.Node) *v1.SenderFault {
	for _, f := range s.Faults(n) {
		if f.GetCheck() != v1.SenderCheck_SENDER_CHECK_HELO {
			return f
		}
	}
	return nil
}

// AwaitsCheck reports whether the agent of a node has yet to check one of the domains.
func (s Senders) AwaitsCheck(n *v1.Node) bool {
	sender := node.Sender(n)
	return sender != nil && slices.ContainsFunc(s.Domains, func(domain string) bool { return !slices.Contains(sender.GetDomains(), domain) })
}

// Unknown reports whether a node could send, and its agent cannot tell whether receivers accept that.
func (s Senders) Unknown(n *v1.Node) bool {
	isChecked := len(s.Domains) > 0 && node.Claim(n, node.Outbound) != nil
	hasResult := node.Sender(n) != nil && node.Sender(n).GetUnknown() == ""
	return isChecked && !hasResult
}

// SendsAlthoughRefused returns a fault of a node that sends, or nil.
func (s Senders) SendsAlthoughRefused(n *v1.Node) *v1.SenderFault {
	fault := s.Refused(n)
	if fault == nil || !slices.ContainsFunc(n.GetAssignments(), func(a *v1.Assignment) bool { return Sends(n, a.GetService()) }) {
		return nil
	}
	return fault
}

// BeginsToSend reports whether the start of a service would make a node send mail that it does not send now.
func BeginsToSend(n *v1.Node, name string) bool {
	return Sends(n, name) && node.Assignment(n, name) == nil
}
