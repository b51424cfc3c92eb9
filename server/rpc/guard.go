package rpc

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"
	"time"

	"roster/fsm/freeze"
	"roster/internal/slice"
	"roster/proto/duration"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/rpc/rpcerror"
	"roster/server/trust/auth"
)

// Freezes implements FreezeService.
type Freezes struct {
	v1.UnimplementedFreezeServiceServer
	Member
}

const longestFreeze = 30 * 24 * time.Hour

// freezeID returns the id of a freeze. It depends only on the caller and the request
// id. So a repeated request creates the same freeze, on any member.
func freezeID(caller, requestID string) string {
	sum := sha256.Sum256([]byte(caller + "\n" + strings.ToLower(requestID)))
	return "f-" + hex.EncodeToString(sum[:4])
}

// CreateFreeze implements FreezeService.
func (g *Freezes) CreateFreeze(ctx context.Context, r *v1.CreateFreezeRequest) (*v1.CreateFreezeResponse, error) {
	if r.GetDuration() == nil {
		return nil, rpcerror.Invalid("duration is missing: say how long, from 1s to %s, as `--for 2h`", duration.Text(longestFreeze))
	}
	if err := cmp.Or(checkDuration("duration", r.GetDuration(), longestFreeze), requireReason(r.GetReason(), "storage is moved")); err != nil {
		return nil, err
	}
	id := freezeID(auth.Caller(ctx).URI(), r.GetRequestId())
	result, err := g.Leader.write(ctx, r.GetRequestId(), &storev1.CreateFreeze{
		Freeze: &v1.Freeze{Id: id, Scope: r.GetScope(), Reason: reasons.Quote(r.GetReason()), NoRestart: r.GetNoRestart()}, Duration: r.GetDuration(),
	})
	if err != nil {
		return nil, err
	}
	answer := &v1.CreateFreezeResponse{Index: result.GetIndex()}
	// Return the stored freeze, whose start and end times come from the leader's clock.
	if err := g.Leader.Fresh(ctx); err == nil {
		answer.Freeze = slice.Find(g.Machine.State().Freezes(), (*v1.Freeze).GetId, id)
	}
	if answer.Freeze == nil {
		// The freeze was created. Either it has already ended, or this member lags.
		answer.Freeze = &v1.Freeze{Id: id, Scope: r.GetScope(), Reason: reasons.Quote(r.GetReason()), Actor: auth.Caller(ctx).URI(), NoRestart: r.GetNoRestart()}
	}
	return answer, nil
}

// DeleteFreeze implements FreezeService.
func (g *Freezes) DeleteFreeze(ctx context.Context, r *v1.DeleteFreezeRequest) (*v1.DeleteFreezeResponse, error) {
	switch {
	case r.GetId() != "" && r.GetScope() != "":
		return nil, rpcerror.Invalid("id and scope are both given: name one of them")
	case r.GetId() == "" && r.GetScope() == "":
		return nil, rpcerror.Invalid("name the freeze to end by its id, or by its scope, as `all` or `node:ID`: `roster status` shows both")
	}
	result, err := g.Leader.write(ctx, r.GetRequestId(), &storev1.DeleteFreezes{
		Id: r.GetId(), Scope: r.GetScope(),
	})
	return &v1.DeleteFreezeResponse{Index: result.GetIndex(), Ended: result.GetEnded()}, err
}

// ListFreezes implements FreezeService.
func (g *Freezes) ListFreezes(ctx context.Context, r *v1.ListFreezesRequest) (*v1.ListFreezesResponse, error) {
	state, err := g.read(ctx, r.GetStale())
	if err != nil {
		return nil, err
	}
	now := g.Leader.timeOf(state)
	inForce := slices.DeleteFunc(slices.Clone(state.Freezes()), func(f *v1.Freeze) bool { return !freeze.InForce(f, now) })
	oldestFirst := func(f *v1.Freeze) string {
		return f.GetCreateTime().AsTime().UTC().Format(time.RFC3339Nano) + " " + f.GetId()
	}
	slices.SortFunc(inForce, func(a, b *v1.Freeze) int { return strings.Compare(oldestFirst(a), oldestFirst(b)) })
	freezes, next, err := pageOf(inForce, oldestFirst, r)
	return &v1.ListFreezesResponse{Freezes: freezes, Index: state.Index(), NextPageToken: next}, err
}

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
