package traffic

import (
	"testing"

	v1 "roster/proto/roster/v1"
)

func TestANodeLosesItsClientsOnlyToAPeerWithFewerBadCertificates(t *testing.T) {
	const valid, expired = v1.Validity_VALIDITY_VALID, v1.Validity_VALIDITY_EXPIRED
	seenValid := &v1.MailCertificate{Validity: expired, Ports: []uint32{993}}
	neverValid := &v1.MailCertificate{Validity: expired, NeverValid: true}
	type certificates = []*v1.MailCertificate
	for name, c := range map[string]struct {
		own, peers   certificates
		keepsClients bool
	}{
		"the peer has no bad one":                   {certificates{seenValid}, nil, false},
		"a new peer has the same expired one":       {certificates{seenValid}, certificates{neverValid}, true},
		"both have that of a former customer":       {certificates{seenValid, neverValid}, certificates{neverValid}, false},
		"the report does not list the certificates": {nil, nil, false},
	} {
		nodes := nodesOf("ready ready")
		nodes[0].Reports[0].Certificate, nodes[0].Daemons = expired, []*v1.DaemonReport{{Certificates: c.own}}
		nodes[1].Reports[0].Certificate, nodes[1].Daemons = valid, []*v1.DaemonReport{{Certificates: c.peers}}
		rule := New(Cluster{Nodes: nodes})
		if got := rule.GetsClients(nodes[0], "imap"); got != c.keepsClients || !rule.GetsClients(nodes[1], "imap") {
			t.Errorf("%s: the node with the fault gets clients: %v", name, got)
		}
	}
}
