package agent

import (
	"context"
	"net/netip"

	"roster/agent/balancer"
	"roster/internal/diagnosis"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// openBalancerPort opens the port for load balancers, if the config has one. serve answers
// until its context ends.
func (a *Agent) openBalancerPort() (serve func(context.Context), err error) {
	if a.cfg.Balancer == nil {
		return func(context.Context) {}, nil
	}
	l, err := listen(a.cfg, a.cfg.Balancer.GetListen())
	if err != nil {
		return nil, diagnosis.Errorf("%w; fix: correct `balancer.listen` in the agent's config", err)
	}
	mayAsk := append(a.balancers(), networksOf(a.cfg.Balancer.GetHealthChecks())...)
	return func(ctx context.Context) { balancer.Serve(ctx, l, mayAsk, a.answer) }, nil
}

// balancers returns the networks in `balancer.allow`.
func (a *Agent) balancers() []netip.Prefix { return networksOf(a.cfg.Balancer.GetAllow()) }

func networksOf(texts []string) []netip.Prefix {
	return slice.Map(texts, func(text string) netip.Prefix {
		network, _ := balancer.Network(text) // the config is valid
		return network
	})
}

// answer says whether a service gets new clients. It needs no member.
func (a *Agent) answer(service string) balancer.Answer {
	claim := slice.Find(a.claims.GetServices(), (*v1.ServiceClaim).GetName, service)
	if claim == nil {
		return balancer.Answer{}
	}
	goal, _ := a.held.GoalOf(claim.GetDaemon())
	return a.monitor.Service(service).AnswerBalancer(goal)
}
