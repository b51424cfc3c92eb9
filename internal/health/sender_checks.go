package health

import (
	"slices"

	"roster/internal/node"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// SenderDomains returns the `domains` of smtp-outbound. Without them, no sender is checked.
func SenderDomains(t *v1.Topology) []string {
	return slice.Find(t.GetServices(), (*v1.Service).GetName, node.Outbound).GetDomains()
}

// SenderUnchecked reports whether the agent of a node has yet to check one of the domains.
func SenderUnchecked(n *v1.Node, domains []string) bool {
	s := node.Sender(n)
	return s != nil && slices.ContainsFunc(domains, func(domain string) bool { return !slices.Contains(s.GetDomains(), domain) })
}

// SenderUnknown reports whether a node could send, and its agent cannot tell whether receivers accept that.
func SenderUnknown(n *v1.Node, domains []string) bool {
	isChecked := len(domains) > 0 && node.Claim(n, node.Outbound) != nil
	hasResult := node.Sender(n) != nil && node.Sender(n).GetUnknown() == ""
	return isChecked && !hasResult
}

// SendsAlthoughRefused returns a fault of a node that sends, or nil.
func SendsAlthoughRefused(n *v1.Node, domains []string) *v1.SenderFault {
	fault := SenderRefused(n, domains)
	if fault == nil || !slices.ContainsFunc(n.GetAssignments(), func(a *v1.Assignment) bool { return Sends(n, a.GetService()) }) {
		return nil
	}
	return fault
}

// BeginsToSend reports whether the start of a service would make a node send mail that it does not send now.
func BeginsToSend(n *v1.Node, name string) bool {
	return Sends(n, name) && node.Assignment(n, name) == nil
}
