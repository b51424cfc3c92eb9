package handover

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"roster/agent/daemon/sockets"
	"roster/agent/mailserver/postfix/resolver"
	"roster/internal/slice"
)

// A route says where the mail for one recipient ends up. Equal routes on two nodes lead to the same
// mailbox, with the exceptions that are named here.
const (
	// routeOut is mail that Postfix sends on. Its deliveries say where to, and how.
	routeOut = "out"
	// routeServer begins the route to a mailbox server on another host.
	routeServer = "server "
	// routeStore begins the route to a mailbox that this host writes. It is the same mailbox only
	// for nodes with the same store.
	routeStore = "store "
	// routeHost is mail for the host itself, such as its accounts and programs. It never moves.
	routeHost = "host"
)

// lookupWithin limits the search for the addresses of a next hop.
const lookupWithin = 20 * time.Second

// route returns the route of a resolved address. onHost reports whether a next hop is this host.
func (s settings) route(address string, r resolver.Hop, onHost func(nexthop string) bool) string {
	program, own := s.programs[r.Transport], r.IsOwnDomain()
	sends := program == "smtp" || program == "lmtp"
	switch label, _, _ := strings.Cut(domainOf(address), "."); {
	case label == "localhost":
		return routeHost
	case !own && (program == "smtp" || r.Transport == "retry"):
		return routeOut
	case sends && !onHost(r.NextHop):
		return routeServer + r.NextHop
	case program == "local" && s.main["mailbox_transport"] != "":
		return routeStore + s.main["mailbox_transport"]
	// An alias that a content filter has yet to expand resolves to an error.
	case sends, program == "virtual", r.Flags&(resolver.ClassAlias|resolver.ClassVirtual) != 0 && program != "local":
		return routeStore + program + ":" + r.NextHop
	}
	return routeHost
}

// mayBeThisHost reports whether the next hop of smtp or lmtp may be this host.
func mayBeThisHost(ctx context.Context, nexthop string) bool {
	if strings.HasPrefix(nexthop, "unix:") {
		return true
	}
	host := strings.TrimPrefix(nexthop, "inet:")
	if name, _, err := net.SplitHostPort(host); err == nil {
		host = name
	}
	host = strings.TrimPrefix(strings.Trim(host, "[]"), "ipv6:")
	ctx, cancel := context.WithTimeout(ctx, lookupWithin)
	defer cancel()
	addresses, err := net.DefaultResolver.LookupNetIP(ctx, "ip", host)
	return err != nil || slices.ContainsFunc(addresses, func(a netip.Addr) bool { return len(sockets.Addresses(a.Unmap().String())) > 0 })
}

// routes returns the route and the next hop of each recipient.
func (s settings) routes(ctx context.Context, dial dialFunc, e envelope) (all []string, hops []resolver.Hop, err error) {
	addresses := slice.Map(e.Recipients, func(to recipient) string { return to.Address })
	if hops, err = resolver.Resolve(ctx, dial, s.main, e.Sender, addresses); err == nil {
		for i, hop := range hops {
			all = append(all, s.route(addresses[i], hop, func(nexthop string) bool { return mayBeThisHost(ctx, nexthop) }))
		}
		err = ctx.Err() // a lookup that was ended gives a wrong route
	}
	if err != nil {
		return nil, nil, fmt.Errorf("ask Postfix for the route of a message: %w", err)
	}
	return all, hops, nil
}

// leavesSource returns why a message must not leave its node, whatever the target says, or nil.
func leavesSource(e envelope, sameStore bool) error {
	for _, r := range e.Recipients {
		if r.Route == routeHost || strings.HasPrefix(r.Route, routeStore) && !sameStore {
			return &Stay{Cause: Mailbox, Detail: domainOf(r.Address)}
		}
	}
	return nil
}

// fitsTarget returns why the Postfix with these settings would treat a message in another way than
// its source, or nil. routes are its own routes for the recipients.
func (s settings) fitsTarget(e envelope, routes []string) error {
	if e.Filter != "" && !slices.Contains(s.filters, e.Filter) {
		return &Stay{Cause: Filter, Detail: e.Filter}
	}
	for i, r := range e.Recipients {
		if r.Route != routes[i] {
			return &Stay{Cause: Route, Detail: domainOf(r.Address)}
		}
	}
	return nil
}
