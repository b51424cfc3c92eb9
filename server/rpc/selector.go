package rpc

import (
	"fmt"
	"slices"
	"strings"

	"google.golang.org/grpc/codes"

	"roster/fsm"
	"roster/fsm/location"
	"roster/fsm/topology"
	"roster/internal/maintenance"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
	"roster/server/rpc/rpcerror"
)

// selectNodes returns the nodes that the selectors name, sorted by id. Without selectors, these
// are all nodes. Each selector must match, since a misspelt one would leave hosts out.
func selectNodes(state *fsm.State, selectors []string) ([]*v1.Node, error) {
	hosts := slices.DeleteFunc(slices.Clone(state.Nodes()), func(n *v1.Node) bool { return n.GetRenamedTo() != "" })
	if len(selectors) == 0 {
		selectors = []string{"all"}
	}
	if len(selectors) > maintenance.MaxNodes {
		return nil, rpcerror.Invalid("nodes has %d entries; at most %d", len(selectors), maintenance.MaxNodes)
	}
	chosen := map[*v1.Node]bool{}
	for _, selector := range selectors {
		matches, err := matcherOf(state, selector)
		if err != nil {
			return nil, rpcerror.Invalid("nodes %.80q: %s", selector, err)
		}
		found := slice.Filter(hosts, matches)
		if len(found) == 0 {
			return nil, rpcerror.New(codes.NotFound, rpcerror.NotFound, "no node matches %.80q; fix: choose from `roster node list`", selector)
		}
		for _, n := range found {
			chosen[n] = true
		}
	}
	if len(chosen) > maintenance.MaxNodes {
		return nil, rpcerror.Invalid("%d nodes are chosen, and a maintenance has at most %d; fix: choose fewer, such as one zone", len(chosen), maintenance.MaxNodes)
	}
	return slices.DeleteFunc(hosts, func(n *v1.Node) bool { return !chosen[n] }), nil
}

// matcherOf reads a node id, a range of ids, or the scope of a freeze.
func matcherOf(state *fsm.State, selector string) (func(*v1.Node) bool, error) {
	kind, name, scoped := strings.Cut(selector, ":")
	assigned := func(field func(*v1.Assignment) string) func(*v1.Node) bool {
		return func(n *v1.Node) bool {
			return slices.ContainsFunc(n.GetAssignments(), func(a *v1.Assignment) bool { return name != "" && field(a) == name })
		}
	}
	switch {
	case selector == "all":
		return func(*v1.Node) bool { return true }, nil
	case !scoped:
		name = selector
	case kind == "pool":
		return assigned((*v1.Assignment).GetPool), nil
	case kind == "service":
		return assigned((*v1.Assignment).GetService), nil
	case kind == "region", kind == "zone":
		place, err := location.Resolve(selector, slices.Concat(location.Regions(state.Nodes()), location.Zones(state.Nodes())))
		return place.Has, err
	case kind != "node":
		return nil, fmt.Errorf("%.40q is an unknown kind; fix: write an id, a range such as mail-[1-5], all, node:ID, pool:NAME, service:NAME, region:NAME or zone:REGION/NAME", kind)
	}
	ids, err := topology.ExpandIDs(name)
	named := map[string]bool{}
	for _, id := range ids {
		if named[id] = true; state.Node(id) == nil {
			return nil, fmt.Errorf("there is no node %s; fix: choose from `roster node list`", id)
		}
	}
	return func(n *v1.Node) bool { return named[n.GetId()] }, err
}
