package rpc

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"roster/fsm"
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
	var endpoints []*v1.Endpoint
	for _, n := range state.Nodes() {
		for _, endpoint := range fsm.Endpoints(n) {
			if r.GetService() == "" || r.GetService() == endpoint.GetService() {
				endpoints = append(endpoints, endpoint)
			}
		}
	}
	key := func(e *v1.Endpoint) string {
		return fmt.Sprintf("%s %s %s %05d %s", e.GetService(), e.GetNode(), e.GetHost(), e.GetPort(), e.GetPath())
	}
	slices.SortFunc(endpoints, func(a, b *v1.Endpoint) int { return strings.Compare(key(a), key(b)) })
	endpoints, next, err := pageOf(endpoints, key, r)
	return &v1.ListEndpointsResponse{Endpoints: endpoints, Index: state.Index(), NextPageToken: next}, err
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
