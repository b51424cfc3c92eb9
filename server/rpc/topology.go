package rpc

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"

	"google.golang.org/grpc/codes"

	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"

	"roster/fsm"
	"roster/fsm/planner"
	"roster/fsm/topology"
	"roster/fsm/whatif"
	"roster/server/rpc/rpcerror"
)

// Topology implements TopologyService.
type Topology struct {
	v1.UnimplementedTopologyServiceServer
	Member
}

// PlanTopology implements TopologyService.
func (t *Topology) PlanTopology(ctx context.Context, r *v1.PlanTopologyRequest) (*v1.PlanTopologyResponse, error) {
	state, err := t.read(ctx, r.GetStale())
	if err != nil {
		return nil, err
	}
	wanted, err := wantedTopology(state, r.GetSource(), r.GetFileName(), r.GetRevision())
	if err != nil {
		return nil, err
	}
	plan, err := runQueued(ctx, t.Leader.plans, func() (*v1.Plan, error) {
		c, err := planner.Cluster(state, state.Effective(), t.Leader.timeOf(state)).WithDrains(r.GetDrain(), r.GetUndrain())
		if err != nil {
			return nil, rpcerror.New(codes.NotFound, rpcerror.NotFound, "%s: `roster node list` shows those that registered", err)
		}
		plan, err := c.Plan(wanted.GetTopology())
		return plan, planError(err)
	})
	if err != nil {
		return nil, err
	}
	topology.Lines(r.GetFileName(), wanted.GetSource()).Mark(plan.GetConflicts())
	response := &v1.PlanTopologyResponse{Plan: plan, UpgradeNeeded: upgradeNeeded(state, wanted.GetTopology())}
	response.Changes, response.TextChanged = topology.DiffRevisions(state.Topology(), wanted)
	if len(r.GetSource()) > 0 || r.GetRevision() != 0 {
		response.Changes = append(response.Changes, newDefaults(state, wanted.GetTopology())...)
	}
	return response, nil
}

// newDefaults returns the defaults that a topology gets, and that were others when the one in force was applied.
func newDefaults(state *fsm.State, wanted *v1.Topology) []*v1.TopologyChange {
	if state.Topology() == nil {
		return nil
	}
	under := func(schema uint32) *v1.Topology {
		return topology.EffectiveOf(&v1.TopologyRevision{Topology: wanted, Schema: schema})
	}
	return topology.Diff(under(state.Topology().GetSchema()), under(state.Cluster().GetSchema()))
}

// upgradeNeeded returns why members or agents are too old for a topology, or nil.
func upgradeNeeded(state *fsm.State, wanted *v1.Topology) *v1.Reason {
	command := &storev1.Command{Command: &storev1.Command_ApplyTopology{ApplyTopology: &storev1.ApplyTopology{Topology: wanted}}}
	return state.RefuseNewerSchema(command).GetRefusal().GetReason()
}

// wantedTopology returns the topology that a request asks about, with its source. It is a
// file, a stored revision, or else the topology in force.
func wantedTopology(state *fsm.State, source []byte, fileName string, revision uint64) (*v1.TopologyRevision, error) {
	switch {
	case len(source) > 0:
		parsed, err := parse(state, fileName, source)
		return &v1.TopologyRevision{Topology: parsed, Source: source}, err
	case revision == 0 && state.Topology() == nil:
		return nil, errNoTopology
	default:
		return storedRevision(state, revision)
	}
}

// parse reads a file and checks that it is for this cluster.
func parse(state *fsm.State, fileName string, source []byte) (*v1.Topology, error) {
	fileName = cmp.Or(fileName, "topology")
	parsed, err := topology.ParseFor(fileName, source, state.Cluster().GetName())
	if err != nil {
		why := &v1.Reason{Code: string(rpcerror.BadTopology), Text: err.Error()}
		if first, is := errors.AsType[*topology.Error](err); is {
			why.Args = first.Args()
		}
		return nil, rpcerror.FromRefusal(&storev1.Refusal{Code: uint32(codes.InvalidArgument), Reason: why})
	}
	return parsed, nil
}

// ApplyTopology implements TopologyService.
func (t *Topology) ApplyTopology(ctx context.Context, r *v1.ApplyTopologyRequest) (*v1.ApplyTopologyResponse, error) {
	if len(r.GetSource()) == 0 {
		return nil, rpcerror.Invalid("source is empty: give the file")
	}
	state, err := t.read(ctx, false)
	if err != nil {
		return nil, err
	}
	parsed, err := parse(state, r.GetFileName(), r.GetSource())
	if err != nil {
		return nil, err
	}
	basis, err := basisIndex(r.GetBasis(), parsed)
	if err != nil {
		return nil, err
	}
	command := &storev1.ApplyTopology{
		Topology: parsed, Source: topology.Text(r.GetSource()), ExpectedRevision: r.ExpectedRevision, Basis: basis, FileName: r.GetFileName(),
		AllowStop: r.GetAllowStop(), AllowEnd: r.GetAllowEnd(), AllowShortage: r.GetAllowShortage(), AllowBelowFloor: r.GetAllowBelowFloor(),
	}
	result, err := t.Leader.write(ctx, r.GetRequestId(), command)
	return &v1.ApplyTopologyResponse{Revision: result.GetRevision(), Index: result.GetIndex(), Changed: result.GetChanged()}, err
}

