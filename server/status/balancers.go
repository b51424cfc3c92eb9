package status

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/proto"

	"roster/fsm"
	"roster/fsm/whatif"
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
func Balancers(state *fsm.State, rule *whatif.Traffic) []*v1.Balancer {
	return balancerRows(state, findDeadEnds(state, rule))
}

func balancerRows(state *fsm.State, ends deadEnds) (all []*v1.Balancer) {
	for _, r := range state.Renderers() {
		if len(r.GetPorts()) == 0 {
			continue
		}
		b := &v1.Balancer{Name: r.GetName(), Ports: slice.Map(r.GetPorts(), func(p *v1.BalancerPort) *v1.BalancerPort { return asTested(p, r) })}
		if len(ends.failedPorts(b)) > 0 {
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
	var cutOff, waiting, served, others []string
	how := portUnknown
	for _, p := range t.f.deadEnds.failedPorts(b) {
		how = max(how, p.GetState())
		switch instead := t.balancersBeside(p); {
		case len(instead) == 0:
			cutOff = append(cutOff, p.GetService())
		case p.GetState() == portStalled: // these clients have not gone to another balancer
			waiting = append(waiting, p.GetService())
		default:
			served, others = append(served, p.GetService()), append(others, instead...)
		}
	}
	p := fault(t.whyBalancerFails(b, how))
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
		p.Planned = how > portOpen && t.isOnHostInWork(b)
	}
	return p.Is(balancerOf(b.GetName())...)
}

// whyBalancerFails names the ports that take no clients. If all do, it names the services without a usable node. how
// is the worst state of these ports.
func (t *sources) whyBalancerFails(b *v1.Balancer, how v1.PortState) *v1.Reason {
	args := []string{"name", b.GetName()}
	if all := t.s.GetBalancers(); len(all) > 1 {
		works := func(b *v1.Balancer) bool { return b.GetState() == v1.BalancerState_BALANCER_STATE_WORKS }
		args = append(args, "working", reasons.Number(len(slice.Filter(all, works))), "total", reasons.Number(len(all)))
	}
	if ports := slice.Map(slice.Filter(b.GetPorts(), portFails), (*v1.BalancerPort).GetPort); len(ports) > 0 {
		slices.Sort(ports)
		return reasons.New(reasons.BalancerFails, append(args, "how", enum.Word(how), "ports", listOfPorts(slices.Compact(ports)))...)
	}
	failed, ownError := t.f.deadEnds.failedPorts(b), ""
	for _, p := range failed {
		ownError = cmp.Or(ownError, t.f.deadEnds.at(b, p).fault)
	}
	args = append(args, "services", sortedList(slice.Map(failed, (*v1.BalancerPort).GetService)))
	if ownError != "" {
		return reasons.With(reasons.New(reasons.BalancerHasNoNode, args...), reasons.Quote(ownError))
	}
	return reasons.New(reasons.BalancerHasNoNode, append(args, "server", failed[0].GetBackend()+"/"+t.f.deadEnds.at(b, failed[0]).node)...)
}

// balancersBeside returns the balancers that may take the clients of a port that fails.
func (t *sources) balancersBeside(failed *v1.BalancerPort) (names []string) {
	for _, b := range t.s.GetBalancers() {
		mayServe := func(p *v1.BalancerPort) bool {
			return p.GetBackend() == failed.GetBackend() && p.GetImplicitTls() == failed.GetImplicitTls() && !t.f.deadEnds.failsClients(b, p)
		}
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
			nodes, example := reasons.List(d.GetNodes()), service+"/"+cmp.Or(d.GetNodes()...)
			p := faultIf(leavesNone, reasons.New(reasons.ServersDisabled,
				"name", r.GetName(), "services", service, "nodes", nodes, "all", reasons.Flag(leavesNone), "server", example))
			p.Alike = r.GetName() + " " + nodes + " " + reasons.Flag(leavesNone)
			all = append(all, p.Follows(balancerOf(r.GetName())...))
		}
	}
	return problems.Limited(all)
}
