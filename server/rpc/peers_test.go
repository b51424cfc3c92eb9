package rpc

import (
	"context"
	"net"
	"sync"
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	peerv1 "roster/proto/roster/peer/v1"
)

func TestNoClientKeepsAnOldConnectionAfterARenewal(t *testing.T) {
	const address = "127.0.0.1:1"
	for range 2000 {
		peers := NewPeers(nil)
		peers.Dial = func(context.Context, string) (net.Conn, error) { return nil, net.ErrClosed }
		var calls sync.WaitGroup
		for range 4 {
			calls.Go(peers.Renew)
			calls.Go(func() { _, _ = peers.Client(address) })
		}
		calls.Wait()
		for conn := range peers.old {
			_ = conn.Close()
		}
		member, err := peers.Client(address)
		mustDo(t, err)
		_, err = member.Reach(t.Context(), &peerv1.ReachRequest{})
		peers.Close()
		if status.Code(err) != codes.Unavailable {
			t.Fatalf("the client did not try to connect: %v", err)
		}
	}
}
