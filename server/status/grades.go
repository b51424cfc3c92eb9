package status

import (
	"slices"

	"roster/fsm/eligible"
	"roster/fsm/placement"
	"roster/fsm/whatif"
	"roster/internal/health"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// HealthOf returns the health of each service that a node has or can run, with all signals.
func HealthOf(n *v1.Node) []*v1.ServiceHealth {
	services := slices.Concat(
		slice.Map(n.GetClaims().GetServices(), (*v1.ServiceClaim).GetName),
		slice.Map(n.GetAssignments(), (*v1.Assignment).GetService),
	)
	slices.Sort(services)
	return slice.Map(slices.Compact(services), func(service string) *v1.ServiceHealth { return health.Describe(n, service) })
}

// HealthNotGood returns the health of the assigned services of a node whose grade is not good.
func HealthNotGood(n *v1.Node) (all []*v1.ServiceHealth) {
	for _, a := range n.GetAssignments() {
		if health.Of(n, a.GetService()).Grade != health.Good {
			all = append(all, briefHealth(n, a.GetService()))
		}
	}
	return all
}

// briefHealth returns the health of a service with only the signal that gives the grade. That keeps an answer
// about thousands of nodes small.
func briefHealth(n *v1.Node, service string) *v1.ServiceHealth {
	out := health.Summary(n, service)
	if out.GetGrade() != health.Good.Proto() {
		out.Signals = []*v1.Signal{health.Worst(n, service)}
	}
	return out
}

// Spares returns the nodes without services that could take some over, with the health of those services.
func Spares(c *whatif.Cluster) (spares []*v1.Spare) {
	idle := slice.Filter(c.Nodes, func(n *v1.Node) bool { return len(n.GetAssignments()) == 0 && eligible.OnNode(n) == eligible.Yes })
	if len(idle) == 0 {
		return nil
	}
	rules, err := eligible.New(c.Topology, c.Topology.GetPools(), c.Nodes, c.Now, nil)
	if err != nil {
		return nil // nothing can be placed, and status says why
	}
	for _, n := range rules.Nodes(idle) {
		spare := &v1.Spare{Node: n.GetId()}
		for _, service := range couldTake(rules, &n) {
			spare.Services = append(spare.Services, briefHealth(n.Node, service))
		}
		if len(spare.GetServices()) > 0 {
			spares = append(spares, spare)
		}
	}
	slices.SortFunc(spares, func(a, b *v1.Spare) int { return placement.Compare(a.GetNode(), b.GetNode()) })
	return spares
}

// couldTake returns the services that the topology allows on a node, in a slot or as a stand-in.
func couldTake(rules *eligible.Rules, n *eligible.Node) (services []string) {
	for _, pool := range rules.Pools {
		if rules.Fits(eligible.Ask{Node: n, Pool: pool}) == eligible.Yes {
			services = append(services, pool.GetServices()...)
		}
	}
	for _, service := range rules.Services {
		if rules.Fits(eligible.Ask{Node: n, Service: service}) == eligible.Yes {
			services = append(services, service.GetName())
		}
	}
	slices.Sort(services)
	return slices.Compact(services)
}
