package stalwart

import (
	"context"
	"errors"
	"slices"

	v1 "roster/proto/roster/v1"
)

// WarnProxyHeader means that `proxy_protocol` of the endpoints differs from Stalwart's settings.
const WarnProxyHeader = "STALWART_PROXY_HEADER"

// noNetwork is a trusted network that matches nothing.
const noNetwork = "255.255.255.255"

var (
	errHeaderExpected = errors.New("Stalwart waits for a PROXY header from its trusted proxies, and no endpoint says so, so a rendered balancer config would send none; " +
		"fix: add proxy_protocol: v2 to the endpoints in this agent's config")
	errHeaderUnexpected = errors.New("an endpoint has proxy_protocol, and Stalwart trusts no proxy, so it would ban a balancer that sends the header; " +
		"fix: add the balancer to proxyTrustedNetworks and restart Stalwart, or remove proxy_protocol")
)

// headerMismatch compares the endpoints with Stalwart's trusted proxies. Probes cannot see those,
// since they come from another address. It asks each process once.
func (v v016) headerMismatch(ctx context.Context, a api) error {
	trusts := a.trustsProxies.Load()
	if trusts == nil {
		system, err := a.singleton(ctx, "x:SystemSettings")
		listeners, err2 := a.list(ctx, "x:NetworkListener")
		if err != nil || err2 != nil {
			return nil // the check reports a lost database
		}
		trusts = new(len(system.inner("proxyTrustedNetworks")) > 0 || slices.ContainsFunc(listeners, func(l object) bool {
			own := l.inner("overrideProxyTrustedNetworks")
			return len(own) > 0 && !own.has(noNetwork)
		}))
		a.trustsProxies.Store(trusts)
	}
	switch says := slices.ContainsFunc(v.spec.Endpoints(nil), func(e *v1.Endpoint) bool { return e.GetProxyProtocol() > 0 }); {
	case *trusts && !says:
		return errHeaderExpected
	case says && !*trusts:
		return errHeaderUnexpected
	}
	return nil
}
