package health

import (
	"roster/internal/diagnosis"
	"roster/internal/node"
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
	if fault := (Senders{Domains: sender.GetDomains(), NeedPTR: true}).Refused(s.node); fault != nil {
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
