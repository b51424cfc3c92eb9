package node

import v1 "roster/proto/roster/v1"

// MaxCertificates is how many certificates of a daemon members keep.
const MaxCertificates = 8

// BadCertificates counts the certificates of a daemon that clients refuse.
type BadCertificates struct {
	All int
	// NeverValid counts those of them that lower no grade, since the agent has never seen their names valid.
	NeverValid int
}

// BadCertificatesOf returns the counts for the daemon of a service.
func BadCertificatesOf(n *v1.Node, service string) (bad BadCertificates) {
	for _, c := range Daemon(n, Claim(n, service).GetDaemon()).GetCertificates() {
		if !c.GetValidity().Refused() {
			continue
		}
		bad.All++
		if c.GetNeverValid() {
			bad.NeverValid++
		}
	}
	return bad
}
