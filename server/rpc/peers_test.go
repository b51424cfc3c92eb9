package rpc

import (
	"context"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/grpc/test/bufconn"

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

// forgettableConn is a connection that a firewall can forget. It then stays open, and sends nothing.
type forgettableConn struct {
	net.Conn
	forgotten atomic.Bool
}

func (c *forgettableConn) Write(data []byte) (int, error) {
	if c.forgotten.Load() {
		return len(data), nil
	}
	return c.Conn.Write(data)
}

func TestOnlyOneCallWaitsAtAHalfOpenConnectionToAMember(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		port, member := bufconn.Listen(1<<16), grpc.NewServer()
		go func() { _ = member.Serve(port) }()
		defer member.Stop()
		opened := make(chan *forgettableConn, 10)
		peers := NewPeers(nil)
		defer peers.Close()
		peers.Dial = func(ctx context.Context, _ string) (net.Conn, error) {
			conn, err := port.DialContext(ctx)
			forgettable := &forgettableConn{Conn: conn}
			opened <- forgettable
			return forgettable, err
		}
		const answered = codes.Unimplemented // the member has no services
		call := func(want codes.Code) {
			t.Helper()
			other, err := peers.Client("127.0.0.1:1")
			mustDo(t, err)
			if _, err = other.Reach(t.Context(), &peerv1.ReachRequest{}); status.Code(err) != want {
				t.Fatalf("the call ended with %v, want %s", err, want)
			}
		}

		call(answered)
		call(answered)
		if len(opened) != 1 {
			t.Fatalf("two calls that were answered opened %d connections", len(opened))
		}
		(<-opened).forgotten.Store(true)
		call(codes.Unavailable)
		call(answered)
	})
}
