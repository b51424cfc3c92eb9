package health

import (
	"slices"

	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// CertificateProblems returns what is wrong with the certificates of a node's daemons.
func CertificateProblems(n *v1.Node) (all []*v1.Reason) {
	for _, d := range n.GetDaemons() {
		for _, c := range d.GetCertificates() {
			all = append(all, reasons.OfCertificate(c, n.GetId(), d.GetName())...)
		}
	}
	return reasons.Merged(all)
}

// CannotLoadCertificate reports whether a reload would leave a daemon without a valid certificate.
func CannotLoadCertificate(d *v1.DaemonReport) bool {
	return slices.ContainsFunc(d.GetCertificates(), func(c *v1.MailCertificate) bool {
		return c.GetFileError() != "" || c.GetFile() != "" && c.GetValidity().Refused() && !c.GetFileIsNewer()
	})
}
