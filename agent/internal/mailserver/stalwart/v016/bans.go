package v016

import (
	"context"
	"net/http"
	"net/netip"
	"strconv"

	"roster/agent/internal/mailserver/stalwart/admin"
)

// Allowed returns the networks that Stalwart never bans, and those that it has banned.
func (v *Series) Allowed(ctx context.Context, c admin.Client) (allowed, blocked []netip.Prefix, err error) {
	return api{c}.allowed(ctx)
}

func (a api) allowed(ctx context.Context) (allowed, blocked []netip.Prefix, err error) {
	for kind, into := range map[string]*[]netip.Prefix{"x:AllowedIp": &allowed, "x:BlockedIp": &blocked} {
		found, err := a.all(ctx, kind, "address")
		if err != nil {
			return nil, nil, err
		}
		for _, o := range found {
			*into = append(*into, admin.ParseNetwork(o.text("address"))...)
		}
	}
	return allowed, blocked, nil
}

// Exempt returns the calls that protect addresses from bans.
func (v *Series) Exempt(addresses []netip.Addr) []admin.Request {
	create := make(object)
	for i, ip := range addresses {
		create[strconv.Itoa(i)] = object{"address": ip.String()}
	}
	return []admin.Request{{Method: http.MethodPost, Path: "/jmap/", Body: jmapRequest(
		[]any{"x:AllowedIp/set", object{"create": create}, "0"},
		[]any{"x:Action/set", object{"create": object{"r": object{"@type": "ReloadSettings"}}}, "1"},
	)}}
}
