package control

import (
	"cmp"
	"context"
	"maps"
	"net/netip"
	"slices"

	"roster/agent/mailserver/stalwart/registry"
	"roster/internal/diagnosis"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// WarnProxyHeader means that `proxy_protocol` of the endpoints differs from Stalwart's settings.
const WarnProxyHeader = "STALWART_PROXY_HEADER"

// noNetwork is a trusted network that matches nothing.
const noNetwork = "255.255.255.255"

var (
	errHeaderExpected = diagnosis.Errorf("Stalwart waits for a PROXY header from its trusted proxies, and no endpoint says so, so a rendered balancer config would send none; " +
		"fix: add proxy_protocol: v2 to the endpoints in this agent's config")
	errHeaderUnexpected = diagnosis.Errorf("an endpoint has proxy_protocol, and Stalwart trusts no proxy, so it would ban a balancer that sends the header; " +
		"fix: add the balancer to proxyTrustedNetworks and restart Stalwart, or remove proxy_protocol")
)

// headerMismatch compares the endpoints with Stalwart's trusted proxies. Probes cannot see those,
// since they come from another address. It asks each process once.
func (ctl *Control) headerMismatch(ctx context.Context, a processAPI) error {
	if callers, _ := ctl.Callers(); len(callers.Balancers) > 0 && !ctl.IsForeign() {
		return nil // the agent's claims follow the process
	}
	trusts := a.trustsProxies.Load()
	if trusts == nil {
		ports, err := a.proxiedPorts(ctx)
		if err != nil {
			return nil // the check reports a lost database
		}
		trusts = new(slices.Contains(slices.Collect(maps.Values(ports)), true))
		a.trustsProxies.Store(trusts)
	}
	switch says := slices.ContainsFunc(ctl.Spec.Endpoints(nil), func(e *v1.Endpoint) bool { return e.GetProxyProtocol() > 0 }); {
	case *trusts && !says:
		return errHeaderExpected
	case says && !*trusts:
		return errHeaderUnexpected
	}
	return nil
}

// proxiedPorts says for each port whether it trusts a proxy. Port 0 has what listeners inherit.
func (a api) proxiedPorts(ctx context.Context) (map[uint32]bool, error) {
	system, err := a.Singleton(ctx, registry.System)
	listeners, err2 := a.List(ctx, registry.Listener)
	ports := map[uint32]bool{0: len(system.Inner("proxyTrustedNetworks")) > 0}
	for _, l := range listeners {
		own := l.Inner("overrideProxyTrustedNetworks")
		for bind := range l.Inner("bind") {
			if address, err := netip.ParseAddrPort(bind); err == nil {
				ports[uint32(address.Port())] = (ports[0] || len(own) > 0) && !own.Has(noNetwork)
			}
		}
	}
	return ports, cmp.Or(err, err2)
}

// MarkProxied sets `proxy_protocol` at the endpoints where Stalwart trusts a proxy.
func MarkProxied(ctx context.Context, c registry.Client, services []*filev1.ServiceConfig) error {
	ports, err := api{c}.proxiedPorts(ctx)
	for _, s := range services {
		for _, e := range s.GetEndpoints() {
			if proxied, known := ports[e.GetPort()]; err == nil && (proxied || !known && ports[0]) { // a container may publish another port
				e.ProxyProtocol = v1.ProxyProtocol_PROXY_PROTOCOL_V2
			}
		}
	}
	return err
}
