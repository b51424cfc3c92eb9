package rpc

import (
	"context"
	"log/slog"
	"net"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"roster/client"
	"roster/fsm"
	"roster/integration/rig/fixture"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

func TestMembersAnswerWithTextAndStoreNone(t *testing.T) {
	l := serve(t)
	_, err := l.freezes().CreateFreeze(t.Context(), &v1.CreateFreezeRequest{
		RequestId: l.RequestID(), Scope: "all", Duration: durationpb.New(time.Hour), Reason: "storage is moved",
	})
	l.must(err)
	answer, err := l.freezes().ListFreezes(t.Context(), &v1.ListFreezesRequest{})
	l.must(err)
	reason := answer.GetFreezes()[0].GetReason()
	if reason.GetCode() != reasons.Quoted || reason.GetArgs()["text"] != "storage is moved" || reason.GetText() != "storage is moved" {
		t.Errorf("answered %v", reason)
	}
	if stored := l.log.Machine.State().Freezes()[0].GetReason(); stored.GetCode() != reasons.Quoted || stored.GetText() != "" {
		t.Errorf("stored %v", stored)
	}
}

func TestWatchersGetTextToo(t *testing.T) {
	l := serve(t)
	l.log.Register("n-1", "imap")
	l.log.Apply("name: one\npools:\n  - {name: mail, services: [imap], count: 1}\n")
	n := l.node("n-1")
	l.log.Must(&storev1.Command{Command: &storev1.Command_MoveAssignments{MoveAssignments: &storev1.MoveAssignments{
		TopologyRevision: 1, Nodes: []*storev1.NodeMoves{{
			Basis: &storev1.NodeBasis{Node: "n-1", Generation: n.GetGeneration(), State: n.GetState()},
			Moves: []*v1.Move{{
				Service: "imap", Pool: "mail", Node: "n-1", Action: v1.Action_ACTION_START, Cause: v1.Cause_CAUSE_REBALANCE, Reason: reasons.New(reasons.SlotRank),
			}},
		}},
	}}})
	stream, err := l.nodes().WatchNodes(t.Context(), &v1.WatchNodesRequest{})
	l.must(err)
	seen, err := stream.Recv()
	l.must(err)
	reason := seen.GetNodes()[0].GetAssignments()[0].GetReason()
	if reason.GetCode() != reasons.SlotRank || reason.GetText() != reasons.Text(reasons.New(reasons.SlotRank)) {
		t.Errorf("watched %v", reason)
	}
	if stored := l.node("n-1").GetAssignments()[0].GetReason(); stored.GetText() != "" {
		t.Errorf("stored %v", stored)
	}
}

func TestAnAnswerThatHasNoTextDoesNotEndTheMember(t *testing.T) {
	server := NewServer(ServerConfig{ClusterName: fixture.ClusterName, Machine: fixture.New(t).Machine})
	method := func(_ any, ctx context.Context, _ func(any) error, intercept grpc.UnaryServerInterceptor) (any, error) {
		return intercept(ctx, nil, &grpc.UnaryServerInfo{FullMethod: v1.FreezeService_ListFreezes_FullMethodName}, func(context.Context, any) (any, error) {
			return struct{ proto.Message }{}, nil // any use of it panics
		})
	}
	server.RegisterService(&grpc.ServiceDesc{
		ServiceName: v1.FreezeService_ServiceDesc.ServiceName, Methods: []grpc.MethodDesc{{MethodName: "ListFreezes", Handler: method}},
	}, nil)
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	done := make(chan error, 1)
	go func() { done <- server.Serve(listener) }()
	conn, err := grpc.NewClient(listener.Addr().String(), grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		t.Fatal(err)
	}
	if _, err = v1.NewFreezeServiceClient(conn).ListFreezes(t.Context(), &v1.ListFreezesRequest{}); status.Code(err) != codes.Internal {
		t.Errorf("answered %v", err)
	}
	_ = conn.Close()
	server.Stop()
	if err := <-done; err != nil {
		t.Errorf("serving ended with %v", err)
	}
}

func TestAHandlerThatPanicsIsAnErrorAndNotTheEndOfTheMember(t *testing.T) {
	call := func(handler grpc.UnaryHandler) error {
		_, err := interceptor{fsm.New(), slog.New(slog.DiscardHandler)}.unary(t.Context(), nil, &grpc.UnaryServerInfo{}, handler)
		return err
	}
	err := call(func(context.Context, any) (any, error) { panic("oh") })
	if status.Code(err) != codes.Internal || client.Reason(err) != "INTERNAL" {
		t.Errorf("%v", err)
	}
	if err := call(func(context.Context, any) (any, error) { return nil, nil }); err != nil {
		t.Errorf("no panic: %v", err)
	}
}
