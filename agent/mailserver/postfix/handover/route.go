package handover

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"net/netip"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"roster/agent/daemon/sockets"
	"roster/internal/diagnosis"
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

// Bits in the answer of Postfix's resolver.
const (
	resolveFailed = 1 << 3
	classLocal    = 1 << 8
	classAlias    = 1 << 9
	classVirtual  = 1 << 10
)

const resolveWithin = 20 * time.Second

// resolved is the answer of Postfix's resolver for one address.
type resolved struct {
	transport, nexthop string
	flags              int
}

// route returns the route of a resolved address. onHost reports whether a next hop is this host.
func (s settings) route(address string, r resolved, onHost func(nexthop string) bool) string {
	program, own := s.programs[r.transport], r.flags&(classLocal|classAlias|classVirtual) != 0
	sends := program == "smtp" || program == "lmtp"
	switch label, _, _ := strings.Cut(domainOf(address), "."); {
	case label == "localhost":
		return routeHost
	case !own && (program == "smtp" || r.transport == "retry"):
		return routeOut
	case sends && !onHost(r.nexthop):
		return routeServer + r.nexthop
	case program == "local" && s.main["mailbox_transport"] != "":
		return routeStore + s.main["mailbox_transport"]
	// An alias that a content filter has yet to expand resolves to an error.
	case sends, program == "virtual", r.flags&(classAlias|classVirtual) != 0 && program != "local":
		return routeStore + program + ":" + r.nexthop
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
	ctx, cancel := context.WithTimeout(ctx, resolveWithin)
	defer cancel()
	addresses, err := net.DefaultResolver.LookupNetIP(ctx, "ip", host)
	return err != nil || slices.ContainsFunc(addresses, func(a netip.Addr) bool { return len(sockets.Addresses(a.Unmap().String())) > 0 })
}

// routes returns the route and the next hop of each recipient. It asks the resolver of the running
// Postfix, as its queue manager does. No tool gives that answer, and only the resolver knows all tables.
func (s settings) routes(ctx context.Context, dial dialFunc, e envelope) (all []string, hops []resolved, err error) {
	defer func() {
		if err != nil {
			err = fmt.Errorf("ask Postfix for the route of a message: %w", err)
		}
	}()
	conn, err := dial(ctx, "unix", filepath.Join(s.main["queue_directory"], "private", s.main["rewrite_service_name"]))
	if err != nil {
		return nil, nil, err
	}
	defer func() { _ = conn.Close() }()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	answers := bufio.NewReader(conn)
	for _, to := range e.Recipients {
		_ = conn.SetDeadline(time.Now().Add(resolveWithin))
		if _, err := fmt.Fprintf(conn, "request\x00resolve\x00sender\x00%s\x00address\x00%s\x00\x00", e.Sender, to.Address); err != nil {
			return nil, nil, err
		}
		r, err := readResolved(answers)
		if err != nil {
			return nil, nil, err
		}
		hops = append(hops, r)
		all = append(all, s.route(to.Address, r, func(nexthop string) bool { return mayBeThisHost(ctx, nexthop) }))
	}
	return all, hops, ctx.Err() // a lookup that was ended gives a wrong route
}

// readResolved reads names and values that each end with a zero byte, up to an empty name.
func readResolved(from *bufio.Reader) (resolved, error) {
	values := make(map[string]string)
	for {
		name, err := from.ReadString(0)
		if err != nil {
			return resolved{}, err
		}
		if name == "\x00" {
			break
		}
		value, err := from.ReadString(0)
		if err != nil {
			return resolved{}, err
		}
		values[name[:len(name)-1]] = value[:len(value)-1] // of two values for flags, the last is that of the address
	}
	if values["protocol"] != "" {
		return readResolved(from) // since Postfix 3.6, a greeting comes first
	}
	flags, err := strconv.Atoi(values["flags"])
	if err != nil || flags&resolveFailed != 0 || values["transport"] == "" {
		return resolved{}, diagnosis.Errorf("a lookup failed; fix: see the log of trivial-rewrite")
	}
	return resolved{values["transport"], values["nexthop"], flags}, nil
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
