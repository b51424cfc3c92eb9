package rpc

import (
	"cmp"
	"context"
	"net"
	"net/netip"
	"slices"

	"roster/fsm"
	"roster/internal/slice"
	"roster/internal/thishost"
	"roster/proto/hostport"
	v1 "roster/proto/roster/v1"
	"roster/server/channel"
)

// membersOn returns the members that stop with the hosts of the nodes. The report of a node that
// is not up may be old, so it also compares the addresses of that node with those of the members.
func membersOn(ctx context.Context, state *fsm.State, nodes ...*v1.Node) []*v1.Member {
	var reported, hosts []string
	for _, n := range nodes {
		reported = append(reported, n.GetHostMembers()...)
		if n.GetState() != v1.NodeState_NODE_STATE_UP {
			hosts = append(hosts, hostsOf(n)...)
		}
	}
	var machines map[string][]string
	if len(hosts) > 0 {
		machines = machinesOf(ctx, slices.Concat(append(slice.Map(state.Members(), memberHosts), hosts)...))
	}
	stopping := map[string]bool{}
	for _, host := range hosts {
		for _, machine := range machines[host] {
			stopping[machine] = true
		}
	}
	stops := func(host string) bool {
		return slices.ContainsFunc(machines[host], func(machine string) bool { return stopping[machine] })
	}
	return slice.Filter(state.Members(), func(m *v1.Member) bool {
		return slices.Contains(reported, m.GetId()) || slices.ContainsFunc(memberHosts(m), stops)
	})
}

// machinesOf returns each host's name and addresses, in a uniform spelling. A name that DNS
// does not know still equals itself.
func machinesOf(ctx context.Context, hosts []string) map[string][]string {
	hosts = slices.Compact(slices.Sorted(slices.Values(hosts)))
	hosts = slices.DeleteFunc(hosts, func(host string) bool { return hostport.Machine(host) == "" })
	resolve := func(host string) []string {
		found, _ := thishost.Resolve(ctx, host)
		return append(slice.Map(found, netip.Addr.String), hostport.Machine(host))
	}
	machines := map[string][]string{}
	for i, spellings := range channel.AskAll(hosts, resolve) {
		machines[hosts[i]] = spellings
	}
	return machines
}

// hostsOf returns the hosts in a node's endpoints, and the address that its agent called from.
func hostsOf(n *v1.Node) []string {
	hosts := []string{n.GetAddress()}
	for _, claim := range n.GetClaims().GetServices() {
		hosts = append(hosts, slice.Map(claim.GetEndpoints(), (*v1.Endpoint).GetHost)...)
	}
	return slices.DeleteFunc(hosts, func(host string) bool { return hostport.Machine(host) == "" })
}

func memberHosts(m *v1.Member) []string {
	api, _, _ := net.SplitHostPort(m.GetAddress())
	raft, _, _ := net.SplitHostPort(m.GetRaftAddress())
	return []string{api, raft}
}

func memberName(m *v1.Member) string { return cmp.Or(m.GetName(), m.GetId()) }
