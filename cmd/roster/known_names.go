package main

import (
	"context"
	"slices"
	"strings"

	"roster/cmd/internal/connect"
	"roster/cmd/internal/exit"
	"roster/fsm"
	"roster/fsm/topology"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// With a misspelt name, an empty answer could look as if nothing is wrong. So if there
// is no result, these functions check whether the name exists.

// checkService returns an error if neither Roster, nor the topology, nor any
// node knows a service. It returns nil if it cannot find out.
func (sh *shell) checkService(ctx context.Context, link *connect.Link, service string) error {
	known := topology.KnownServices()
	if slices.Contains(known, service) {
		return nil
	}
	current, _ := call(ctx, sh, v1.NewTopologyServiceClient(link).GetTopology, &v1.GetTopologyRequest{Stale: true}) // there may be none
	known = append(known, slice.Map(current.GetEffective().GetServices(), (*v1.Service).GetName)...)
	nodes, err := list(ctx, sh, v1.NewNodeServiceClient(link).ListNodes, &v1.ListNodesRequest{Stale: true})
	if err != nil {
		return nil
	}
	for _, node := range nodes.GetNodes() {
		known = append(known, slice.Map(node.GetClaims().GetServices(), (*v1.ServiceClaim).GetName)...)
	}
	if slices.Contains(known, service) {
		return nil
	}
	slices.Sort(known)
	return exit.NotFoundf("no topology and no node knows a service %q\n  known are %s", service, strings.Join(slices.Compact(known), ", "))
}

// checkEventKind returns an error if no kind of event has this prefix.
func checkEventKind(begin string) error {
	kinds := fsm.EventKinds()
	if slices.ContainsFunc(kinds, func(kind string) bool { return strings.HasPrefix(kind, begin) }) {
		return nil
	}
	groups := slice.Map(kinds, func(kind string) string { return strings.SplitAfter(kind, ".")[0] })
	slices.Sort(groups)
	return exit.NotFoundf("no event kind begins with %q\n  they begin with %s", begin, strings.Join(slices.Compact(groups), ", "))
}
