package rpc

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/proto"

	"roster/fsm/floor"
	"roster/fsm/placement"
	"roster/fsm/planner"
	"roster/fsm/whatif"
	v1 "roster/proto/roster/v1"
	"roster/server/leader/scale"
	"roster/server/rpc/rpcerror"
	"roster/server/status"
)

// WhatIf implements WhatIfService, which answers questions about possible changes.
// Each answer is computed from one version of the state, and writes do not wait for
// it.
type WhatIf struct {
	v1.UnimplementedWhatIfServiceServer
	Member
	Members voterStatus
}

// cluster returns the live cluster, with the votes of its members. If the request has
// a file, cluster also returns the topology in it.
func (w *WhatIf) cluster(ctx context.Context, source []byte, fileName string, stale bool) (*whatif.Cluster, *v1.Topology, error) {
	state, err := w.read(ctx, stale)
	if err != nil {
		return nil, nil, err
	}
	effective := w.effective(state)
	c := planner.Cluster(state, effective, w.Leader.timeOf(state))
	c.Members = withVotes(ctx, state.Members(), w.Members)
	if len(source) > 0 {
		parsed, err := parse(state, fileName, source)
		return c, parsed, err
	}
	if effective == nil {
		return nil, nil, errNoTopology
	}
	return c, nil, nil
}

// simulationRequest is a request of Simulate or Survive.
type simulationRequest interface {
	GetSource() []byte
	GetFileName() string
	GetStale() bool
	GetNodes() []string
}

// simulate runs a query in the queue. If the request has a file or names nodes, the query
// gets the cluster as it would be after the rollout.
func simulate[T any](ctx context.Context, w *WhatIf, r simulationRequest, query func(*whatif.Cluster) (*T, error)) (*T, error) {
	c, top, err := w.simulated(ctx, r)
	if err != nil {
		return nil, err
	}
	return runQueued(ctx, w.Queries, func() (*T, error) {
		if top == nil {
			return query(c)
		}
		settled, err := c.Under(top)
		if err != nil {
			return nil, planError(err)
		}
		return query(settled)
	})
}

// simulated returns the cluster to simulate, and the topology to roll out first, if any.
// If the request names nodes, the cluster has only those nodes, healthy and undrained.
func (w *WhatIf) simulated(ctx context.Context, r simulationRequest) (*whatif.Cluster, *v1.Topology, error) {
	c, top, err := w.cluster(ctx, r.GetSource(), r.GetFileName(), r.GetStale())
	if err != nil || len(r.GetNodes()) == 0 {
		return c, top, err
	}
	named := map[string]bool{} // a request may have a million ids
	for _, id := range r.GetNodes() {
		named[id] = true
	}
	var nodes []*v1.Node
	for _, n := range c.Nodes {
		if named[n.GetId()] {
			nodes = append(nodes, &v1.Node{
				Id: n.GetId(), Claims: n.GetClaims(), Region: n.GetRegion(), Zone: n.GetZone(), Labels: n.GetLabels(), Capacity: n.GetCapacity(), Assignments: n.GetAssignments(),
			})
		}
	}
	if len(nodes) == 0 {
		return nil, nil, rpcerror.Invalid("none of the nodes is registered: `roster node list` shows all")
	}
	simulated, err := whatif.Offline(nodes, nil, c.Now)
	if err == nil {
		simulated.Members = c.Members
	}
	return simulated, cmp.Or(top, c.Topology), err
}

// withVotes returns copies of the members with the fields Voter and State filled in.
func withVotes(ctx context.Context, members []*v1.Member, from voterStatus) []*v1.Member {
	voters := from.voters()
	silent := from.unavailable(ctx, voters)
	shown := make([]*v1.Member, len(members))
	for i, m := range members {
		shown[i] = proto.CloneOf(m)
		shown[i].Voter, shown[i].State = slices.Contains(voters, m.GetId()), v1.MemberState_MEMBER_STATE_UP
		if slices.Contains(silent, m.GetId()) {
			shown[i].State = v1.MemberState_MEMBER_STATE_SILENT
		}
	}
	return shown
}

// Simulate implements WhatIfService.
func (w *WhatIf) Simulate(ctx context.Context, r *v1.SimulateRequest) (*v1.SimulateResponse, error) {
	if len(r.GetFail()) == 0 {
		return nil, rpcerror.Invalid("fail is empty: name what fails, as `node-3`, `zone:a1`, `region:b` or `member:m2`")
	}
	return simulate(ctx, w, r, func(c *whatif.Cluster) (*v1.SimulateResponse, error) {
		answer, err := c.Simulate(r.GetFail(), r.GetWithReturn())
		if err != nil && !errors.Is(err, placement.ErrImpossible) {
			return nil, rpcerror.Invalid("%s", err.Error())
		}
		return answer, planError(err)
	})
}

// Survive implements WhatIfService.
func (w *WhatIf) Survive(ctx context.Context, r *v1.SurviveRequest) (*v1.SurviveResponse, error) {
	return simulate(ctx, w, r, func(c *whatif.Cluster) (*v1.SurviveResponse, error) {
		answer := c.Survive(whatif.SurviveOptions{Pairs: !r.GetWithoutPairs(), Stop: func() bool { return ctx.Err() != nil }})
		if ctx.Err() != nil { // the answer may be nil
			return nil, toStatus(ctx.Err())
		}
		if len(r.GetNodes()) == 0 { // named nodes lose their reports
			answer.Spares = status.Spares(c)
		}
		if len(r.GetSource()) == 0 && len(r.GetNodes()) == 0 { // figures exist only for the cluster as it is
			answer.Warnings = scale.LossWarnings(c.Topology, c.Nodes, w.figuresFor(ctx, c.Sizes))
		}
		return answer, toStatus(ctx.Err())
	})
}

// Explain implements WhatIfService.
func (w *WhatIf) Explain(ctx context.Context, r *v1.ExplainRequest) (*v1.ExplainResponse, error) {
	if ofPool := r.GetPool() != ""; ofPool != (r.GetService() == "") || ofPool != (r.GetNode() == "") {
		return nil, rpcerror.Invalid("service and node are needed, or only a pool: `roster explain imap node-3`")
	}
	c, top, err := w.cluster(ctx, r.GetSource(), r.GetFileName(), r.GetStale())
	if err != nil {
		return nil, err
	}
	if top != nil {
		// The nodes stay as they are. Only the wanted topology comes from the file.
		effective := c.Effective(top)
		c.Floors = floor.Advance(c.Floors, effective, floor.PartsOf(c.Floors), floor.CountServers(c.Nodes, c.Floors))
		c.Topology, c.Prefer, c.Sizes = effective, nil, c.SizesUnder(effective)
	}
	return runQueued(ctx, w.Leader.plans, func() (*v1.ExplainResponse, error) {
		answer, err := c.Answer(r)
		switch {
		case errors.Is(err, whatif.ErrUnknownPool):
			return nil, rpcerror.New(codes.NotFound, rpcerror.NotFound, "%s: `roster topology get` shows the pools", err)
		case errors.Is(err, placement.ErrUnknownNode):
			return nil, rpcerror.New(codes.NotFound, rpcerror.NotFound, "%s", err)
		case errors.Is(err, placement.ErrUnknownService):
			return nil, rpcerror.New(codes.NotFound, rpcerror.NotFound, "%s: no pool of the topology has it, and no node serves it", err)
		}
		if err == nil && top == nil { // figures exist only for the cluster as it is
			answer.Load = w.judgement().Explain(w.Machine.State(), r, c.Now)
		}
		return answer, planError(err)
	})
}
