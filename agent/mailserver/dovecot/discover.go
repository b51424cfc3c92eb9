package dovecot

import (
	"context"
	"net/netip"
	"path/filepath"
	"strconv"

	"roster/agent/host/hosttool"
	"roster/agent/mailserver/discover"
	"roster/agent/mailserver/dovecot/doveconf"
	v1 "roster/proto/roster/v1"
)

// Runs implements mailserver.Discoverer.
func (*Server) Runs(program string, _ []string) bool { return filepath.Base(program) == "dovecot" }

// Discover implements mailserver.Discoverer.
func (s *Server) Discover(ctx context.Context, p discover.Process, _ *discover.Daemon) (discover.Offers, error) {
	file := p.Flag("-c")
	if err := p.AsRoot(); err != nil && file != "" {
		return nil, err
	}
	return s.discoverIn(ctx, file)
}

func (s *Server) discoverIn(ctx context.Context, file string) (discover.Offers, error) {
	settings, err := doveconf.New(file, hosttool.With(s.daemon.Runner())).Named(ctx, "ssl", "service")
	if err != nil {
		return nil, discover.Unreadable(err)
	}
	ports := offersByPort(settings)
	return func(address netip.AddrPort) []discover.Offer { return ports[int(address.Port())] }, nil
}

// offeredBy has Roster's service for each of Dovecot's.
var offeredBy = map[string]string{
	"imap-login": "imap", "pop3-login": "pop3", "managesieve-login": "managesieve", "submission-login": "submission", "lmtp": "lmtp",
}

func offersByPort(settings *doveconf.Section) map[int][]discover.Offer {
	ports := map[int][]discover.Offer{}
	for _, service := range settings.Each("service") {
		for _, listener := range service.Each("inet_listener") {
			o := discover.Offer{Service: offeredBy[service.Name]}
			if listener.Get("ssl") == "yes" {
				o.TLS = v1.Tls_TLS_IMPLICIT
			} else if settings.Get("ssl") != "no" && o.Service != "lmtp" {
				o.TLS = v1.Tls_TLS_STARTTLS
			}
			if listener.Get("haproxy") == "yes" {
				o.Proxy = v1.ProxyProtocol_PROXY_PROTOCOL_V2
			}
			if port, _ := strconv.Atoi(listener.Get("port")); o.Service != "" {
				ports[port] = []discover.Offer{o}
			}
		}
	}
	return ports
}
