package rpc

import (
	"context"

	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"

	"roster/server/status"
)

// Rollouts implements RolloutService.
type Rollouts struct {
	v1.UnimplementedRolloutServiceServer
	Member
}

// GetRollout implements RolloutService. The progress depends only on the state, so
// each member computes it itself.
func (r *Rollouts) GetRollout(ctx context.Context, request *v1.GetRolloutRequest) (*v1.GetRolloutResponse, error) {
	state, err := r.read(ctx, request.GetStale())
	if err != nil {
		return nil, err
	}
	in := status.Input{State: state, Effective: r.effective(state), Now: r.Leader.timeOf(state)}
	return &v1.GetRolloutResponse{Rollout: status.Rollout(in), Index: state.Index()}, nil
}

// PauseRollout implements RolloutService.
func (r *Rollouts) PauseRollout(ctx context.Context, request *v1.PauseRolloutRequest) (*v1.PauseRolloutResponse, error) {
	result, err := r.Leader.write(ctx, request.GetRequestId(), &storev1.PauseRollout{Paused: true, Reason: request.GetReason()})
	return &v1.PauseRolloutResponse{Index: result.GetIndex()}, err
}

// ResumeRollout implements RolloutService.
func (r *Rollouts) ResumeRollout(ctx context.Context, request *v1.ResumeRolloutRequest) (*v1.ResumeRolloutResponse, error) {
	result, err := r.Leader.write(ctx, request.GetRequestId(), &storev1.PauseRollout{Reason: request.GetReason()})
	return &v1.ResumeRolloutResponse{Index: result.GetIndex()}, err
}

// AbortRollout implements RolloutService.
func (r *Rollouts) AbortRollout(ctx context.Context, request *v1.AbortRolloutRequest) (*v1.AbortRolloutResponse, error) {
	result, err := r.Leader.write(ctx, request.GetRequestId(), &storev1.AbortRollout{Reason: request.GetReason()})
	return &v1.AbortRolloutResponse{Revision: result.GetRevision(), Index: result.GetIndex()}, err
}
