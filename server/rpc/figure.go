package rpc

import (
	"context"
	"iter"
	"slices"
	"time"

	"google.golang.org/grpc/codes"

	peerv1 "roster/proto/roster/peer/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/leader/scale"
	"roster/server/load"
	"roster/server/raftnode"
	"roster/server/rpc/rpcerror"
)

// Figures returns the newest figures of all nodes from the leader, by node. They may include
// services that are not ready. Callers must not change them.
func (m *Member) Figures(ctx context.Context) (map[string][]*v1.Figure, error) {
	answer, err := askForFigures(ctx, m, &peerv1.ListFiguresRequest{}, (*figures).ListFigures, peerv1.FigureService_ListFigures_FullMethodName)
	byNode := make(map[string][]*v1.Figure, len(answer.GetNodes()))
	for _, n := range answer.GetNodes() {
		byNode[n.GetNode()] = n.GetFigures()
	}
	return byNode, err
}

// Scaled returns what the leader concludes from the figures.
func (m *Member) Scaled(ctx context.Context) (*peerv1.GetScaledResponse, error) {
	return askForFigures(ctx, m, &peerv1.GetScaledRequest{}, (*figures).GetScaled, peerv1.FigureService_GetScaled_FullMethodName)
}

// judgement returns what the leader last said about the load of single nodes. A Member may have no Hub.
func (m *Member) judgement() load.Judgement {
	if m.Hub == nil {
		return load.Judgement{}
	}
	return load.Judgement{Uneven: m.Hub.UnevenSessions(), Overloaded: m.Hub.OverloadedNodes()}
}

// askForFigures calls a method of FigureService on the leader, which may be this member.
func askForFigures[R, A any](ctx context.Context, m *Member, r *R, here func(*figures, context.Context, *R) (*A, error), method string) (answer *A, err error) {
	err = m.Leader.withLeader(ctx, reads, func(ctx context.Context, leader peerv1.PeerServiceClient) (err error) {
		if remote, is := leader.(*batchingClient); is {
			answer = new(A)
			return remote.conn.Invoke(ctx, method, r, answer)
		}
		answer, err = here(&figures{Member: *m}, ctx, r)
		return err
	})
	if err != nil {
		return nil, toStatus(err)
	}
	return answer, nil
}

// figures implements FigureService.
type figures struct {
	peerv1.UnimplementedFigureServiceServer
	Member
}

// board returns the figures of this member's term as leader.
func (f *figures) board(ctx context.Context) (*load.Board, error) {
	f.Peer.mu.Lock()
	view := f.Peer.liveness
	f.Peer.mu.Unlock()
	if view == nil {
		return nil, toStatus(raftnode.ErrNotLeader)
	}
	return view.Board(), f.Peer.requireCurrentMember(ctx)
}

// ListFigures implements FigureService.
func (f *figures) ListFigures(ctx context.Context, _ *peerv1.ListFiguresRequest) (*peerv1.ListFiguresResponse, error) {
	board, err := f.board(ctx)
	if err != nil {
		return nil, err
	}
	answer := &peerv1.ListFiguresResponse{}
	for node, all := range board.All(time.Now()) {
		answer.Nodes = append(answer.Nodes, &peerv1.NodeFigures{Node: node, Figures: all})
	}
	return answer, nil
}

// GetScaled implements FigureService.
func (f *figures) GetScaled(ctx context.Context, _ *peerv1.GetScaledRequest) (*peerv1.GetScaledResponse, error) {
	board, err := f.board(ctx)
	if err != nil {
		return nil, err
	}
	if scaled := board.Scaled(); scaled != nil {
		return scaled, nil
	}
	return nil, rpcerror.New(codes.ResourceExhausted, rpcerror.Busy, "this member has just become the leader, and has not added up the figures yet")
}

// ReadLoad implements FigureService.
func (f *figures) ReadLoad(ctx context.Context, read *peerv1.ReadLoadRequest) (*peerv1.ReadLoadResponse, error) {
	board, err := f.board(ctx)
	if err != nil {
		return nil, err
	}
	r, cluster, now := read.GetRequest(), load.ClusterOf(f.Machine.State()), time.Now()
	answer := &v1.ListLoadResponse{Load: &v1.Load{}}
	if r.GetPageToken() == "" {
		answer.Load = board.Totals(cluster, r, now)
	}
	if r.GetNodes() {
		answer.Load.Nodes, answer.NextPageToken, err = pageFrom(func(last string) iter.Seq[*v1.NodeLoad] {
			return board.Nodes(itemsFrom(cluster.Nodes, (*v1.Node).GetId, last), r, now)
		}, (*v1.NodeLoad).GetNode, r)
	} else if n := f.Machine.State().Node(r.GetNode()); n != nil {
		answer.Load.Nodes = slices.Collect(board.Nodes([]*v1.Node{n}, r, now))
	}
	return &peerv1.ReadLoadResponse{Response: answer}, err
}

// figuresTimeout is how long a warning waits for the leader's figures.
const figuresTimeout = 2 * time.Second

// figuresFor returns the figures for warnings about pools with these sizes. If the leader does not
// answer, there are none, and the warnings say that the load is unknown.
func (m *Member) figuresFor(ctx context.Context, sizes []*v1.PoolSize) scale.Figures {
	var all map[string][]*v1.Figure
	if len(sizes) > 0 {
		all = m.figuresOrNone(ctx)
	}
	return func(node string) []*v1.Figure { return all[node] }
}

// figuresOrNone returns the figures by node. There are none if the leader does not answer in time.
func (m *Member) figuresOrNone(ctx context.Context) map[string][]*v1.Figure {
	ctx, cancel := context.WithTimeout(ctx, figuresTimeout)
	defer cancel()
	all, _ := m.Figures(ctx)
	return all
}
