package control

import (
	"context"
	"net/http"
	"net/netip"
	"strconv"

	"roster/agent/mailserver/stalwart/admin"
	"roster/agent/mailserver/stalwart/registry"
)

// Allowed returns the networks that Stalwart never bans, and those that it has banned.
func Allowed(ctx context.Context, c registry.Client) (allowed, blocked []netip.Prefix, err error) {
	for kind, into := range map[registry.Kind]*[]netip.Prefix{registry.AllowedIP: &allowed, registry.BlockedIP: &blocked} {
		found, err := c.All(ctx, kind)
		if err != nil {
			return nil, nil, err
		}
		for _, o := range found {
			*into = append(*into, admin.ParseNetwork(o.Text("address"))...)
		}
	}
	return allowed, blocked, nil
}

// Exempt returns the calls that protect addresses from bans.
func Exempt(addresses []netip.Addr) []admin.Request {
	create := make(object)
	for i, ip := range addresses {
		create[strconv.Itoa(i)] = object{"address": ip.String()}
	}
	return []admin.Request{{Method: http.MethodPost, Path: "/jmap/", Body: registry.Request(
		[]any{registry.AllowedIP.Method("set"), object{"create": create}, "0"},
		[]any{registry.Action.Method("set"), object{"create": object{"r": object{"@type": "ReloadSettings"}}}, "1"},
	)}}
}
