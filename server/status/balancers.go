package status

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"roster/fsm"
	"roster/internal/health"
	"roster/internal/slice"
	"roster/proto/enum"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/status/problems"
)

// Clients dial the balancer, so it is a part of each service. This file counts the balancers that take clients.

const (
	portUnknown   = v1.PortState_PORT_STATE_UNSPECIFIED
	portOpen      = v1.PortState_PORT_STATE_OPEN
	portStalled   = v1.PortState_PORT_STATE_STALLED
	portUnreached = v1.PortState_PORT_STATE_UNREACHED
)

// Balancers returns the state of each balancer whose renderer names its ports.
func Balancers(state *fsm.State) (all []*v1.Balancer) {
	for _, r := range state.Renderers() {
		if len(r.GetPorts()) == 0 {
			continue
		}
		b := &v1.Balancer{Name: r.GetName(), Ports: slice.Map(r.GetPorts(), func(p *v1.BalancerPort) *v1.BalancerPort { return asTested(p, r) })}
		if slices.ContainsFunc(b.GetPorts(), portFails) {
			b.State = v1.BalancerState_BALANCER_STATE_FAILS
		} else if slices.ContainsFunc(b.GetPorts(), func(p *v1.BalancerPort) bool { return p.GetState() == portOpen }) {
			b.State = v1.BalancerState_BALANCER_STATE_WORKS
		}
		all = append(all, b)
	}
	return all
}

// asTested returns a port with the result of the leader's test, which is newer than the renderer's report.
func asTested(p *v1.BalancerPort, r *v1.Renderer) *v1.BalancerPort {
	if r.GetTested() == portUnknown || p.GetState() == portUnknown {
		return p
	}
	p = proto.CloneOf(p)
	p.State = r.GetTested()
	return p
}

func portFails(p *v1.BalancerPort) bool { return p.GetState() > portOpen }

// failedBalancers returns one problem for each balancer with a port that takes no clients.
func (t *sources) failedBalancers() []*problem {
	fails := func(b *v1.Balancer) bool { return b.GetState() == v1.BalancerState_BALANCER_STATE_FAILS }
	return some(slice.Filter(t.s.GetBalancers(), fails), t.failedBalancer)
}

func (t *sources) failedBalancer(b *v1.Balancer) *problem {
	var ports []uint32
	var cutOff, waiting, served, others []string
	how := portUnknown
	for _, p := range slice.Filter(b.GetPorts(), portFails) {
		ports, how = append(ports, p.GetPort()), max(how, p.GetState())
		switch instead := t.balancersBeside(p); {
		case len(instead) == 0:
			cutOff = append(cutOff, p.GetService())
		case p.GetState() == portStalled: // these clients have not gone to another balancer
			waiting = append(waiting, p.GetService())
		default:
			served, others = append(served, p.GetService()), append(others, instead...)
		}
	}
	works := func(b *v1.Balancer) bool { return b.GetState() == v1.BalancerState_BALANCER_STATE_WORKS }
	args := []string{"name", b.GetName(), "how", enum.Word(how), "ports", listOfPorts(slices.Compact(slices.Sorted(slices.Values(ports))))}
	if all := t.s.GetBalancers(); len(all) > 1 {
		args = append(args, "working", reasons.Number(len(slice.Filter(all, works))), "total", reasons.Number(len(all)))
	}
	p := fault(reasons.New(reasons.BalancerFails, args...))
	p.Effects = nil
	if len(cutOff) > 0 {
		p.Effects = append(p.Effects, reasons.New(reasons.EffectUnserved, "services", sortedList(cutOff), "balancer", reasons.Flag(true), "unreached", reasons.Flag(how == portUnreached)))
	}
	if len(waiting) > 0 {
		p.Effects = append(p.Effects, reasons.New(reasons.EffectMayFail, "services", sortedList(waiting)))
	}
	if len(p.Effects) > 0 {
		p.Severity = problems.FloorBroken
	} else {
		p.Effects = present(reasons.New(reasons.EffectServed, "services", sortedList(served), "balancers", sortedList(others)))
		p.Planned = t.isOnHostInWork(b)
	}
	return p.Is(balancerOf(b.GetName())...)
}

// balancersBeside returns the balancers that may take the clients of a port that fails.
func (t *sources) balancersBeside(failed *v1.BalancerPort) (names []string) {
	mayServe := func(p *v1.BalancerPort) bool {
		return p.GetBackend() == failed.GetBackend() && p.GetImplicitTls() == failed.GetImplicitTls() && !portFails(p)
	}
	for _, b := range t.s.GetBalancers() {
		if slices.ContainsFunc(b.GetPorts(), mayServe) {
			names = append(names, b.GetName())
		}
	}
	return names
}

// isOnHostInWork reports whether a balancer shares its host with a node that is away for planned work.
func (t *sources) isOnHostInWork(b *v1.Balancer) bool {
	addresses := slice.Find(t.in.State.Renderers(), (*v1.Renderer).GetName, b.GetName()).GetAddresses()
	return slices.ContainsFunc(t.f.nodes, func(n *v1.Node) bool { return t.f.away[n.GetId()] && slices.Contains(addresses, n.GetAddress()) })
}

// disabledServers names the ready nodes that an operator has disabled in a balancer. That is a fault only if the
// balancer has no other node for a service.
func (t *sources) disabledServers() []*problem {
	var all []*problem
	for _, r := range t.in.State.Renderers() {
		for _, d := range r.GetDisabled() {
			service := d.GetService()
			isLeft := func(n *v1.Node) bool { return health.Working(n, service) && !slices.Contains(d.GetNodes(), n.GetId()) }
			leavesNone := !slices.ContainsFunc(t.f.nodes, isLeft)
			p := faultIf(leavesNone, reasons.New(reasons.ServersDisabled, "name", r.GetName(), "services", service, "nodes", reasons.List(d.GetNodes()), "all", reasons.Flag(leavesNone)))
			p.Alike = problems.Except(p.Cause, "services")
			all = append(all, p.Follows(balancerOf(r.GetName())...))
		}
	}
	return problems.Limited(all)
}
