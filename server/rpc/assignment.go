package rpc

import (
	"context"
	"iter"
	"slices"

	"roster/fsm"
	"roster/internal/node"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// Assignments implements AssignmentService.
type Assignments struct {
	v1.UnimplementedAssignmentServiceServer
	Member
}

// ListAssignments implements AssignmentService.
func (a *Assignments) ListAssignments(ctx context.Context, r *v1.ListAssignmentsRequest) (*v1.ListAssignmentsResponse, error) {
	state, err := a.read(ctx, r.GetStale())
	if err != nil {
		return nil, err
	}
	nodes := state.Nodes()
	if r.GetNode() != "" {
		if state.Node(r.GetNode()) == nil {
			return nil, unknownNode(r.GetNode())
		}
		nodes = []*v1.Node{state.Node(r.GetNode())}
	}
	sets, next, err := pageFrom(func(last string) iter.Seq[*v1.NodeAssignments] {
		return setsOf(itemsFrom(nodes, (*v1.Node).GetId, last), r.GetService())
	}, (*v1.NodeAssignments).GetNode, r)
	return &v1.ListAssignmentsResponse{Nodes: sets, Index: state.Index(), NextPageToken: next}, err
}

// setsOf returns the assignments of nodes. If service is not empty, it returns only that
// service, and leaves out the nodes without it.
func setsOf(nodes []*v1.Node, service string) iter.Seq[*v1.NodeAssignments] {
	return func(yield func(*v1.NodeAssignments) bool) {
		for _, n := range nodes {
			if service != "" && node.Assignment(n, service) == nil {
				continue
			}
			set := fsm.Assignments(n)
			if service != "" {
				set = onlyService(set, service)
			}
			if !yield(set) {
				return
			}
		}
	}
}

func onlyService(set *v1.NodeAssignments, service string) *v1.NodeAssignments {
	out := &v1.NodeAssignments{Node: set.GetNode(), Generation: set.GetGeneration(), Index: set.GetIndex()}
	out.Assignments = slice.Filter(set.GetAssignments(), func(a *v1.Assignment) bool { return a.GetService() == service })
	if slices.Contains(set.GetReady(), service) {
		out.Ready = []string{service}
	}
	return out
}

// WatchAssignments implements AssignmentService. It sends only nodes whose
// assignments changed, or whose ready services changed.
func (a *Assignments) WatchAssignments(r *v1.WatchAssignmentsRequest, stream v1.AssignmentService_WatchAssignmentsServer) error {
	wanted := func(id string) bool { return r.GetNode() == "" || r.GetNode() == id }
	return watchNodes(stream.Context(), a.Machine, r.GetAfterIndex(), r.GetEpoch(), func(c change) error {
		m := &v1.WatchAssignmentsResponse{Index: c.index, Epoch: c.epoch, Reset_: c.reset, Removed: slice.Filter(c.removed, wanted)}
		for _, n := range c.nodes {
			if wanted(n.GetId()) && n.GetAssignmentIndex() > c.after {
				m.Nodes = append(m.Nodes, fsm.Assignments(n))
			}
		}
		if !c.first && !c.reset && len(m.GetNodes())+len(m.GetRemoved()) == 0 {
			return nil
		}
		return stream.Send(m)
	})
}
