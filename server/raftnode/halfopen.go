package raftnode

import (
	"errors"
	"net"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// A half-open connection looks open but delivers nothing, for example after a firewall
// has lost its state. Raft keeps several connections to each member, and would wait
// rpcWait on each of them in turn. Elections and heartbeats would fail for all that
// time. So when one request times out, halfOpenGuard closes all connections to that
// member that were opened before the request.

// halfOpenGuard closes connections that may be half-open.
type halfOpenGuard struct {
	// after returns the timeout for heartbeats and vote requests. It is longer than the election
	// timeout and the leader lease.
	after func() time.Duration
	// closeOld closes the connections to member id that are older than the time made.
	closeOld func(id raft.ServerID, made time.Time)
}

// call sends a heartbeat or a vote request, which a healthy member answers at once. It
// retries if the request failed because closeOld closed the connection.
//
// This member has waited for an answer since a given time. After a retry, call returns the time of the
// retry instead: a wait at a dead connection does not show that the other member is slow.
func (r halfOpenGuard) call(id raft.ServerID, since time.Time, call func() error) (waitedSince time.Time, _ error) {
	if r.closeOld == nil {
		return since, call() // this transport has no connections
	}
	var late atomic.Bool
	asked := time.Now()
	defer time.AfterFunc(r.after(), func() {
		late.Store(true)
		r.closeOld(id, asked)
	}).Stop()
	err := call()
	// Raft's pool keeps closed connections until it uses them.
	for range connsPerPeer {
		if err == nil || !errors.Is(err, net.ErrClosed) && !late.Swap(false) {
			break
		}
		since = time.Now()
		err = call()
	}
	return since, err
}

// closeOld closes the connections to address that are older than the time made.
func (s *stream) closeOld(address string, made time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for conn, to := range s.conns {
		if to.address == address && to.made.Before(made) {
			_ = conn.Close() // raft gets an error, and closes it too
		}
	}
}
