package traffic

import (
	"maps"
	"slices"

	"roster/internal/health"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// Before schema 6, the MTAs of a service had one name in DNS, wherever they delivered. Their tables may pass
// each message to the right host, and Roster cannot read those. So such a name keeps its nodes, and status
// asks the operator.

// isKeptMTA reports whether a service delivers on its host, and was there before the upgrade.
func isKeptMTA(n *v1.Node, service string) bool {
	return slices.Contains(n.GetKeptServices(), service) && node.Claim(n, service).GetDeliversTo() != ""
}

// formerBackends returns the backends from before the upgrade whose nodes in DNS are now in several backends.
func (r *Rule) formerBackends() []*v1.Backend {
	if r.Topology.GetDns() == nil || !slices.ContainsFunc(r.Nodes, r.hasChangedBackend) {
		return nil
	}
	before := *r
	before.ignoresKeptDeliveries = true
	return slice.Filter(before.backends(), func(b *v1.Backend) bool {
		groups := map[health.Group]bool{}
		for _, n := range r.published(b) {
			groups[r.backendOf(n, b.GetService())] = true
		}
		return len(groups) > 1
	})
}

// hasChangedBackend reports whether the deliveries of a kept MTA decide its backend.
func (r *Rule) hasChangedBackend(n *v1.Node) bool {
	return slices.ContainsFunc(n.GetKeptServices(), func(service string) bool {
		return isKeptMTA(n, service) && r.backendOf(n, service).Store != ""
	})
}

// published returns the nodes to which the name of a backend leads, or will lead again after their drain.
func (r *Rule) published(b *v1.Backend) []*v1.Node {
	isAssigned := map[string]bool{}
	for _, s := range b.GetServers() {
		isAssigned[s.GetNode()] = s.GetAssigned()
	}
	return slice.Filter(r.Nodes, func(n *v1.Node) bool {
		assigned, isServer := isAssigned[n.GetId()]
		return isServer && (assigned || drained(n)) && node.InDNS(r.Topology.GetDns(), n, b.GetService())
	})
}

// MixedNames returns a fault if a name in DNS leads to MTAs that deliver into different stores, or nil.
func (r *Rule) MixedNames() *v1.Reason {
	services, ids := map[string]bool{}, map[string]bool{}
	for _, b := range r.formerBackends() {
		mtas := slice.Filter(r.published(b), func(n *v1.Node) bool { return isKeptMTA(n, b.GetService()) })
		if !r.choosesStore(mtas, b.GetService()) {
			continue
		}
		services[b.GetService()] = true
		for _, n := range mtas {
			ids[n.GetId()] = true
		}
	}
	if len(services) == 0 {
		return nil
	}
	return reasons.New(reasons.NameMixesStores,
		"services", reasons.List(slices.Sorted(maps.Keys(services))), "nodes", reasons.List(slices.Sorted(maps.Keys(ids))))
}

// choosesStore reports whether the address that a sender takes from DNS decides which store gets its mail.
// If all MTAs are behind the balancers of one region, those decide, and their renderers report that.
func (r *Rule) choosesStore(mtas []*v1.Node, service string) bool {
	if len(mtas) == 0 {
		return false
	}
	first := mtas[0]
	hasOtherStore := slices.ContainsFunc(mtas, func(n *v1.Node) bool { return r.backendOf(n, service) != r.backendOf(first, service) })
	hasOtherRegion := slices.ContainsFunc(mtas, func(n *v1.Node) bool { return n.GetRegion() != first.GetRegion() })
	isBalanced := len(r.Topology.GetDns().GetBalancers()[first.GetRegion()].GetValues()) > 0
	return hasOtherStore && (hasOtherRegion || !isBalanced)
}
