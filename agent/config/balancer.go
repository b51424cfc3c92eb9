package config

import (
	"net"
	"net/netip"
	"slices"

	"roster/agent/balancer"
	filev1 "roster/proto/roster/file/v1"
	"roster/proto/strictyaml"
)

// UsualBalancerPort is where an agent answers balancers, unless its config names another port.
const UsualBalancerPort = ":7410"

// Balancers returns the entries of `balancer.allow`, and then the other addresses of the hosts that have joined
// as a balancer.
func Balancers(c *filev1.BalancerConfig, joined []netip.Addr) []string {
	all := slices.Clone(c.GetAllow())
	for _, ip := range joined {
		if !slices.Contains(all, ip.String()) {
			all = append(all, ip.String())
		}
	}
	return all
}

// balancer checks the config of the port for load balancers.
func (c *checker) balancer() {
	if c.Balancer == nil {
		return
	}
	root := strictyaml.Path{"balancer"}
	if at, err := netip.ParseAddrPort(listenAddress(c.Balancer.GetListen())); err != nil || at.Port() == 0 {
		c.add(root.To("listen"), "write an IP address and a port, as `listen: 10.0.0.11:7410`, or `listen: \":7410\"` for all addresses",
			"%q is not an address to listen at", c.Balancer.GetListen())
	}
	c.networks(c.Balancer.GetAllow(), root.To("allow"))
	c.networks(c.Balancer.GetHealthChecks(), root.To("health_checks"))
}

// networks checks a list of addresses and networks.
func (c *checker) networks(all []string, at strictyaml.Path) {
	for i, text := range all {
		if _, err := balancer.Network(text); err != nil {
			c.add(at.Item(i), "write an IP address, or a network such as 10.0.0.0/24", "%q is not an address or a network", text)
		}
	}
}

// listenAddress spells out the address in ":PORT".
func listenAddress(text string) string {
	if host, port, err := net.SplitHostPort(text); err == nil && host == "" {
		return "[::]:" + port
	}
	return text
}
