package postfix

import (
	"context"
	"net"
	"slices"
	"strings"

	"roster/agent/daemon/sockets"
	"roster/agent/mailserver/postfix/postconf"
)

// DeliversOnHost implements mailserver.Deliverer.
func (s *Server) DeliversOnHost(ctx context.Context) bool {
	main, err := s.conf().Main(ctx)
	if err != nil {
		return true
	}
	master, err := s.conf().Services(ctx)
	return err != nil || routing{main, master}.deliversOnHost()
}

// routing has the settings that say where mail goes.
type routing struct {
	main   postconf.Values
	master postconf.Services
}

func (r routing) deliversOnHost() bool {
	routes := r.routesOfDomains()
	if len(routes) > 0 && r.main["transport_maps"] != "" {
		return true // a table may choose any transport
	}
	return slices.ContainsFunc(routes, r.endsOnHost)
}

// routesOfDomains returns the transport of each class of domains for which Postfix takes mail.
func (r routing) routesOfDomains() (routes []string) {
	if r.hasDomains("virtual_mailbox_domains") {
		routes = append(routes, r.main["virtual_transport"])
	}
	if r.hasDomains("relay_domains") {
		routes = append(routes, r.main["relay_transport"])
	}
	// Aliases can lead to the accounts of this host. By default, their table is also the list of their domains.
	listsAliasDomains := r.main["virtual_alias_domains"] != r.main["virtual_alias_maps"]
	hasAliasDomains := r.hasDomains("virtual_alias_domains") && (listsAliasDomains || len(routes) == 0)
	if r.hasDomains("mydestination") || hasAliasDomains && r.main["mydestination"] != "" {
		routes = append(routes, r.main["local_transport"])
	}
	return routes
}

// hasDomains reports whether a list has more than names of this host. No other node takes mail for those.
func (r routing) hasDomains(list string) bool {
	own := r.main["myhostname"]
	short, _, _ := strings.Cut(own, ".")
	return slices.ContainsFunc(r.main.List(list), func(domain string) bool {
		return domain != own && domain != short && domain != "localhost" && !strings.HasPrefix(domain, "localhost.")
	})
}

// endsOnHost reports whether a route, such as lmtp:inet:10.0.0.5:24, gives mail to a program of this host.
func (r routing) endsOnHost(route string) bool {
	transport, nexthop, _ := strings.Cut(route, ":")
	switch r.master.Find(transport, "unix").Program {
	case "local":
		if next := r.main["mailbox_transport"]; next != "" && transportOf(next) != transport {
			return routing{postconf.Values{}, r.master}.endsOnHost(next)
		}
		return true
	case "smtp", "lmtp":
		return strings.HasPrefix(nexthop, "unix:") || isThisHost(strings.TrimPrefix(nexthop, "inet:"))
	case "error", "discard":
		return false
	}
	return true
}

// isThisHost reports whether a next hop, with or without a port, has an address of this host.
func isThisHost(nexthop string) bool {
	if host, _, err := net.SplitHostPort(nexthop); err == nil {
		nexthop = host
	}
	nexthop = strings.TrimPrefix(strings.Trim(nexthop, "[]"), "ipv6:")
	return nexthop != "" && len(sockets.Addresses(nexthop)) > 0
}
