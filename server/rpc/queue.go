package rpc

import (
	"cmp"
	"context"

	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// Queues implements QueueService.
type Queues struct {
	v1.UnimplementedQueueServiceServer
	Member
}

// MoveQueue implements QueueService.
func (s *Queues) MoveQueue(ctx context.Context, r *v1.MoveQueueRequest) (*v1.MoveQueueResponse, error) {
	if err := cmp.Or(requireID("node", r.GetId()), requireID("target node", r.GetTo())); err != nil {
		return nil, err
	}
	result, err := s.Leader.write(ctx, r.GetRequestId(), &storev1.MoveQueue{Id: r.GetId(), To: r.GetTo(), Daemon: r.GetDaemon(), KeepHeld: r.GetKeepHeld()})
	return &v1.MoveQueueResponse{Index: result.GetIndex()}, err
}

// CancelQueueMove implements QueueService.
func (s *Queues) CancelQueueMove(ctx context.Context, r *v1.CancelQueueMoveRequest) (*v1.CancelQueueMoveResponse, error) {
	result, err := s.writeNode(ctx, r, &storev1.MoveQueue{Id: r.GetId(), Cancel: true})
	return &v1.CancelQueueMoveResponse{Index: result.GetIndex()}, err
}
