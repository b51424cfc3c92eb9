package rpc

import (
	"context"
	"time"

	"google.golang.org/protobuf/proto"

	"roster/fsm/whatif"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

// backendsPause is the shortest time between two answers of a watch.
const backendsPause = 100 * time.Millisecond

// GetBackends implements EndpointService.
func (e *Endpoints) GetBackends(ctx context.Context, r *v1.GetBackendsRequest) (*v1.GetBackendsResponse, error) {
	state, err := e.read(ctx, r.GetStale())
	if err != nil {
		return nil, err
	}
	return &v1.GetBackendsResponse{Traffic: e.backends().Answer(state), Index: state.Index()}, nil
}

// WatchBackends implements EndpointService. It looks after each pause, because weights also change
// when a plan is ready, without a new state.
func (e *Endpoints) WatchBackends(r *v1.WatchBackendsRequest, stream v1.EndpointService_WatchBackendsServer) error {
	ctx, source := stream.Context(), e.backends()
	var rule *whatif.Traffic
	var sent *v1.Traffic
	for began := time.Now(); ctx.Err() == nil; began = time.Now() {
		state := e.Machine.State()
		epoch := state.Cluster().GetEpoch()
		lags := state.Cluster() == nil || epoch == r.GetEpoch() && state.Index() < r.GetAfterIndex()
		if next := source.Rule(state); !lags && next != rule {
			rule = next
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
