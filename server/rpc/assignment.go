package rpc

import (
	"context"
	"slices"

	"roster/fsm"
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
	var sets []*v1.NodeAssignments
	for _, n := range nodes {
		set := fsm.Assignments(n)
		if r.GetService() != "" {
			set = onlyService(set, r.GetService())
		}
		if len(set.GetAssignments()) > 0 || r.GetService() == "" {
			sets = append(sets, set)
		}
	}
	sets, next, err := pageOf(sets, (*v1.NodeAssignments).GetNode, r)
	return &v1.ListAssignmentsResponse{Nodes: sets, Index: state.Index(), NextPageToken: next}, err
}

func onlyService(set *v1.NodeAssignments, service string) *v1.NodeAssignments {
	out := &v1.NodeAssignments{Node: set.GetNode(), Generation: set.GetGeneration(), Index: set.GetIndex()}
	for _, a := range set.GetAssignments() {
		if a.GetService() == service {
			out.Assignments = append(out.Assignments, a)
		}
	}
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
		m := &v1.WatchAssignmentsResponse{Index: c.index, Epoch: c.epoch, Reset_: c.reset}
		for _, id := range c.removed {
			if wanted(id) {
				m.Removed = append(m.Removed, id)
			}
		}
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
