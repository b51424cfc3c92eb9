package rpc

import (
	"context"
	"fmt"
	"iter"
	"slices"
	"strings"

	"roster/fsm"
	"roster/fsm/record"
	v1 "roster/proto/roster/v1"
)

// Endpoints implements EndpointService.
type Endpoints struct {
	v1.UnimplementedEndpointServiceServer
	Member
}

// ListEndpoints implements EndpointService.
func (e *Endpoints) ListEndpoints(ctx context.Context, r *v1.ListEndpointsRequest) (*v1.ListEndpointsResponse, error) {
	state, err := e.read(ctx, r.GetStale())
	if err != nil {
		return nil, err
	}
	endpoints, next, err := pageFrom(func(last string) iter.Seq[*v1.Endpoint] {
		return endpointsFrom(state.Nodes(), r.GetService(), last)
	}, endpointKey, r)
	return &v1.ListEndpointsResponse{Endpoints: endpoints, Index: state.Index(), NextPageToken: next}, err
}

// endpointKey sorts endpoints by service, node and address.
func endpointKey(e *v1.Endpoint) string {
	return fmt.Sprintf("%s %s %s %05d %s", e.GetService(), e.GetNode(), e.GetHost(), e.GetPort(), e.GetPath())
}

// endpointsFrom returns endpoints in the order of their keys, from the service and node of
// the key last on. If only is not empty, it returns those of that service. The nodes are
// sorted by id, so only the endpoints of one service on one node need a sort.
func endpointsFrom(nodes []*v1.Node, only, last string) iter.Seq[*v1.Endpoint] {
	service, rest, _ := strings.Cut(last, " ")
	node, _, _ := strings.Cut(rest, " ")
	if only != "" && only != service {
		service, node = only, ""
	}
	return func(yield func(*v1.Endpoint) bool) {
		for {
			for _, n := range itemsFrom(nodes, (*v1.Node).GetId, node) {
				for _, e := range sortedEndpoints(n, service) {
					if !yield(e) {
						return
					}
				}
			}
			if only != "" {
				return
			}
			if service, node = serviceAfter(nodes, service), ""; service == "" {
				return
			}
		}
	}
}

func sortedEndpoints(n *v1.Node, service string) []*v1.Endpoint {
	if record.Assignment(n, service) == nil {
		return nil
	}
	endpoints := slices.DeleteFunc(fsm.Endpoints(n), func(e *v1.Endpoint) bool { return e.GetService() != service })
	slices.SortFunc(endpoints, func(a, b *v1.Endpoint) int { return strings.Compare(endpointKey(a), endpointKey(b)) })
	return endpoints
}

// serviceAfter returns the next assigned service by name, or "" after the last one.
func serviceAfter(nodes []*v1.Node, service string) (next string) {
	for _, n := range nodes {
		for _, a := range n.GetAssignments() {
			if name := a.GetService(); name > service && (next == "" || name < next) {
				next = name
			}
		}
	}
	return next
}

// WatchEndpoints implements EndpointService.
func (e *Endpoints) WatchEndpoints(r *v1.WatchEndpointsRequest, stream v1.EndpointService_WatchEndpointsServer) error {
	return watchNodes(stream.Context(), e.Machine, r.GetAfterIndex(), r.GetEpoch(), func(c change) error {
		m := &v1.WatchEndpointsResponse{Index: c.index, Epoch: c.epoch, Removed: c.removed, Reset_: c.reset}
		for _, n := range c.nodes {
			m.Nodes = append(m.Nodes, &v1.NodeEndpoints{Node: n.GetId(), Index: n.GetIndex(), Endpoints: fsm.Endpoints(n)})
		}
		return stream.Send(m)
	})
}
