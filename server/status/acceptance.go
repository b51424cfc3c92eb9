package status

import (
	"crypto/x509"
	"slices"

	"roster/fsm/whatif"
	"roster/internal/explain"
	"roster/internal/health"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/internal/zone"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/status/problems"
)

// certificateWarnings counts the live nodes with a certificate that needs an operator.
func certificateWarnings(nodes []*v1.Node) (count uint32) {
	for _, n := range slice.Filter(nodes, node.Live) {
		if slices.ContainsFunc(health.CertificateProblems(n), func(r *v1.Reason) bool { return r.GetCode() != reasons.MailCertificateUnknown }) {
			count++
		}
	}
	return count
}

// certificates returns what is wrong with the certificates of mail servers.
func (t *sources) certificates() []*problem {
	var found, closed []*v1.Reason
	refused := map[string]bool{}
	lacking := lackingNames(t.f.zone.traffic, t.in.State.Node)
	for _, n := range slice.Filter(t.f.nodes, node.Live) {
		own := health.CertificateProblems(n)
		found = append(found, own...)
		// After a renewal, the reports of the services follow that of the certificate a moment later.
		if len(own) > 0 && len(failingFor(n, health.Certificate)) > 0 {
			refused[problems.Except(whyRefused(own), "nodes")] = true
			closed = append(closed, closedForCertificate(n, t.f.traffic)...)
		}
		for _, d := range n.GetDaemons() {
			if names := slices.Compact(lacking[d]); len(names) > 0 {
				found = append(found, reasons.New(reasons.MailCertificateName, "nodes", n.GetId(), "daemon", d.GetName(), "names", reasons.List(names)))
			}
		}
	}
	all := some(reasons.Merged(found), func(r *v1.Reason) *problem {
		if refused[problems.Except(r, "nodes")] {
			return refusedCertificate(r, closed)
		}
		return faultIf(r.GetCode() == reasons.MailCertificateFile, r)
	})
	return append(all, some(closed, func(r *v1.Reason) *problem { return note(r).Follows(certificateOf(explain.Nodes(r)...)...) })...)
}

// whyRefused returns the one among the faults of a node's certificates for which clients refuse it.
func whyRefused(faults []*v1.Reason) *v1.Reason {
	for _, r := range faults {
		if r.GetCode() == reasons.MailCertificate && r.GetArgs()["validity"] != "ends_soon" {
			return r
		}
	}
	return faults[0]
}

// refusedCertificate returns the problem of a certificate that clients refuse. closed has all services
// that get no clients for such a certificate.
func refusedCertificate(r *v1.Reason, closed []*v1.Reason) *problem {
	p := fault(r).Is(certificateOf(explain.Nodes(r)...)...)
	var served []string
	for _, one := range closed {
		if slices.Contains(explain.Nodes(r), one.GetArgs()["node"]) {
			served = append(served, explain.Services(one)...)
		}
	}
	if len(served) > 0 {
		p.Effects = present(reasons.New(reasons.EffectServed, "services", sortedList(served)))
	}
	return p
}

// senders returns the nodes whose mail receivers refuse, or may refuse.
func (t *sources) senders() []*problem {
	var refused []*problem
	var unknown []*v1.Reason
	senders := health.SendersOf(t.f.traffic.Topology, t.f.nodes)
	for _, n := range slice.Filter(t.f.nodes, node.Live) {
		for _, f := range senders.Faults(n) {
			r := reasons.OfSenderFault(f, n.GetId())
			refused = append(refused, faultIf(senders.SendsAlthoughRefused(n) != nil && r.GetArgs()["check"] != "helo", r))
		}
		if senders.Unknown(n) {
			why := reasons.QuoteAgent(node.Sender(n).GetUnknown(), node.Sender(n).GetUnknownDiagnosis())
			unknown = append(unknown, reasons.With(reasons.New(reasons.SenderUnknown, "nodes", n.GetId()), why))
		}
	}
	return append(problems.Limited(refused), some(reasons.Merged(unknown), note)...)
}

func closedForCertificate(n *v1.Node, rule *whatif.Traffic) (all []*v1.Reason) {
	for _, service := range failingFor(n, health.Certificate) {
		if node.CountsForFloor(n, service) && !rule.GetsClients(n, service) && !rule.AwaitsTest(n, service) {
			all = append(all, reasons.New(reasons.GetsNoClients, "service", service, "node", n.GetId(), "certificate", "true"))
		}
	}
	return all
}

// lackingNames returns the names of the zone that the certificates of each daemon lack.
func lackingNames(traffic *v1.Traffic, nodeOf func(id string) *v1.Node) map[*v1.DaemonReport][]string {
	if traffic.GetDns() == nil {
		return nil
	}
	lacking := map[*v1.DaemonReport][]string{}
	zone.Dialled(traffic, func(s *v1.BackendServer, port uint32, name string) {
		d := node.Daemon(nodeOf(s.GetNode()), s.GetDaemon())
		atPort := slice.Filter(d.GetCertificates(), func(c *v1.MailCertificate) bool {
			return slices.Contains(c.GetPorts(), port) && c.GetEndTime() != nil
		})
		hasName := func(c *v1.MailCertificate) bool {
			return (&x509.Certificate{DNSNames: c.GetNames()}).VerifyHostname(name) == nil
		}
		if len(atPort) > 0 && !slices.ContainsFunc(atPort, hasName) {
			lacking[d] = append(lacking[d], name)
		}
	})
	return lacking
}
