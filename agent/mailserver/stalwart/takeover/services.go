package takeover

import (
	"maps"
	"net/netip"
	"slices"
	"strings"

	"roster/agent/mailserver/discover"
	"roster/agent/mailserver/stalwart"
	"roster/agent/mailserver/stalwart/control"
	"roster/agent/mailserver/stalwart/local"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// defaultListeners are those that Stalwart creates at its first start.
var defaultListeners = []local.Listener{
	{Protocol: "smtp", Bind: []string{"[::]:25"}},
	{Protocol: "smtp", Bind: []string{"[::]:465"}, ImplicitTLS: true},
	{Protocol: "imap", Bind: []string{"[::]:993"}, ImplicitTLS: true},
	{Protocol: "pop3", Bind: []string{"[::]:995"}, ImplicitTLS: true},
	{Protocol: "manageSieve", Bind: []string{"[::]:4190"}},
	{Protocol: "http", Bind: []string{"[::]:443"}, ImplicitTLS: true},
	{Protocol: "http", Bind: []string{"[::]:8080"}},
}

// servicesOf returns the services with ports that a Stalwart will have on this host. hosts are as in discover.Find.
func servicesOf(s control.Survey, hosts []string) []*filev1.ServiceConfig {
	listeners := s.Listeners
	if len(listeners) == 0 {
		listeners = defaultListeners
	}
	offers := make(map[netip.AddrPort][]discover.Offer)
	for _, l := range listeners {
		for _, address := range addressesOf(l) {
			for _, service := range servicesAt(l, address.Port(), listeners) {
				offer := discover.Offer{Service: service, TLS: tlsOf(l), Proxy: headerAt(s, address.Port())}
				if service == "webdav" {
					offer.Path = stalwart.DavPath
				}
				offers[address] = append(offers[address], offer)
			}
		}
	}
	d := discover.Daemon{Config: &filev1.DaemonConfig{}, Listens: slices.Collect(maps.Keys(offers))}
	d.AddEndpoints(func(address netip.AddrPort) []discover.Offer { return offers[address] }, hosts)
	return d.Config.GetServices()
}

// addressesOf returns where a listener accepts connections. One at all addresses of IPv6 takes IPv4 too.
func addressesOf(l local.Listener) (all []netip.AddrPort) {
	for _, bind := range l.Bind {
		address, err := netip.ParseAddrPort(bind)
		if err != nil {
			continue
		}
		if all = append(all, address); address.Addr() == netip.IPv6Unspecified() {
			all = append(all, netip.AddrPortFrom(netip.IPv4Unspecified(), address.Port()))
		}
	}
	return all
}

// servicesAt returns the services of a listener. The web services share their ports, unless the agents have
// created listeners for WebDAV alone.
func servicesAt(l local.Listener, port uint16, all []local.Listener) []string {
	isFor := func(service string) func(local.Listener) bool {
		return func(l local.Listener) bool { return strings.HasPrefix(l.Name, "roster-"+service+"-") }
	}
	protocol := strings.ToLower(l.Protocol)
	if protocol == "http" && !slices.ContainsFunc(all, isFor("webdav")) && !isFor("exchange")(l) {
		return []string{"jmap", "webdav"}
	}
	for service := range local.Protocols {
		if isFor(service)(l) {
			return []string{service}
		}
	}
	switch {
	case protocol == "http":
		return []string{"jmap"}
	case protocol == "smtp" && discover.UsualSMTP[port] != "":
		return []string{discover.UsualSMTP[port]}
	case local.Protocols[protocol] != "":
		return []string{protocol}
	}
	return nil
}

func tlsOf(l local.Listener) v1.Tls {
	switch {
	case l.ImplicitTLS:
		return v1.Tls_TLS_IMPLICIT
	case l.Protocol == "http" || l.Protocol == "lmtp":
		return v1.Tls_TLS_UNSPECIFIED
	}
	return v1.Tls_TLS_STARTTLS
}

func headerAt(s control.Survey, port uint16) v1.ProxyProtocol {
	if proxied, known := s.Proxied[uint32(port)]; proxied || !known && s.Proxied[0] {
		return v1.ProxyProtocol_PROXY_PROTOCOL_V2
	}
	return v1.ProxyProtocol_PROXY_PROTOCOL_UNSPECIFIED
}
