package rpc

import (
	"context"
	"net"
	"sync"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/connectivity"

	"roster/integration/rig/loopback"
	peerv1 "roster/proto/roster/peer/v1"
	v1 "roster/proto/roster/v1"
)

// fakePeer is a member that others can reach.
type fakePeer struct {
	peerv1.UnimplementedPeerServiceServer
}

func (fakePeer) Reach(context.Context, *peerv1.ReachRequest) (*peerv1.ReachResponse, error) {
	return &peerv1.ReachResponse{Member: "m2"}, nil
}

func servePeer(t *testing.T, address string) {
	t.Helper()
	listener, err := net.Listen("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	server := grpc.NewServer()
	peerv1.RegisterPeerServiceServer(server, fakePeer{})
	go func() { _ = server.Serve(listener) }()
	t.Cleanup(server.Stop)
}

// If it is not found, it gets a different address, such as its host's IP address
// instead of a name.
func TestAMemberThatRestartedIsFoundAtItsOldAddressAtOnce(t *testing.T) {
	address := loopback.FreeAddress(t)
	peers := NewPeers(nil)
	defer peers.Close()
	other, err := peers.connect(address)
	if err != nil {
		t.Fatal(err)
	}
	other.conn.Connect()
	for other.conn.GetState() != connectivity.TransientFailure {
		other.conn.WaitForStateChange(t.Context(), other.conn.GetState())
	}
	servePeer(t, address)
	if !(&Peer{Peers: peers}).isAt(t.Context(), &v1.Member{Id: "m2"}, address) {
		t.Error("it is not found")
	}
}

// The race detector fails this test if a caller resets the backoff of a connection that is starting.
func TestSeveralCallersFindAMemberAtANewAddress(t *testing.T) {
	address := loopback.FreeAddress(t)
	servePeer(t, address)
	for range 100 {
		p := &Peer{Peers: NewPeers(nil)}
		var callers sync.WaitGroup
		for range 4 {
			callers.Go(func() {
				isAt := func(address string) bool { return p.isAt(t.Context(), &v1.Member{Id: "m2"}, address) }
				if firstWorking(t.Context(), []string{address, address}, isAt) != address {
					t.Error("it is not found")
				}
			})
		}
		callers.Wait()
		p.Peers.Close()
	}
}
