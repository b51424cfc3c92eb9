package raftnode

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestFollowersLearnOfACommitBeforeRaftWouldTellThem(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, _ := newVirtualCluster(t, 3, nil)
		defer c.stopVirtual()
		for range 20 {
			index := c.write("key", time.Now().String())
			time.Sleep(2 * noticeAfter) // in virtual time, and far below raft's commit timeout
			synctest.Wait()
			for _, m := range c.live() {
				if applied := m.machine.State().Index(); applied < index {
					t.Fatalf("a member has applied entry %d, not %d", applied, index)
				}
			}
		}
	})
}
