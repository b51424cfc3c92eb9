package agent

import (
	"context"
	"fmt"
	"net"
	"net/netip"

	"roster/agent/internal/balancer"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
	"roster/proto/strictyaml"
)

// usualBalancerPort is where a discovered config answers balancers.
const usualBalancerPort = ":7410"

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
	if len(c.Balancer.GetAllow()) == 0 {
		c.add(root, "list the addresses of your balancers, as `allow: [10.0.0.0/24]`", "no address may ask this port")
	}
	for i, text := range c.Balancer.GetAllow() {
		if _, err := balancer.Network(text); err != nil {
			c.add(root.To("allow").Item(i), "write an IP address, or a network such as 10.0.0.0/24", "%q is not an address or a network", text)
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

// openBalancerPort opens the port for load balancers, if the config has one. serve answers
// until its context ends.
func (a *Agent) openBalancerPort() (serve func(context.Context), err error) {
	if a.cfg.Balancer == nil {
		return func(context.Context) {}, nil
	}
	l, err := a.cfg.listen(a.cfg.Balancer.GetListen())
	if err != nil {
		return nil, fmt.Errorf("%w; fix: correct `balancer.listen` in the agent's config", err)
	}
	var allow []netip.Prefix
	for _, text := range a.cfg.Balancer.GetAllow() {
		network, _ := balancer.Network(text) // the config is valid
		allow = append(allow, network)
	}
	return func(ctx context.Context) { balancer.Serve(ctx, l, allow, a.answer) }, nil
}

// answer says whether a service gets new clients. It needs no member.
func (a *Agent) answer(service string) balancer.Answer {
	claim := slice.Find(a.claims.GetServices(), (*v1.ServiceClaim).GetName, service)
	if claim == nil {
		return balancer.Answer{}
	}
	t, _ := a.held.taskOf(claim.GetDaemon())
	return a.monitor.Service(service).AnswerBalancer(t.Task)
}
