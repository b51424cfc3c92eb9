package rpc

import (
	"context"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"roster/proto/pause"
	peerv1 "roster/proto/roster/peer/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/load"
	"roster/server/rpc/rpcerror"
)

// loads implements LoadService.
type loads struct {
	v1.UnimplementedLoadServiceServer
	Member
}

// ListLoad implements LoadService.
func (l *loads) ListLoad(ctx context.Context, r *v1.ListLoadRequest) (*v1.ListLoadResponse, error) {
	if d := r.GetHistoryDuration(); d != nil && (d.CheckValid() != nil || d.AsDuration() < 0) {
		return nil, rpcerror.Invalid("history_duration must not be negative: give one such as 3600s")
	}
	if err := checkDuration("step_duration", r.GetStepDuration(), 24*time.Hour); err != nil {
		return nil, err
	}
	if _, err := lastSent(r); err != nil {
		return nil, err
	}
	answer, err := askForFigures(ctx, &l.Member, &peerv1.ReadLoadRequest{Request: r}, (*figures).ReadLoad, peerv1.FigureService_ReadLoad_FullMethodName)
	return answer.GetResponse(), err
}

// nodesInWatch is the number of nodes in one message of a watch; see maxWatchBytes.
const nodesInWatch = 500

// WatchLoad implements LoadService.
func (l *loads) WatchLoad(r *v1.WatchLoadRequest, stream v1.LoadService_WatchLoadServer) error {
	ctx := stream.Context()
	for term := uint64(0); ctx.Err() == nil; pause.For(ctx, load.Interval(l.Hub.Heartbeat())) {
		var history *durationpb.Duration
		if now := l.Raft.Term(); now != term {
			term, history = now, r.GetHistoryDuration()
		}
		for token, more := "", true; more; {
			page, err := l.ListLoad(ctx, &v1.ListLoadRequest{
				HistoryDuration: history, StepDuration: r.GetStepDuration(), Nodes: r.GetNodes(), PageSize: nodesInWatch, PageToken: token,
			})
			if err != nil {
				return err
			}
			token, more = page.GetNextPageToken(), page.GetNextPageToken() != ""
			if err := stream.Send(&v1.WatchLoadResponse{Load: page.GetLoad(), More: more}); err != nil {
				return err
			}
		}
	}
	return ctx.Err()
}
