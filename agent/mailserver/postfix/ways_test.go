package postfix

import (
	"net/netip"
	"testing"

	"roster/agent/mailserver/postfix/postconf"
	"roster/agent/mailserver/postfix/resolver"
	"roster/agent/watch/queue/mailflow"
)

func TestAHopSaysWhoseServersAWayLeadsTo(t *testing.T) {
	s := site{
		main: postconf.Values{"relayhost": "[relay.test]:587", "relay_transport": "smtp:[inner.test]"},
		own:  []netip.Addr{netip.MustParseAddr("192.0.2.7")},
	}
	for name, program := range map[string]string{"smtp": "smtp", "lmtp": "lmtp", "lda": "pipe", "retry": "error"} {
		s.services = append(s.services, postconf.Service{Name: name, Type: "unix", Program: program})
	}
	for hop, want := range map[resolver.Hop]mailflow.Kind{
		{Transport: "smtp", NextHop: "far.test"}:                                         mailflow.Outside,
		{Transport: "smtp", NextHop: "[customer.test]"}:                                  mailflow.Outside,
		{Transport: "retry", NextHop: "parked"}:                                          mailflow.Outside,
		{Transport: "smtp", NextHop: "[relay.test]:587"}:                                 mailflow.Relay,
		{Transport: "smtp", NextHop: "[inner.test]"}:                                     mailflow.Relay,
		{Transport: "lda", NextHop: "far.test"}:                                          mailflow.Mailboxes,
		{Transport: "lmtp", NextHop: "unix:private/lmtp"}:                                mailflow.Mailboxes,
		{Transport: "lmtp", NextHop: "inet:store.test:24", Flags: resolver.ClassVirtual}: mailflow.Mailboxes,
		{Transport: "smtp", NextHop: "[::1]:10024"}:                                      mailflow.Mailboxes,
		{Transport: "smtp", NextHop: "[192.0.2.7]:2525"}:                                 mailflow.Mailboxes,
	} {
		if got := s.wayOf(hop, "far.test"); got.Kind != want {
			t.Errorf("%v: %v, want the kind %v", hop, got, want)
		}
	}
	byMX := func(domain string) mailflow.Way {
		return s.wayOf(resolver.Hop{Transport: "smtp", NextHop: domain}, domain)
	}
	if byMX("a.test") != byMX("b.test") {
		t.Error("the internet is not one way")
	}
}
