package agent

import (
	"context"
	"net"
	"net/netip"
	"time"

	"roster/agent/balancer"
	"roster/agent/config"
	"roster/internal/diagnosis"
	"roster/internal/slice"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

// listenAgainAfter is the pause after the usual port for balancers was taken.
const listenAgainAfter = 10 * time.Second

// openBalancerPort opens the port for load balancers, if the config has one. Otherwise the usual port opens once
// a host has joined as a balancer. serve answers until its context ends.
func (a *Agent) openBalancerPort() (serve func(context.Context), err error) {
	if a.cfg.Balancer == nil {
		return a.openUsualPort(), nil
	}
	l, err := listen(a.cfg, a.cfg.Balancer.GetListen())
	if err != nil {
		return nil, diagnosis.Errorf("%w; fix: correct `balancer.listen` in the agent's config", err)
	}
	a.tellsBalancers.Store(true)
	return func(ctx context.Context) { balancer.Serve(ctx, l, a.mayAsk, a.answer) }, nil
}

// openUsualPort tries at once, so that the first claims of a restarted agent have the port. The operator has not
// asked for this port, so the agent also works without it.
func (a *Agent) openUsualPort() (serve func(context.Context)) {
	var l net.Listener
	warned := false
	try := func() {
		opened, err := listen(a.cfg, config.UsualBalancerPort)
		if err == nil {
			l = opened
			a.tellsBalancers.Store(true)
			a.link.ClaimBalancerPort(config.UsualBalancerPort)
		} else if !warned {
			warned = true
			a.log.Warn("balancers cannot ask this agent; free the port, or name another one in `balancer.listen`", "error", err)
		}
	}
	select {
	case <-a.callers.FirstBalancer():
		try()
	default:
	}
	return func(ctx context.Context) {
		if l == nil {
			select {
			case <-a.callers.FirstBalancer():
				try()
			case <-ctx.Done():
			}
		}
		for l == nil && pause.For(ctx, listenAgainAfter) {
			try()
		}
		if l != nil {
			balancer.Serve(ctx, l, a.mayAsk, a.answer)
		}
	}
}

// balancerTexts returns the entries of `balancer.allow`, and the addresses of the hosts that have joined as a balancer.
func (a *Agent) balancerTexts() []string {
	joined, _ := a.callers.Now()
	return config.Balancers(a.cfg.Balancer, joined.Balancers)
}

func (a *Agent) balancers() []netip.Prefix { return networksOf(a.balancerTexts()) }

func (a *Agent) mayAsk() []netip.Prefix {
	return append(a.balancers(), networksOf(a.cfg.Balancer.GetHealthChecks())...)
}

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
