package raftnode

import (
	"context"
	"testing"
	"time"

	"roster/proto/pause"
	"roster/server/channel"
)

// A member relays the sessions of its agents only after this announcement.
func TestALeaderThatRaftFindsDuringItsStartIsAnnounced(t *testing.T) {
	c := newClusterOf(t, 3, patient)
	follower := c.members[2]
	must(t, follower.halt())
	c.leader()

	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	waiter := make(chan (<-chan struct{}), 1)
	follower.adjust = func(cfg *Config) {
		patient(cfg)
		cfg.afterRaftStart = func(n *Node) {
			waiter <- n.LeaderChanged()
			for known := false; !known && pause.For(ctx, time.Millisecond); {
				_, known = n.Leader()
			}
		}
	}
	follower.start()
	if !channel.Wait(ctx, <-waiter) {
		t.Fatal("a caller that waits for a leader was not woken")
	}
}
