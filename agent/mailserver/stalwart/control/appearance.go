package control

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"roster/agent/mailserver/stalwart/local"
	"roster/agent/mailserver/stalwart/registry"
	filev1 "roster/proto/roster/file/v1"
)

// Sender returns how a process appears to receivers. An error beside a result says what it may lack.
func Sender(ctx context.Context, p local.Process, c registry.Client) (*filev1.SenderConfig, error) {
	a := api{c}
	system, err := a.Singleton(ctx, registry.System)
	strategy, err2 := a.Singleton(ctx, registry.OutboundStrategy)
	routes, err3 := a.List(ctx, registry.Route)
	connections, err4 := a.List(ctx, registry.ConnectionStrategy)
	if err := cmp.Or(err, err2, err3, err4); err != nil {
		return nil, err
	}
	routes, connections = chosen(strategy.Inner("route"), "'mx'", routes), chosen(strategy.Inner("connection"), "'default'", connections)
	helo := cmp.Or(system.Text("defaultHostname"), hostnameOf(p))
	direct := slices.IndexFunc(routes, func(r object) bool { return r.Text("@type") != "Relay" && r.Text("@type") != "Local" })
	if direct < 0 && routes[0].Text("host") != "" {
		return &filev1.SenderConfig{Helo: helo, RelayHost: routes[0].Text("host")}, nil
	}
	if len(connections) > 1 || connections[0] == nil {
		err = errors.New("an expression chooses Stalwart's connection strategy, so it may send from other addresses")
	}
	return sources(connections[0], routes[max(0, direct)].Text("ipLookupStrategy"), helo), err
}

// chosen returns the objects that an expression can name, that of `else` first. One is nil if its
// name is computed.
func chosen(expression object, usual string, all []object) (found []object) {
	named := map[string]object{usual: {}, "'local'": {"@type": "Local"}} // Stalwart has these built in
	for _, o := range all {
		named["'"+o.Text("name")+"'"] = o
	}
	found = append(found, named[cmp.Or(expression.Text("else"), usual)])
	for _, match := range expression.Items("match") {
		found = append(found, named[match.Text("then")])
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
		own := slices.DeleteFunc(connection.Items("localIps"), func(o object) bool {
			return strings.Contains(o.Text("localIp"), ":") != (family.unspecified == "::")
		})
		if len(own) == 0 {
			own = []object{{"localIp": family.unspecified}}
		}
		for _, o := range own {
			s.Addresses = append(s.Addresses, o.Text("localIp"))
			s.Helo = cmp.Or(s.GetHelo(), o.Text("ehloHostname"), connection.Text("ehloHostname"), helo)
		}
	}
	return s
}
