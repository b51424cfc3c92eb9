package rpc

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"

	"roster/fsm"
	"roster/fsm/whatif"
	"roster/internal/health"
	"roster/internal/node"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
	"roster/server/traffic/backends"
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
	e.markClients(state, endpoints)
	return &v1.ListEndpointsResponse{Endpoints: endpoints, Index: state.Index(), NextPageToken: next}, err
}

// backends returns the source of the rule of who gets clients.
func (m *Member) backends() *backends.Source { return cmp.Or(m.Backends, new(backends.Source)) }

func (e *Endpoints) markClients(state *fsm.State, endpoints []*v1.Endpoint) {
	rule := e.backends().Rule(state)
	for _, at := range endpoints {
		n := state.Node(at.GetNode())
		at.Verdict, at.GetsClients = rule.Verdict(n, at.GetService()), new(rule.GetsClients(n, at.GetService()))
	}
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
	if node.Assignment(n, service) == nil {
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
	doubts := &doubtfulNodes{source: e.backends()}
	more := func(state *fsm.State) []*v1.Node {
		began := time.Now()
		nodes := doubts.changed(state)
		pause.For(stream.Context(), 4*time.Since(began)) // a large cluster that changes gets time for other work
		return nodes
	}
	return watchNodesAnd(stream.Context(), e.Machine, r.GetAfterIndex(), r.GetEpoch(), more, func(c change) error {
		m := &v1.WatchEndpointsResponse{Index: c.index, Epoch: c.epoch, Removed: c.removed, Reset_: c.reset}
		var all []*v1.Endpoint
		for _, n := range c.nodes {
			endpoints := fsm.Endpoints(n)
			m.Nodes, all = append(m.Nodes, &v1.NodeEndpoints{Node: n.GetId(), Index: n.GetIndex(), Endpoints: endpoints}), append(all, endpoints...)
		}
		e.markClients(c.state, all)
		return stream.Send(m)
	})
}

// doubtfulNodes follows the sick, silent and expired services for one watch. Whether they get clients
// depends on other nodes, so it can change while their own records stay the same.
type doubtfulNodes struct {
	source *backends.Source
	rule   *whatif.Traffic
	// told says whether each of them got clients in the last state. The key is node and service.
	told map[[2]string]bool
}

// changed returns the nodes with such a service that the watcher may see wrongly.
func (d *doubtfulNodes) changed(state *fsm.State) (nodes []*v1.Node) {
	before, told := d.rule, d.told
	if d.rule = d.source.Rule(state); d.rule == before {
		return nil
	}
	d.told = map[[2]string]bool{}
	for _, n := range state.Nodes() {
		differs := false
		for _, a := range n.GetAssignments() {
			if health.Of(n, a.GetService()).MayLoseClients || health.IsSilent(n) {
				key := [2]string{n.GetId(), a.GetService()}
				d.told[key] = d.rule.GetsClients(n, a.GetService())
				was, known := told[key]
				differs = differs || !known || was != d.told[key]
			}
		}
		if differs {
			nodes = append(nodes, n)
		}
	}
	return nodes
}
