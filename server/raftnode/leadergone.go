package raftnode

import (
	"context"
	"errors"
	"slices"
	"syscall"
	"time"

	"roster/proto/pause"
	"roster/server/channel"
)

// When the leader's process dies, its kernel closes its connections and its port. Followers
// then need not wait for the heartbeat timeout. A busy leader keeps its port, and a leader
// whose connection broke goes on sending heartbeats, so both stay. The election itself is
// raft's: a follower that still hears the leader refuses its vote.

// quickElection is an election that began because the leader's process is gone.
type quickElection struct {
	// round is the time in which all followers notice it.
	round time.Duration
	// until is when refused requests are no longer repeated.
	until time.Time
}

// watchLeader starts an election when the leader's process is gone.
func (n *Node) watchLeader(ctx context.Context) error {
	for n.stream != nil && channel.Wait(ctx, n.stream.hungUp) {
		leader, known := n.Leader()
		heard := n.raft().LastContact()
		silent := func(wait time.Duration) bool { return pause.For(ctx, wait) && n.raft().LastContact().Equal(heard) }
		// A leader sends a heartbeat at least five times in each timeout.
		if !known || leader == n.cfg.Identity.ID || !silent(n.timing.heartbeat/4) || !n.portRefuses(leader) {
			continue
		}
		// Followers that ask for votes at the same time would split them, so they take turns.
		followers := slices.DeleteFunc(n.Voters(), func(id string) bool { return id == leader })
		turn, place := n.timeout.current()/10, slices.Index(followers, n.cfg.Identity.ID)
		if place >= 0 && silent(time.Duration(place)*turn) {
			n.cfg.Logger.Info("the leader's process is gone; starting an election", "leader", leader)
			n.transport.quick.Store(&quickElection{time.Duration(len(followers)+1) * turn, time.Now().Add(n.timing.heartbeat / 2)})
			expireHeartbeat(n.raft(), heard, n.timeout.current())
		}
	}
	return nil
}

// portRefuses reports whether nothing listens at a member's raft address.
func (n *Node) portRefuses(id string) bool {
	address, ok := n.raftAddress(id)
	if !ok {
		return false
	}
	_, err := n.stream.identify(address, n.timeout.current(), askingWord)
	return errors.Is(err, syscall.ECONNREFUSED)
}

// askAgain waits, and reports whether to repeat a refused pre-vote request. The first followers
// of a quick election are refused, because the others still have a leader. If the later ones
// lack entries, nobody would win before the election timeout.
func (w *ackTrackingTransport) askAgain() bool {
	quick := w.quick.Load()
	if quick == nil || time.Now().After(quick.until) {
		return false
	}
	select {
	case <-time.After(quick.round):
		return true
	case <-w.closed:
		return false
	}
}
