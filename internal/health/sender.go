package health

import (
	"slices"

	"roster/internal/diagnosis"
	"roster/internal/node"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// Sends reports whether a service makes a node send the mail of users. Most daemons send what is
// submitted to them. One that cannot turn a shared queue off sends whenever it runs.
func Sends(n *v1.Node, name string) bool {
	out := node.Claim(n, node.Outbound)
	switch {
	case name == node.Outbound:
		return true
	case out.GetDaemon() == "" || out.GetDaemon() != node.Claim(n, name).GetDaemon():
		return false
	case name == "submission":
		return out.GetLocalQueue() || out.GetAlwaysOn()
	}
	return out.GetAlwaysOn() && !out.GetTask() && !out.GetLocalQueue()
}

func readSender(s subject) reading {
	sender := node.Sender(s.node)
	if len(sender.GetDomains()) == 0 || !Sends(s.node, s.service) {
		return reading{}
	}
	if fault := SenderRefused(s.node, sender.GetDomains()); fault != nil {
		return failure(diagnosis.Text{Cause: "receivers refuse its mail", Fix: fault.GetFix()})
	}
	switch {
	case sender.GetUnknown() == "":
		return reading{value: True}
	case len(sender.GetAddresses()) == 0:
		return reading{} // nothing can be tried without a public address
	}
	return reading{value: NoResult, detail: sender.GetUnknown(), parts: sender.GetUnknownDiagnosis()}
}

// SenderFaults returns the failed checks of a node that matter for some domains.
func SenderFaults(n *v1.Node, domains []string) []*v1.SenderFault {
	if len(domains) == 0 {
		return nil
	}
	return slice.Filter(node.Sender(n).GetFaults(), func(f *v1.SenderFault) bool {
		return f.GetCheck() != v1.SenderCheck_SENDER_CHECK_SPF || slices.Contains(domains, f.GetName())
	})
}

// SenderRefused returns a fault for which receivers refuse the mail of a node, or nil.
func SenderRefused(n *v1.Node, domains []string) *v1.SenderFault {
	for _, f := range SenderFaults(n, domains) {
		if f.GetCheck() != v1.SenderCheck_SENDER_CHECK_HELO {
			return f
		}
	}
	return nil
}
