package v016

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"roster/agent/internal/mailserver/stalwart/admin"
	"roster/agent/internal/mailserver/stalwart/local"
	filev1 "roster/proto/roster/file/v1"
)

// Sender returns how a process appears to receivers. An error beside a result says what it may lack.
func (v *Series) Sender(ctx context.Context, p local.Process, c admin.Client) (*filev1.SenderConfig, error) {
	a := api{c}
	system, err := a.singleton(ctx, "x:SystemSettings")
	strategy, err2 := a.singleton(ctx, "x:MtaOutboundStrategy")
	routes, err3 := a.list(ctx, "x:MtaRoute")
	connections, err4 := a.list(ctx, "x:MtaConnectionStrategy")
	if err := cmp.Or(err, err2, err3, err4); err != nil {
		return nil, err
	}
	routes, connections = chosen(strategy.inner("route"), "'mx'", routes), chosen(strategy.inner("connection"), "'default'", connections)
	helo := cmp.Or(system.text("defaultHostname"), hostnameOf(p))
	direct := slices.IndexFunc(routes, func(r object) bool { return r.text("@type") != "Relay" && r.text("@type") != "Local" })
	if direct < 0 && routes[0].text("address") != "" {
		return &filev1.SenderConfig{Helo: helo, RelayHost: routes[0].text("address")}, nil
	}
	if len(connections) > 1 || connections[0] == nil {
		err = errors.New("an expression chooses Stalwart's connection strategy, so it may send from other addresses")
	}
	return sources(connections[0], routes[max(0, direct)].text("ipLookupStrategy"), helo), err
}

// chosen returns the objects that an expression can name, that of `else` first. One is nil if its
// name is computed.
func chosen(expression object, usual string, all []object) (found []object) {
	named := map[string]object{usual: {}, "'local'": {"@type": "Local"}} // Stalwart has these built in
	for _, o := range all {
		named["'"+o.text("name")+"'"] = o
	}
	found = append(found, named[cmp.Or(expression.text("else"), usual)])
	for _, match := range expression.items("match") {
		found = append(found, named[match.text("then")])
	}
	return found
}

// sources returns the addresses and the first EHLO name of a connection strategy.
func sources(connection object, families, helo string) *filev1.SenderConfig {
	s := &filev1.SenderConfig{}
	for _, family := range []struct{ unspecified, offWith string }{{"0.0.0.0", "v6Only"}, {"::", "v4Only"}} {
		if families == family.offWith {
			continue
		}
		own := slices.DeleteFunc(connection.items("sourceIps"), func(o object) bool {
			return strings.Contains(o.text("sourceIp"), ":") != (family.unspecified == "::")
		})
		if len(own) == 0 {
			own = []object{{"sourceIp": family.unspecified}}
		}
		for _, o := range own {
			s.Addresses = append(s.Addresses, o.text("sourceIp"))
			s.Helo = cmp.Or(s.GetHelo(), o.text("ehloHostname"), connection.text("ehloHostname"), helo)
		}
	}
	return s
}
