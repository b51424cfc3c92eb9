package raftnode

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

// A leader can fail before others have the entry that removes a member. The next leader
// replaces that entry.
func TestARemovalThatWasNeverCommittedIsNotForGood(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, net := newVirtualCluster(t, 5, nil)
		defer c.stopVirtual()
		index := c.write("k", "1")
		for _, m := range c.members {
			must(t, m.node.WaitApplied(ctxFor(t), index))
		}
		leader, removed := c.leader(), c.follower()
		for _, m := range c.members {
			if m != leader && m != removed {
				net.isolate(m.identity.RaftAddress, true)
			}
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := leader.node.Remove(ctx, removed.identity.ID); err == nil {
			t.Fatal("two of five removed a member")
		}
		leader.kill()
		wantError(t, removed.end(), ErrRemoved)
		for _, m := range c.live() {
			net.isolate(m.identity.RaftAddress, false)
		}
		removed.start()
		must(t, removed.node.WaitApplied(ctxFor(t), c.write("k", "2")))
	})
}
