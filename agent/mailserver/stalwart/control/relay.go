package control

import (
	"context"
	"fmt"
	"regexp"
	"strings"

	"roster/agent/mailserver/stalwart/registry"
	"roster/internal/mail/trust"
)

// RelaySetting is the expression that says which clients may send mail to other domains.
const RelaySetting = "allowRelaying"

// quotedAddress matches an address or a network in an expression, or the beginning of an IPv4 address.
var quotedAddress = regexp.MustCompile(`['"]([0-9A-Fa-f.:/]*[.:][0-9A-Fa-f.:/]*)['"]`)

// RelayNetworks returns the networks whose clients may be allowed to relay because of their address. complete
// is false if a condition tests the address in a way that names none, such as a lookup.
func RelayNetworks(ctx context.Context, c registry.Client) (networks []string, complete bool, _ error) {
	stage, err := c.Singleton(ctx, registry.RecipientStage)
	if err != nil {
		return nil, false, err
	}
	networks, complete = networksIn(stage.Inner(RelaySetting))
	return networks, complete, nil
}

// networksIn returns the addresses that the conditions of an expression name. It does not evaluate them, so a
// further condition beside an address does not take it off the list.
func networksIn(expression object) (networks []string, complete bool) {
	var conditions []string
	for _, match := range expression.Items("match") {
		if match.Text("then") != "false" {
			conditions = append(conditions, match.Text("if"), match.Text("then"))
		}
	}
	complete = true
	for _, condition := range append(conditions, expression.Text("else")) {
		if !strings.Contains(condition, "remote_ip") {
			continue
		}
		named := namedNetworks(condition)
		networks, complete = append(networks, named...), complete && len(named) > 0
	}
	return networks, complete
}

func namedNetworks(condition string) (all []string) {
	for _, found := range quotedAddress.FindAllStringSubmatch(condition, -1) {
		network, valid := trust.Network(found[1])
		if octets := strings.Split(strings.TrimSuffix(found[1], "."), "."); !valid && len(octets) < 4 { // as in starts_with(remote_ip, '10.0.')
			network, valid = trust.Network(fmt.Sprintf("%s%s/%d", strings.Join(octets, "."), strings.Repeat(".0", 4-len(octets)), 8*len(octets)))
		}
		if valid {
			all = append(all, network.String())
		}
	}
	return all
}
