package rpc

import (
	"context"
	"net"
	"slices"
	"sync"
	"testing"
	"testing/synctest"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"

	v1 "roster/proto/roster/v1"
	"roster/server/trust/auth"
)

// admitted returns how many queries wait or run.
func (q *QueryQueue) admitted() (count int) {
	q.callers.mu.Lock()
	defer q.callers.mu.Unlock()
	for _, own := range q.callers.byName {
		count += own.count
	}
	return count
}

func TestACallerWithManyQueriesDelaysAnotherByOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const script, operator = "127.0.0.1", "127.0.0.2"
		guard := auth.New(auth.Config{ClusterName: "test", LocalUsers: map[string]string{script: "script", operator: "ann"}})
		queries, finish := NewQueryQueue(), make(chan struct{})
		var order []string
		ask := func(from string) error {
			ctx := peer.NewContext(t.Context(), &peer.Peer{Addr: &net.TCPAddr{IP: net.ParseIP(from)}})
			info := &grpc.UnaryServerInfo{FullMethod: v1.WhatIfService_Simulate_FullMethodName}
			_, err := guard.Unary(ctx, &v1.SimulateRequest{}, info, func(ctx context.Context, _ any) (any, error) {
				return runQueued(ctx, queries, func() (int, error) {
					<-finish
					order = append(order, from)
					return 0, nil
				})
			})
			return err
		}
		var asking sync.WaitGroup
		for _, from := range append(slices.Repeat([]string{script}, maxQueries), operator) {
			asking.Go(func() {
				if err := ask(from); err != nil {
					t.Errorf("%s: %v", from, err)
				}
			})
			synctest.Wait()
		}
		if err := ask(script); status.Code(err) != codes.ResourceExhausted {
			t.Errorf("a further query of the script ends with %v", err)
		}
		close(finish)
		asking.Wait()
		if slices.Index(order, operator) != 1 {
			t.Errorf("the queries ran in the order %v", order)
		}
	})
}
