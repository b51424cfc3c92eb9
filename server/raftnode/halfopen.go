package raftnode

import (
	"errors"
	"net"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// A connection can be open and carry nothing, for example after a firewall has lost
// its state. Raft keeps several connections to each member, and waits rpcWait for an
// answer on each. If it tried them one after the other, a member could not be
// elected, or could not stay the leader, for that long. So if one request gets no
// answer in time, all connections to that member that are at least as old are closed.

// halfOpenGuard closes old connections to members.
type halfOpenGuard struct {
	// after is how long a request may take if every member answers it at once. It is
	// longer than an election and than a lease.
	after time.Duration
	// closeOld closes the connections to a member that were made before a moment.
	closeOld func(id raft.ServerID, made time.Time)
}

// call sends a request that every member answers at once: a heartbeat or a vote
// request. It repeats the call if the connection was closed because of its age.
func (r halfOpenGuard) call(id raft.ServerID, call func() error) error {
	if r.closeOld == nil {
		return call() // this transport has no connections
	}
	var late atomic.Bool
	asked := time.Now()
	defer time.AfterFunc(r.after, func() {
		late.Store(true)
		r.closeOld(id, asked)
	}).Stop()
	err := call()
	// Raft's pool keeps closed connections until it uses them.
	for range connsPerPeer {
		if err == nil || !errors.Is(err, net.ErrClosed) && !late.Swap(false) {
			break
		}
		err = call()
	}
	return err
}

// closeOld closes the connections to an address that were made before a moment.
func (s *stream) closeOld(address string, made time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for conn, to := range s.conns {
		if to.address == address && to.made.Before(made) {
			_ = conn.Close() // raft gets an error, and closes it too
		}
	}
}
