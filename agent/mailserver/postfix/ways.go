package postfix

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"roster/agent/mailserver/postfix/postconf"
	"roster/agent/mailserver/postfix/resolver"
	"roster/agent/watch/queue"
	"roster/agent/watch/queue/mailflow"
)

// waysWithin limits the lookups of one sample. The ways of its further messages stay unknown.
const waysWithin = 2 * time.Second

// site has what tells the ways of a Postfix apart.
type site struct {
	main     postconf.Values
	services postconf.Services
	own      []netip.Addr
}

// routes returns the route to each of some recipients of a message. If Postfix does not answer, their ways are unknown.
func (s site) routes(ctx context.Context, e queuedEnvelope, recipients []string) []mailflow.Route {
	all := unknownRoutes(e, recipients)
	if e.filter != "" || len(recipients) == 0 {
		return all
	}
	hops, _ := resolver.Resolve(ctx, new(net.Dialer).DialContext, s.main, e.sender, recipients)
	for i, hop := range hops {
		all[i].Way = s.wayOf(hop, all[i].Domain)
	}
	return all
}

// unknownRoutes is like site.routes, without any lookup. It knows only the way to a filter.
func unknownRoutes(e queuedEnvelope, recipients []string) (all []mailflow.Route) {
	var way mailflow.Way
	if e.filter != "" {
		way = mailflow.Way{Kind: mailflow.Filter, Name: e.filter}
	}
	for _, address := range recipients {
		all = append(all, mailflow.Route{Domain: queue.Domain(address), Way: way})
	}
	return all
}

// wayOf returns the way of the mail for a domain.
func (s site) wayOf(hop resolver.Hop, domain string) mailflow.Way {
	program, name := s.services.Find(hop.Transport, "unix").Program, hop.Transport+":"+hop.NextHop
	switch {
	case program == "error": // it bounces or parks mail on purpose
		return mailflow.Way{Kind: mailflow.Outside, Name: name}
	case program != "smtp" && program != "lmtp":
		return mailflow.Way{Kind: mailflow.Mailboxes, Name: hop.Transport}
	case hop.IsOwnDomain(), s.isThisHost(hop.NextHop):
		return mailflow.Way{Kind: mailflow.Mailboxes, Name: name}
	case strings.EqualFold(hop.NextHop, domain): // the MX records decide
		return mailflow.Way{Kind: mailflow.Outside, Name: hop.Transport}
	case s.isRelay(hop):
		return mailflow.Way{Kind: mailflow.Relay, Name: hop.NextHop}
	}
	return mailflow.Way{Kind: mailflow.Outside, Name: name}
}

// isRelay reports whether main.cf itself names a hop. One from a table may be the server of a single customer.
func (s site) isRelay(hop resolver.Hop) bool {
	return slices.ContainsFunc([]string{"relayhost", "default_transport", "relay_transport"}, func(name string) bool {
		return strings.HasSuffix(s.main[name], hop.NextHop)
	})
}

// isThisHost reports whether a next hop is a socket or an address of this host.
func (s site) isThisHost(nextHop string) bool {
	host := strings.TrimPrefix(nextHop, "inet:")
	if name, _, err := net.SplitHostPort(host); err == nil {
		host = name
	}
	host = strings.TrimPrefix(strings.Trim(host, "[]"), "ipv6:")
	ip, _ := netip.ParseAddr(host) // a name gives no address
	return strings.HasPrefix(nextHop, "unix:") || host == "localhost" || ip.IsLoopback() || slices.Contains(s.own, ip)
}
