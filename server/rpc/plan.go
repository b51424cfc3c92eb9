package rpc

import (
	"context"
	"fmt"
	"math"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/proto"

	"roster/fsm"
	"roster/fsm/planner"
	"roster/fsm/rollout"
	"roster/internal/slice"
	"roster/proto/enum"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/load"
	"roster/server/rpc/rpcerror"
	"roster/server/trust/auth"
)

// Plans implements PlanService. The plans with moves depend only on the state, so each
// member computes them itself. Those that end sessions come from the leader.
type Plans struct {
	v1.UnimplementedPlanServiceServer
	Member
}

// ListPlans implements PlanService.
func (p *Plans) ListPlans(ctx context.Context, r *v1.ListPlansRequest) (*v1.ListPlansResponse, error) {
	state, err := p.read(ctx, r.GetStale())
	if err != nil {
		return nil, err
	}
	byCause := func(p *v1.ProposedPlan) string {
		return fmt.Sprintf("%d %s", math.MaxInt32-int32(p.GetCause()), p.GetId())
	}
	plans, err := p.proposed(ctx, state)
	if err != nil {
		return nil, err
	}
	plans, next, err := pageOf(plans, byCause, r)
	return &v1.ListPlansResponse{Plans: plans, Index: state.Index(), NextPageToken: next}, err
}

// proposed returns the plans that follow from a state.
func (p *Plans) proposed(ctx context.Context, state *fsm.State) ([]*v1.ProposedPlan, error) {
	return runQueued(ctx, p.Leader.plans, func() ([]*v1.ProposedPlan, error) {
		return append(planner.Proposed(state, p.Leader.timeOf(state)), load.Plans(state, p.judgement().Uneven)...), nil
	})
}

// GetPlan implements PlanService.
func (p *Plans) GetPlan(ctx context.Context, r *v1.GetPlanRequest) (*v1.GetPlanResponse, error) {
	if err := requireID("plan", r.GetId()); err != nil {
		return nil, err
	}
	state, err := p.read(ctx, r.GetStale())
	if err != nil {
		return nil, err
	}
	plans, err := p.proposed(ctx, state)
	if err != nil {
		return nil, err
	}
	plan := slice.Find(plans, (*v1.ProposedPlan).GetId, r.GetId())
	if plan == nil {
		return nil, rpcerror.New(codes.NotFound, rpcerror.NotFound, "there is no plan %s: %s", r.GetId(), proposedAdvice(plans))
	}
	return &v1.GetPlanResponse{Plan: plan, Index: state.Index()}, nil
}

// ApprovePlan implements PlanService.
func (p *Plans) ApprovePlan(ctx context.Context, r *v1.ApprovePlanRequest) (*v1.ApprovePlanResponse, error) {
	index, err := p.decide(ctx, r.GetRequestId(), r.GetId(), r.GetReason(), false)
	return &v1.ApprovePlanResponse{Index: index}, err
}

// RejectPlan implements PlanService.
func (p *Plans) RejectPlan(ctx context.Context, r *v1.RejectPlanRequest) (*v1.RejectPlanResponse, error) {
	index, err := p.decide(ctx, r.GetRequestId(), r.GetId(), r.GetReason(), true)
	return &v1.RejectPlanResponse{Index: index}, err
}

// decide records an operator's approval or rejection of a plan. It fails if the plan is
// no longer proposed, because Roster would now make moves that the operator has not seen.
func (p *Plans) decide(ctx context.Context, requestID, id, reason string, rejected bool) (uint64, error) {
	if err := requireID("plan", id); err != nil {
		return 0, err
	}
	if err := p.Leader.Fresh(ctx); err != nil {
		return 0, toStatus(err)
	}
	state, caller := p.Machine.State(), auth.Caller(ctx).URI()
	if index, ok := decided(state, caller, requestID, id, rejected); ok {
		return index, nil
	}
	plans, err := p.proposed(ctx, state)
	if err != nil {
		return 0, err
	}
	plan := slice.Find(plans, (*v1.ProposedPlan).GetId, id)
	switch {
	case plan == nil:
		return 0, rpcerror.New(codes.Aborted, rpcerror.StalePlan, "plan %s is not what is proposed now: %s", id, proposedAdvice(plans))
	case plan.GetState() == v1.PlanState_PLAN_STATE_OFF:
		return 0, rpcerror.New(codes.FailedPrecondition, rpcerror.NotAsked,
			"policy.%s is off, so plan %s is only shown: set it to `approve` or `auto` in the topology", enum.Word(plan.GetCause()), id)
	}
	result, err := p.Leader.write(ctx, requestID, &storev1.DecidePlan{
		Approval: &v1.Approval{Id: id, Cause: plan.GetCause(), Rejected: rejected, Moves: movesOf(plan.GetPlan()), Reason: reasons.Quote(reason)},
		Service:  plan.GetSessions().GetService(),
	})
	if rpcerror.Is(err, rpcerror.RequestIDReused) && p.Leader.Fresh(ctx) == nil {
		// The same request came twice at the same time. The two commands differ only in
		// the reasons of their moves.
		if index, ok := decided(p.Machine.State(), caller, requestID, id, rejected); ok {
			return index, nil
		}
	}
	return result.GetIndex(), err
}

// decided reports whether this request was already executed, and at which index. A retry
// cannot simply propose the same command again: the command contains the plan's moves,
// and the plan no longer exists after it was carried out.
func decided(state *fsm.State, caller, requestID, id string, rejected bool) (index uint64, ok bool) {
	result := state.StoredResult(caller, requestID)
	if result == nil || result.GetRefusal() != nil {
		return 0, false
	}
	kind := fsm.EventPlanApproved
	if rejected {
		kind = fsm.EventPlanRejected
	}
	events, _, _ := state.Events(result.GetIndex()-1, 1) // it returns all events of one entry, or none if they were deleted
	for _, e := range events {
		if e.GetIndex() == result.GetIndex() && e.GetKind() == kind && e.GetActor() == caller && e.GetMessage().GetArgs()["plan"] == id {
			return result.GetIndex(), true
		}
	}
	return 0, false
}

// movesOf returns a plan's moves without the fields that only explain them.
func movesOf(plan *v1.Plan) (moves []*v1.Move) {
	for _, m := range rollout.PlanMoves(plan) {
		bare := proto.CloneOf(m)
		bare.Steps, bare.Timeout, bare.Revert = nil, nil, nil
		moves = append(moves, bare)
	}
	return moves
}

// proposedAdvice returns the advice to look at the plans that are proposed now.
func proposedAdvice(plans []*v1.ProposedPlan) string {
	ids := slice.Map(plans, (*v1.ProposedPlan).GetId)
	if len(ids) == 0 {
		return "the cluster has changed, and nothing is proposed now (`roster plan list`)"
	}
	return "the cluster has changed, and now it is " + strings.Join(ids, ", ") + ": look at it with `roster plan show`"
}
