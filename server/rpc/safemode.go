package rpc

import (
	"cmp"
	"context"
	"time"

	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// SafeMode implements SafeModeService.
type SafeMode struct {
	v1.UnimplementedSafeModeServiceServer
	Member
}

// longestOverride limits how long an operator can prevent a new safe mode.
const longestOverride = 24 * time.Hour

// GetSafeMode implements SafeModeService.
func (s *SafeMode) GetSafeMode(ctx context.Context, r *v1.GetSafeModeRequest) (*v1.GetSafeModeResponse, error) {
	state, err := s.read(ctx, r.GetStale())
	if err != nil {
		return nil, err
	}
	answer := &v1.GetSafeModeResponse{SafeMode: state.SafeMode(), Index: state.Index()}
	if o := state.SafeModeOverride(); o.GetExpireTime().AsTime().After(s.Leader.timeOf(state)) {
		answer.Override = o
	}
	return answer, nil
}

// ExitSafeMode implements SafeModeService.
func (s *SafeMode) ExitSafeMode(ctx context.Context, r *v1.ExitSafeModeRequest) (*v1.ExitSafeModeResponse, error) {
	if err := cmp.Or(checkDuration("duration", r.GetDuration(), longestOverride), requireReason(r.GetReason(), "the switch to rack 4 is dead")); err != nil {
		return nil, err
	}
	result, err := s.Leader.write(ctx, r.GetRequestId(), &storev1.ExitSafeMode{
		Duration: r.GetDuration(), Reason: r.GetReason(),
	})
	return &v1.ExitSafeModeResponse{Index: result.GetIndex()}, err
}
