package dovecot

import (
	"net/netip"
	"slices"
	"testing"

	"roster/agent/mailserver/dovecot/doveconf"
	"roster/agent/watch/trusted"
	"roster/internal/mail/trust"
	v1 "roster/proto/roster/v1"
)

func TestEachWayToTrustTheBalancerIsFound(t *testing.T) {
	for _, c := range []struct {
		config, balancer string
		want             bool
	}{
		{"login_trusted_networks = 10.0.0.0/24", "10.0.0.9", true},
		{"login_trusted_networks = 10.0.0.11 10.0.0.12", "10.0.0.9", false},
		{"protocol imap {\nlogin_trusted_networks = 10.0.0.9\n}", "10.0.0.9", true},
		{"protocol pop3 {\nlogin_trusted_networks = 10.0.0.9\n}", "10.0.0.9", false},
		{"login_trusted_networks = 10.0.0.9\nprotocol imap {\nlogin_trusted_networks =\n}", "10.0.0.9", false},
		{"remote 10.0.0.0/24 {\ndisable_plaintext_auth = no\n}", "10.0.0.9", true},
		{"remote 10.0.0.0/24 {\nmail_max_userip_connections = 99\n}", "10.0.0.9", false},
		{"", "10.0.0.11", true},
	} {
		lists := trustedAt(doveconf.Parse(c.config), &v1.Endpoint{Service: "imap", Host: "10.0.0.11", Port: 143})
		has := func(l trusted.List) bool { return trust.Has(l.Networks, trust.Single(netip.MustParseAddr(c.balancer))) }
		if got := slices.ContainsFunc(lists, has); got != c.want {
			t.Errorf("%q trusts %s: %v", c.config, c.balancer, got)
		}
	}
}
