package status

import (
	"crypto/x509"
	"slices"

	"roster/fsm/record"
	"roster/fsm/whatif"
	"roster/internal/health"
	"roster/internal/slice"
	"roster/internal/zone"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// acceptance has the findings about the certificates and the senders of the nodes that are not down.
type acceptance struct {
	// sentences has one list for each kind.
	sentences [][]*v1.Reason
	// fail is true if clients or receivers refuse a node, or a daemon could not load its certificate.
	fail bool
	// warned counts the nodes with a certificate that needs an operator.
	warned uint32
}

func acceptanceOf(nodes []*v1.Node, rule *whatif.Traffic, lacking map[*v1.DaemonReport][]string) (found acceptance) {
	var certificates, closed, senders, unknown []*v1.Reason
	domains := record.SenderDomains(rule.Topology)
	for _, n := range slice.Filter(nodes, record.Live) {
		own := record.CertificateProblems(n)
		if slices.ContainsFunc(own, func(r *v1.Reason) bool { return r.GetCode() != reasons.MailCertificateUnknown }) {
			found.warned++
		}
		found.fail = found.fail || isRefused(n, domains) || slices.ContainsFunc(own, func(r *v1.Reason) bool { return r.GetCode() == reasons.MailCertificateFile })
		if len(own) > 0 {
			certificates, closed = append(certificates, own...), append(closed, closedForCertificate(n, rule)...)
		}
		for _, d := range n.GetDaemons() {
			if names := slices.Compact(lacking[d]); len(names) > 0 {
				certificates = append(certificates, reasons.New(reasons.MailCertificateName, "nodes", n.GetId(), "daemon", d.GetName(), "names", reasons.List(names)))
			}
		}
		for _, f := range health.SenderFaults(record.Sender(n), domains) {
			senders = append(senders, reasons.OfSenderFault(f, n.GetId()))
		}
		if record.SenderUnknown(n, domains) {
			unknown = append(unknown, reasons.With(reasons.New(reasons.SenderUnknown, "nodes", n.GetId()), reasons.Quote(record.Sender(n).GetUnknown())))
		}
	}
	found.sentences = [][]*v1.Reason{reasons.Merged(certificates), closed, senders, reasons.Merged(unknown), record.MixedUsers(nodes)}
	return found
}

// isRefused reports whether a node has an expired certificate, or sends although receivers refuse it. After
// a renewal, the reports of its services follow that of the certificate a moment later.
func isRefused(n *v1.Node, domains []string) bool {
	expired := len(record.CertificateProblems(n)) > 0 && len(failingFor(n, health.Certificate)) > 0
	return expired || record.SendsAlthoughRefused(n, domains) != nil
}

func closedForCertificate(n *v1.Node, rule *whatif.Traffic) (all []*v1.Reason) {
	for _, service := range failingFor(n, health.Certificate) {
		if record.Ready(n, service) && !rule.GetsClients(n, service) {
			all = append(all, reasons.New(reasons.GetsNoClients, "service", service, "node", n.GetId(), "certificate", "true"))
		}
	}
	return all
}

// lackingNames returns the names of the zone that the certificates of each daemon lack.
func lackingNames(traffic *v1.Traffic, node func(id string) *v1.Node) map[*v1.DaemonReport][]string {
	if traffic.GetDns() == nil {
		return nil
	}
	lacking := map[*v1.DaemonReport][]string{}
	zone.Dialled(traffic, func(s *v1.BackendServer, port uint32, name string) {
		d := record.Daemon(node(s.GetNode()), s.GetDaemon())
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
