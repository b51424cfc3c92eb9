package raftnode

import (
	"testing"
	"testing/synctest"
	"time"
)

// A member that was away for a long time gets entries as soon as it is back. Without
// help, raft would send none for up to ten seconds.
func TestAMemberThatComesBackGetsEntriesAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, net := newVirtualCluster(t, 3, nil)
		defer c.stopVirtual()
		leader, away := c.leader(), c.follower()
		net.isolate(away.identity.RaftAddress, true)
		time.Sleep(time.Minute)
		index := c.write("k", "1")
		net.isolate(away.identity.RaftAddress, false)
		back := time.Now()
		must(t, away.node.WaitApplied(ctxFor(t), index))
		// In virtual time, only the waits of Roster and raft take time.
		if took := time.Since(back); took > time.Second {
			t.Errorf("it had the newest entry %s after it was back", took)
		}
		if c.leader() != leader {
			t.Error("its return cost an election")
		}
	})
}
