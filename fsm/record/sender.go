package record

import (
	"slices"

	"roster/internal/health"
	"roster/internal/lookup"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// Outbound is the service that sends mail to other servers.
const Outbound = lookup.Outbound

// SenderDomains returns the `domains` of smtp-outbound. Without them, no sender is checked.
func SenderDomains(t *v1.Topology) []string {
	return slice.Find(t.GetServices(), (*v1.Service).GetName, Outbound).GetDomains()
}

// Sender returns how a node appears to receivers, or nil if its agent does not say.
func Sender(n *v1.Node) *v1.Sender { return lookup.Sender(n) }

// SenderAddresses returns the addresses from which receivers may get mail of a node.
func SenderAddresses(n *v1.Node) []string {
	if Sender(n).GetRelayHost() != "" {
		return nil
	}
	return Sender(n).GetAddresses()
}

// SenderFaults returns the failed checks of a node that matter for some domains.
func SenderFaults(n *v1.Node, domains []string) []*v1.SenderFault {
	return health.SenderFaults(Sender(n), domains)
}

// SenderRefused returns a fault for which receivers refuse the mail of a node, or nil.
func SenderRefused(n *v1.Node, domains []string) *v1.SenderFault {
	return health.RefusedSender(Sender(n), domains)
}

// SenderUnchecked reports whether the agent of a node has yet to check one of the domains.
func SenderUnchecked(n *v1.Node, domains []string) bool {
	s := Sender(n)
	return s != nil && slices.ContainsFunc(domains, func(domain string) bool { return !slices.Contains(s.GetDomains(), domain) })
}

// SenderUnknown reports whether a node could send, and its agent cannot tell whether receivers accept that.
func SenderUnknown(n *v1.Node, domains []string) bool {
	return len(domains) > 0 && Claim(n, Outbound) != nil && (Sender(n) == nil || Sender(n).GetUnknown() != "")
}

// Sends reports whether a service makes a node send the mail of users. Most daemons send what is
// submitted to them. One that cannot turn a shared queue off sends whenever it runs.
func Sends(n *v1.Node, name string) bool { return lookup.Sends(n, name) }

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
	return Sends(n, name) && Assignment(n, name) == nil
}
