package traffic

import (
	"maps"
	"slices"

	"roster/internal/health"
	traits "roster/internal/mail/service"
	"roster/internal/node"
	"roster/internal/slice"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// Answer returns the backends of all services that are assigned or in a pool, and what DNS needs
// beside them. The caller adds the members and the serial.
func (r *Rule) Answer() *v1.Traffic {
	answer := &v1.Traffic{Backends: r.backends(), FormerBackends: r.formerBackends(), Dns: r.Topology.GetDns(), Regions: r.regions()}
	if len(health.SenderDomains(r.Topology)) > 0 {
		// Nodes that fail their checks are listed too, since they pass SPF only then.
		addresses := slices.Concat(slice.Map(node.WithoutUnplaced(r.Nodes), node.SenderAddresses)...)
		answer.SenderAddresses = slices.Compact(slices.Sorted(slices.Values(addresses)))
	}
	return answer
}

func (r *Rule) backends() (all []*v1.Backend) {
	nodes := make(map[health.Group][]*v1.Node)
	for _, n := range r.Nodes {
		for _, claim := range n.GetClaims().GetServices() {
			if g := r.backendOf(n, claim.GetName()); !r.isLeftOut(n, g.Service) {
				nodes[g] = append(nodes[g], n)
			}
		}
	}
	stores := r.storesOfPools()
	for _, service := range slices.Sorted(maps.Keys(stores)) {
		for _, named := range r.withAliases(stores[service].names(service, r.Topology, nodes), nodes) {
			b := &v1.Backend{Name: named.name, Aliases: named.aliases, Service: service, Store: named.Store}
			for _, n := range nodes[named.Group] {
				b.Servers = append(b.Servers, r.server(n, service))
			}
			b.MixesUsers = health.OpenersWithoutGroups(nodes[named.Group]).Mixes(named.Store) != nil
			all = append(all, b)
		}
	}
	return all
}

func (r *Rule) server(n *v1.Node, service string) *v1.BackendServer {
	claim := node.Claim(n, service)
	s := &v1.BackendServer{
		Node: n.GetId(), Region: n.GetRegion(), Daemon: claim.GetDaemon(), Software: node.Daemon(n, claim.GetDaemon()).GetSoftware(),
		Endpoints: claim.GetEndpoints(), BalancerAddress: n.GetClaims().GetBalancerAddress(), AgentCapability: n.GetAgentCapability(),
		Assigned: node.Assignment(n, service) != nil, Verdict: r.Verdict(n, service),
		GetsClients: r.GetsClients(n, service), AwaitsTest: r.AwaitsTest(n, service),
		Trust: node.Daemon(n, claim.GetDaemon()).GetTrust(), Certificates: webCertificates(n, claim),
	}
	r.SetWeights(s, n, service, 0)
	return s
}

// webCertificates returns what a balancer needs to verify a web service. It verifies no other service.
func webCertificates(n *v1.Node, claim *v1.ServiceClaim) []*v1.MailCertificate {
	if !traits.Of(claim.GetName()).Web {
		return nil
	}
	return slice.Map(node.Daemon(n, claim.GetDaemon()).GetCertificates(), func(c *v1.MailCertificate) *v1.MailCertificate {
		return &v1.MailCertificate{Ports: c.GetPorts(), Names: c.GetNames(), SelfSigned: c.GetSelfSigned()}
	})
}

// regions returns the regions that have names in DNS, sorted.
func (r *Rule) regions() []string {
	all := slices.Concat(slice.Map(node.WithoutUnplaced(r.Nodes), (*v1.Node).GetRegion), slice.Map(r.Former, (*storev1.FormerPlace).GetRegion))
	all = slices.AppendSeq(all, maps.Keys(r.Topology.GetDns().GetBalancers()))
	for _, pool := range r.Topology.GetPools() {
		all = append(all, pool.GetWhere()["region"].GetValues()...)
	}
	slices.Sort(all)
	return slices.DeleteFunc(slices.Compact(all), func(region string) bool { return region == "" })
}
