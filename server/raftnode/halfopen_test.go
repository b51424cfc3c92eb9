package raftnode

import (
	"errors"
	"io"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

// pipes connects a member to itself. Its connections can be silenced: they stay open,
// but carry nothing.
type pipes struct {
	*stream
	accepted chan net.Conn
	dials    int
	silenced *atomic.Bool
}

func (p *pipes) Accept() (net.Conn, error) {
	conn, ok := <-p.accepted
	if !ok {
		return nil, net.ErrClosed
	}
	return conn, nil
}

func (p *pipes) Close() error { return nil }

func (p *pipes) Dial(address raft.ServerAddress, _ time.Duration) (net.Conn, error) {
	p.dials++
	near, far := net.Pipe()
	near = pipeEnd{near}
	p.accepted <- silent{far, p.silenced}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.conns[near] = destination{address: string(address), made: time.Now()}
	return &trackedConn{Conn: near, stream: p.stream}, nil
}

// pipeEnd returns the same errors as a TCP connection.
type pipeEnd struct{ net.Conn }

func (e pipeEnd) Write(b []byte) (int, error) {
	n, err := e.Conn.Write(b)
	if errors.Is(err, io.ErrClosedPipe) {
		err = net.ErrClosed
	}
	return n, err
}

type silent struct {
	net.Conn
	silenced *atomic.Bool
}

func (s silent) Read(b []byte) (int, error) {
	n, err := s.Conn.Read(b)
	for err == nil && s.silenced.Load() {
		n, err = s.Conn.Read(b)
	}
	return n, err
}

func TestOneSilentConnectionEndsAllThatAreAsOld(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := &pipes{stream: &stream{conns: map[net.Conn]destination{}, advertised: "m"}, accepted: make(chan net.Conn, 1), silenced: new(atomic.Bool)}
		transport := raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
			Stream: p, MaxRPCsInFlight: 1, MaxPool: connsPerPeer, Timeout: rpcWait, Logger: newRaftLog(testLogger(t, "m")),
		})
		defer func() {
			transport.CloseStreams()
			close(p.accepted)
			must(t, transport.Close())
		}()
		w := newAckTrackingTransport(transport, nil)
		w.halfOpen = halfOpenGuard{after: func() time.Duration { return time.Second }, closeOld: func(id raft.ServerID, made time.Time) { p.closeOld(string(id), made) }}
		ask := func() error {
			return w.RequestPreVote("m", "m", &raft.RequestPreVoteRequest{Term: 1}, &raft.RequestPreVoteResponse{})
		}
		answer := func(rpc raft.RPC) { rpc.Respond(&raft.RequestPreVoteResponse{Term: 1, Granted: true}, nil) }
		var lastWait atomic.Int64
		w.answered = func(_ raft.ServerID, since time.Time) { lastWait.Store(int64(time.Since(since))) }
		w.allowVoting()

		// The pool is full of connections.
		answers := make(chan error, connsPerPeer)
		var asked []raft.RPC
		for range connsPerPeer {
			go func() { answers <- ask() }()
			asked = append(asked, <-transport.Consumer())
		}
		for _, rpc := range asked {
			answer(rpc)
			must(t, <-answers)
		}

		time.Sleep(time.Minute)
		p.silenced.Store(true)
		p.silenced = new(atomic.Bool) // for new connections
		began := time.Now()
		go func() { answers <- ask() }()
		answer(<-transport.Consumer())
		must(t, <-answers)
		if waited := time.Since(began); waited != time.Second || p.dials != connsPerPeer+1 || len(p.conns) != 1 {
			t.Errorf("an answer after %s, %d connections were made and %d are left", waited, p.dials, len(p.conns))
		}
		if wait := time.Duration(lastWait.Load()); wait != 0 {
			t.Errorf("the member answered at once, but counts as late by %s; that lengthens the next election", wait)
		}
	})
}