// basisIndex returns the planning index in the basis of a plan. It is 0 if no plan is
// named.
func basisIndex(basis string, wanted *v1.Topology) (uint64, error) {
	if basis == "" {
		return 0, nil
	}
	index, ok := whatif.Pinned(basis, wanted)
	if !ok {
		return 0, rpcerror.New(codes.Aborted, rpcerror.StaleBasis, "%.80q is not the basis of a plan for this topology; plan again", basis)
	}
	return index, nil
}

// RollbackTopology implements TopologyService.
func (t *Topology) RollbackTopology(ctx context.Context, r *v1.RollbackTopologyRequest) (*v1.RollbackTopologyResponse, error) {
	if r.GetRevision() == 0 {
		return nil, rpcerror.Invalid("revision is missing: name the one to go back to (see `roster topology history`)")
	}
	state, err := t.read(ctx, false)
	if err != nil {
		return nil, err
	}
	command := &storev1.ApplyTopology{
		RollbackTo: r.GetRevision(), ExpectedRevision: r.ExpectedRevision,
		AllowStop: r.GetAllowStop(), AllowEnd: r.GetAllowEnd(), AllowShortage: r.GetAllowShortage(), AllowBelowFloor: r.GetAllowBelowFloor(),
	}
	// A missing revision is not an error here. The request may be a retry of a rollback
	// that succeeded before the revision was deleted, so the state machine decides.
	if kept := state.Revision(r.GetRevision()); kept != nil {
		if command.Basis, err = basisIndex(r.GetBasis(), kept.GetTopology()); err != nil {
			return nil, err
		}
	}
	result, err := t.Leader.write(ctx, r.GetRequestId(), command)
	return &v1.RollbackTopologyResponse{Revision: result.GetRevision(), Index: result.GetIndex()}, err
}

// GetTopology implements TopologyService.
func (t *Topology) GetTopology(ctx context.Context, r *v1.GetTopologyRequest) (*v1.GetTopologyResponse, error) {
	state, err := t.read(ctx, r.GetStale())
	if err != nil {
		return nil, err
	}
	revision, err := storedRevision(state, r.GetRevision())
	if err != nil {
		return nil, err
	}
	if revision == nil {
		return nil, rpcerror.New(codes.NotFound, rpcerror.NoTopology, "no topology was applied yet: `roster topology apply -f FILE`")
	}
	effective := topology.EffectiveOf(revision)
	return &v1.GetTopologyResponse{Revision: revision, Effective: effective, EffectiveSource: topology.Format(effective)}, nil
}

// storedRevision returns a revision, or an error if it is not stored any more. Number 0 means
// the revision in force, which is nil before the first topology.
func storedRevision(state *fsm.State, number uint64) (*v1.TopologyRevision, error) {
	if number == 0 {
		return state.Topology(), nil
	}
	if r := state.Revision(number); r != nil {
		return r, nil
	}
	kept := state.Revisions()
	if len(kept) == 0 {
		return nil, rpcerror.New(codes.NotFound, rpcerror.NotFound, "there is no revision %d: no topology was applied yet", number)
	}
	return nil, rpcerror.New(codes.NotFound, rpcerror.NotFound, "there is no revision %d: kept are %d to %d",
		number, kept[len(kept)-1].GetRevision(), kept[0].GetRevision())
}

// ListTopologyRevisions implements TopologyService.
func (t *Topology) ListTopologyRevisions(ctx context.Context, r *v1.ListTopologyRevisionsRequest) (*v1.ListTopologyRevisionsResponse, error) {
	state, err := t.read(ctx, r.GetStale())
	if err != nil {
		return nil, err
	}
	newestFirst := func(t *v1.TopologyRevision) string { return fmt.Sprintf("%020d", math.MaxUint64-t.GetRevision()) }
	revisions, next, err := pageOf(state.Revisions(), newestFirst, r)
	return &v1.ListTopologyRevisionsResponse{Revisions: revisions, NextPageToken: next}, err
}

// DiffTopology implements TopologyService.
func (t *Topology) DiffTopology(ctx context.Context, r *v1.DiffTopologyRequest) (*v1.DiffTopologyResponse, error) {
	state, err := t.read(ctx, r.GetStale())
	if err != nil {
		return nil, err
	}
	before, err := storedRevision(state, r.GetFromRevision())
	if err != nil {
		return nil, err
	}
	after, err := wantedTopology(state, r.GetSource(), r.GetFileName(), r.GetToRevision())
	if err != nil {
		return nil, err
	}
	return &v1.DiffTopologyResponse{Changes: topology.Diff(before.GetTopology(), after.GetTopology())}, nil
}
