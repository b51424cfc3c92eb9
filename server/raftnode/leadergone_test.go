package raftnode

import (
	"fmt"
	"testing"
	"time"

	v1 "roster/proto/roster/v1"
)

func TestFollowersElectALeaderBecauseThePortOfTheOldOneClosed(t *testing.T) {
	for _, size := range []int{3, 5} {
		t.Run(fmt.Sprint(size), func(t *testing.T) {
			t.Parallel()
			c := newClusterOf(t, size, patient)
			c.write("before", "1")
			leader, began := c.leader(), time.Now()
			timeout := leader.node.timing.heartbeat
			leader.kill()
			c.write("after", "1")
			t.Logf("the next write came after %v, with a timeout of %v", time.Since(began).Round(time.Millisecond), timeout)
			for _, m := range c.live() {
				if m.node.transport.quick.Load() != nil {
					return
				}
			}
			t.Error("all followers waited for the timeout")
		})
	}
}

func TestBrokenConnectionsDoNotDeposeALiveLeader(t *testing.T) {
	for name, portCloses := range map[string]bool{"its port is open": false, "its port refuses": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newClusterOf(t, 3, func(cfg *Config) { cfg.Profile, cfg.RoundTripMS = v1.TimingProfile_TIMING_PROFILE_WAN, 200 })
			c.write("before", "1")
			leader := c.leader()
			term := leader.node.Term()
			if portCloses { // as behind a firewall that rejects connections to it
				_ = leader.node.stream.listener.Close()
			}
			for range 2 {
				for conn := range leader.node.stream.connections() {
					_ = conn.Close()
				}
				// A follower decides about an election a quarter of the timeout after the connection broke.
				c.waitUntilFollowersHear(leader, time.Now().Add(leader.node.timing.heartbeat/2))
			}
			c.write("after", "1")
			for _, m := range c.live() {
				if m.node.Term() != term || m.node.transport.quick.Load() != nil {
					t.Errorf("member %s began an election", m.identity.Name)
				}
			}
		})
	}
}

// waitUntilFollowersHear waits until each follower has heard the leader after a time, or has begun an election.
func (c *testCluster) waitUntilFollowersHear(leader *testMember, after time.Time) {
	c.t.Helper()
	for _, m := range c.live() {
		eventually(c.t, m.identity.Name+" hears the leader", func() bool {
			return m == leader || m.node.raft().LastContact().After(after) || m.node.transport.quick.Load() != nil
		})
	}
}
