package rpc

import (
	"net/netip"
	"slices"
	"strings"
	"testing"

	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

func TestTheAddressesOfAHostFollowItsReports(t *testing.T) {
	const balancer, verifier = v1.TokenKind_TOKEN_KIND_BALANCER, v1.TokenKind_TOKEN_KIND_VERIFIER
	for name, c := range map[string]struct {
		kind                             v1.TokenKind
		before, sources, own, seen, want string
	}{
		"only the interfaces towards the nodes": {balancer, "", "fd00::9 10.0.0.9", "10.0.0.9 fd00::9 192.0.2.9", "192.0.2.9", "10.0.0.9 fd00::9"},
		"on the host of a node and a member":    {balancer, "", "127.0.0.1 ::1 10.0.0.9", "10.0.0.9", "127.0.0.1", "10.0.0.9"},
		"a changed address":                     {balancer, "10.0.0.9", "10.0.0.8", "10.0.0.8", "10.0.0.8", "10.0.0.8"},
		"a missing route":                       {balancer, "10.0.0.9", "", "10.0.0.9", "10.0.0.9", "10.0.0.9"},
		"a balancer behind NAT":                 {balancer, "", "10.0.0.9", "10.0.0.9", "192.0.2.1", "10.0.0.9"},
		"a verifier behind NAT":                 {verifier, "", "10.0.0.9", "10.0.0.9", "192.0.2.1", "10.0.0.9 192.0.2.1"},
		"a verifier on a member's host":         {verifier, "", "10.0.0.9", "10.0.0.9", "127.0.0.1", "10.0.0.9"},
	} {
		host := &storev1.TrustedHost{Kind: c.kind, Addresses: strings.Fields(c.before)}
		report := &v1.ReportAddressesRequest{Sources: strings.Fields(c.sources), Own: strings.Fields(c.own)}
		if got := addressesAfter(host, report, netip.MustParseAddr(c.seen)); !slices.Equal(got, strings.Fields(c.want)) {
			t.Errorf("%s: got %v, want %s", name, got, c.want)
		}
	}
}
