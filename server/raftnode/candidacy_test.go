package raftnode

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

func TestAnUnreachedMemberLetsOthersGoFirstButNotForEver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		unreached := false
		n := &Node{cfg: Config{Unreached: func() bool { return unreached }}, began: time.Now()}
		if !n.mayRequestVotes() {
			t.Error("a member that others reach does not stand for election")
		}
		unreached = true
		if n.mayRequestVotes() {
			t.Error("a member that others do not reach stands for election at once")
		}
		time.Sleep(n.leaderlessTimeout())
		if !n.mayRequestVotes() {
			t.Error("a member that others do not reach never stands for election")
		}
	})
}

// stopApplying makes a member store new entries without applying them, until resume is called.
func (m *testMember) stopApplying() (resume func()) {
	synctest.Wait()
	resumed, committed := make(chan struct{}), m.node.replica.committed
	m.node.replica.committed = func(entry *raft.Log) {
		<-resumed
		committed(entry)
	}
	return func() { close(resumed) }
}

func TestAMemberThatStillAppliesItsLogLetsOthersGoFirst(t *testing.T) {
	for round := range 10 { // raft's timeouts are random
		synctest.Test(t, func(t *testing.T) {
			c, _ := newVirtualCluster(t, 3, nil)
			defer c.stopVirtual()
			leader, behind, ready := c.members[0], c.members[1+round%2], c.members[2-round%2]
			defer behind.stopApplying()()
			c.write("k", "1")
			time.Sleep(time.Second)

			leader.kill()
			eventually(t, "the member that has applied its log leads", ready.leads)
		})
	}
}

func TestMembersThatAllStillApplyTheirLogsElectALeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, _ := newVirtualCluster(t, 3, nil)
		defer c.stopVirtual()
		leader, one, other := c.members[0], c.members[1], c.members[2]
		defer one.stopApplying()()
		defer other.stopApplying()()
		c.write("k", "1")
		time.Sleep(time.Second)

		leader.kill()
		eventually(t, "one of them is elected", func() bool {
			id, known := one.node.Leader()
			return known && id != leader.identity.ID
		})
	})
}
