package raftnode

import (
	"errors"
	"testing"

	"github.com/hashicorp/raft"
)

// heartbeatTransport is a transport that hands heartbeats to raft, as raft.NetworkTransport does.
type heartbeatTransport struct {
	raft.Transport
	handle func(raft.RPC)
}

func (h *heartbeatTransport) SetHeartbeatHandler(handle func(raft.RPC)) { h.handle = handle }

func TestAHeartbeatAfterTheShutdownDoesNotReachRaft(t *testing.T) {
	port := &heartbeatTransport{}
	w := newAckTrackingTransport(port, nil)
	handled := 0
	w.SetHeartbeatHandler(func(rpc raft.RPC) {
		handled++
		rpc.Respond(nil, nil)
	})
	answer := make(chan raft.RPCResponse, 1)
	port.handle(raft.RPC{RespChan: answer})
	if got := <-answer; got.Error != nil || handled != 1 {
		t.Fatalf("before the shutdown, raft handled %d heartbeats: %v", handled, got.Error)
	}
	w.refuseHeartbeats()
	port.handle(raft.RPC{RespChan: answer})
	if got := <-answer; !errors.Is(got.Error, raft.ErrTransportShutdown) || handled != 1 {
		t.Errorf("after the shutdown, raft handled %d heartbeats: %v", handled, got.Error)
	}
}
