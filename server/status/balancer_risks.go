package status

import (
	"net/netip"
	"slices"

	"roster/fsm"
	"roster/internal/mail/trust"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// balancerRisks returns the unsafe parts that the config of a balancer keeps or leaves out.
func balancerRisks(state *fsm.State) []*problem {
	var all []*problem
	for _, r := range state.Renderers() {
		if r.GetPlainToNodes() && len(r.GetRisks()) == 0 { // a renderer of 0.5.0 reports no more than that
			all = append(all, fault(reasons.New(reasons.BalancerSendsPlain, "name", r.GetName())))
		}
		for _, risk := range r.GetRisks() {
			p := fault(reasons.OfBalancerRisk(r.GetName(), risk))
			if risk.GetLeftOut() {
				p.Effects = []*v1.Reason{reasons.New(reasons.EffectMayFail)}
			}
			all = append(all, p)
		}
	}
	return all
}

// trustedBalancers returns the daemons that a stranger can reach with the trust of another host. Their agents
// know that also for a balancer without a renderer.
func trustedBalancers(nodes []*v1.Node, renderers []*v1.Renderer) []*problem {
	var all []*v1.Reason
	rendered := addressesOfBalancers(renderers)
	for _, n := range nodes {
		for _, d := range n.GetDaemons() {
			if d.GetTrust() == nil {
				continue
			}
			claims := slice.Filter(n.GetClaims().GetServices(), func(c *v1.ServiceClaim) bool { return c.GetDaemon() == d.GetName() })
			if services, setting := trust.Exposed(d.GetTrust(), claims); setting != "" {
				all = addNode(all, n, reasons.New(reasons.DaemonTrustsBalancer, "daemon", d.GetName(), "nodes", n.GetId(), "services", reasons.List(services), "list", setting))
			}
			for _, old := range trust.StillTrusting(d.GetTrust(), claims, rendered) {
				all = addNode(all, n, reasons.New(reasons.OldPortTrustsBalancer, "daemon", d.GetName(), "nodes", n.GetId(), "list", old.Setting,
					"balancers", reasons.List(old.Balancers), "ports", listOfPorts(old.Ports), "header_ports", listOfPorts(old.HeaderPorts)))
			}
			if ports := d.GetTrust().GetUnguardedPorts(); len(ports) > 0 {
				all = addNode(all, n, reasons.New(reasons.HeaderPortUnguarded, "daemon", d.GetName(), "nodes", n.GetId(), "ports", listOfPorts(ports)))
			}
		}
	}
	return some(all, fault)
}

func listOfPorts(ports []uint32) string { return reasons.List(slice.Map(ports, reasons.Number)) }

// addressesOfBalancers returns those that renderers have reported. A silent renderer has left its last file.
func addressesOfBalancers(renderers []*v1.Renderer) (all []netip.Addr) {
	for _, r := range renderers {
		for _, text := range r.GetAddresses() {
			if ip, err := netip.ParseAddr(text); err == nil {
				all = append(all, ip)
			}
		}
	}
	return all
}

// addNode adds the reason of a node to a list. If another node has the same one, that gets both nodes.
func addNode(all []*v1.Reason, n *v1.Node, r *v1.Reason) []*v1.Reason {
	i := slices.IndexFunc(all, func(has *v1.Reason) bool {
		differs := func(key string) bool { return has.GetArgs()[key] != r.GetArgs()[key] }
		return has.GetCode() == r.GetCode() && !slices.ContainsFunc([]string{"daemon", "services", "list", "ports", "balancers", "header_ports"}, differs)
	})
	if i < 0 {
		return append(all, r)
	}
	all[i].Args["nodes"] += "," + n.GetId()
	return all
}
