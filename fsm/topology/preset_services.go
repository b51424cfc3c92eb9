package topology

import (
	"fmt"
	"slices"

	"roster/internal/mail/service"
	"roster/internal/slice"
	"roster/proto/english"
	v1 "roster/proto/roster/v1"
)

// poolServices returns all services that the pools of a preset may have, without tasks.
func (o PresetOptions) poolServices() []string {
	return o.extend(modelTemplates[0].pools)[0].services
}

// leftOut returns the services that none of the nodes can run. An empty list of nodes says nothing
// about the services of a site, so it leaves out none.
func (o PresetOptions) leftOut(nodes []*v1.Node) (services []string) {
	if len(nodes) == 0 {
		return nil
	}
	for _, service := range o.poolServices() {
		runsIt := func(n *v1.Node) bool { return canRun(n, []string{service}) }
		if !slices.ContainsFunc(nodes, runsIt) {
			services = append(services, service)
		}
	}
	return services
}

// adapt returns the pools with the added services, and without the services that are left out.
// It drops each pool that then has no service. The other pools keep their shares.
func (o PresetOptions) adapt(pools []poolTemplate, leftOut []string) (kept []poolTemplate) {
	for _, p := range o.extend(pools) {
		p.services = slice.Filter(p.services, func(service string) bool { return !slices.Contains(leftOut, service) })
		if len(p.services) > 0 {
			kept = append(kept, p)
		}
	}
	return kept
}

// offerExchange reports whether some nodes list exchange, and all that can run jmap do. If only some
// did, a pool with both services would lose the others.
func offerExchange(nodes []*v1.Node) bool {
	lists := func(n *v1.Node) bool {
		return slice.Find(n.GetClaims().GetServices(), (*v1.ServiceClaim).GetName, service.Exchange) != nil
	}
	lacks := func(n *v1.Node) bool { return canRun(n, []string{"jmap"}) && !lists(n) }
	return slices.ContainsFunc(nodes, lists) && !slices.ContainsFunc(nodes, lacks)
}

// errNoService returns the error for nodes that can run none of the services of a preset.
func errNoService(services []string) error {
	return fmt.Errorf("%w: no node can run %s\n  fix: add one of these services to a node, or write your own pools",
		ErrTooFewNodes, english.Or(services))
}
