package rpc

import (
	"context"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"roster/fsm/whatif"
	"roster/proto/pause"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/leader"
	"roster/server/rpc/rpcerror"
	"roster/server/status"
	"roster/server/traffic/backends"
	"roster/server/trust/auth"
)

// backendsPause is the shortest time between two answers of a watch.
const backendsPause = 100 * time.Millisecond

// backendServer implements BackendService.
type backendServer struct {
	v1.UnimplementedBackendServiceServer
	Member
}

// GetBackends implements BackendService.
func (b *backendServer) GetBackends(ctx context.Context, r *v1.GetBackendsRequest) (*v1.GetBackendsResponse, error) {
	state, err := b.read(ctx, r.GetStale())
	if err != nil {
		return nil, err
	}
	source := b.backends()
	return &v1.GetBackendsResponse{Traffic: source.Answer(state), Index: state.Index(), Balancers: status.Balancers(state, source.Rule(state))}, nil
}

// WatchBackends implements BackendService. It looks after each pause, because weights also change
// when a plan is ready or sessions are evened out, without a new state.
func (b *backendServer) WatchBackends(r *v1.WatchBackendsRequest, stream v1.BackendService_WatchBackendsServer) error {
	ctx, source := stream.Context(), b.backends()
	var rule *whatif.Traffic
	var steered backends.Percents
	var sent *v1.Traffic
	for began := time.Now(); ctx.Err() == nil; began = time.Now() {
		state := b.Machine.State()
		epoch := state.Cluster().GetEpoch()
		lags := state.Cluster() == nil || epoch == r.GetEpoch() && state.Index() < r.GetAfterIndex()
		next, steering := source.Rule(state), source.Steering()
		if changed := next != rule || !steering.Equal(steered); changed && !lags {
			rule, steered = next, steering
			if answer := source.Answer(state); !proto.Equal(answer, sent) {
				sent = answer
				if err := stream.Send(&v1.WatchBackendsResponse{Index: state.Index(), Epoch: epoch, Traffic: answer}); err != nil {
					return err
				}
			}
		}
		pause.For(ctx, max(backendsPause, min(4*time.Since(began), time.Second)))
	}
	return ctx.Err()
}

// ReportRenderer implements BackendService.
func (b *backendServer) ReportRenderer(ctx context.Context, r *v1.ReportRendererRequest) (*v1.ReportRendererResponse, error) {
	if refusal := refuseRendererName(b.Machine.State(), r.GetName(), auth.Caller(ctx)); refusal != nil {
		return nil, rpcerror.FromRefusal(refusal)
	}
	command := &storev1.ReportRenderer{
		Name: r.GetName(), Failure: r.GetFailure(), Unusable: r.GetUnusable(), PlainToNodes: r.GetPlainToNodes(), Risks: r.GetRisks(),
		Addresses: r.GetAddresses(), Ports: r.GetPorts(), Disabled: r.GetDisabled(), SharedAddress: r.GetSharedAddress(),
	}
	b.Machine.State().DropNewerFields(command)
	result, err := b.Leader.writeOnce(ctx, command)
	if err != nil {
		return nil, err
	}
	answer := &v1.ReportRendererResponse{Index: result.GetIndex()}
	if len(command.GetPorts()) > 0 {
		answer.Interval = durationpb.New(leader.RendererInterval)
	}
	return answer, nil
}

// ForgetRenderer implements BackendService.
func (b *backendServer) ForgetRenderer(ctx context.Context, r *v1.ForgetRendererRequest) (*v1.ForgetRendererResponse, error) {
	result, err := b.Leader.write(ctx, r.GetRequestId(), &storev1.ForgetRenderer{Name: r.GetName()})
	if err != nil {
		return nil, err
	}
	return &v1.ForgetRendererResponse{Index: result.GetIndex()}, nil
}
