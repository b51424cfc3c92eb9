package raftnode

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"roster/fsm"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

func (m *testMember) raftConfig() raft.Config {
	return privateFieldsOf(m.node.raft()).conf.Load().(raft.Config)
}

// propose commits commands, and fails the test if one is refused.
func (c *testCluster) propose(envelopes ...*storev1.Envelope) {
	c.t.Helper()
	c.onLeader(func(ctx context.Context, l *testMember) error {
		results, err := l.node.Propose(ctx, envelopes)
		for _, result := range results {
			if result.GetRefusal() != nil {
				c.t.Fatal(result)
			}
		}
		return err
	})
}

func (c *testCluster) registerNodes(count int) {
	c.t.Helper()
	claims := &v1.NodeClaims{Services: []*v1.ServiceClaim{{Name: "imap", Endpoints: []*v1.Endpoint{{Host: "mail.invalid", Port: 143}}}}}
	var batch []*storev1.Envelope
	for i := range count {
		id := fmt.Sprint("node-", i)
		batch = append(batch, &storev1.Envelope{Caller: "test", Command: fsm.Command(&storev1.RegisterNode{Id: id, Instance: id, Claims: claims})})
		if len(batch) == 100 || i == count-1 {
			c.propose(batch...)
			batch = nil
		}
	}
}

func TestALeaderWithALongerLeaseShortensItsLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, _ := newVirtualCluster(t, 3, func(cfg *Config) { cfg.LogBytes = 16 << 10 })
		defer c.stopVirtual()
		c.registerNodes(smallCluster + 100)
		leader := c.leader()
		eventually(t, "the lease follows the size of the cluster", func() bool { return leader.raftConfig().LeaderLeaseTimeout > lanHeartbeat })
		written := leader.node.CommitIndex()
		c.registerNodes(smallCluster)
		eventually(t, "the leader's log is shorter", func() bool {
			first, _ := leader.node.store.FirstIndex()
			return first > written
		})
		eventually(t, "the leader keeps the usual number of entries again", func() bool {
			return leader.raftConfig().TrailingLogs == leader.node.cfg.SnapshotThreshold
		})
	})
}

func TestASnapshotCanEndWithAChangeOfMembers(t *testing.T) {
	c := newClusterOf(t, 4, patient)
	c.write("k", "1")
	gone := c.follower()
	c.remove(gone)
	gone.kill()
	removal := c.leader().node.CommitIndex()
	stayed := c.live()
	for _, m := range stayed {
		eventually(t, "the snapshot has the removal", func() bool {
			index, _, err := m.node.Snapshot(ctxFor(t))
			return err == nil && index >= removal
		})
	}
	for _, m := range stayed {
		must(t, m.halt())
		m.start()
		must(t, m.node.WaitApplied(ctxFor(t), removal))
		if voters, value := m.node.Voters(), get(m.machine, "k"); len(voters) != 3 || value != "1" {
			t.Errorf("after a restart, %v vote and the value is %q", voters, value)
		}
	}
	c.write("k", "2")
}

// hookedStore calls a function before it deletes entries, which raft does at the end of a snapshot.
type hookedStore struct {
	logStore
	before func()
}

func (s hookedStore) DeleteRange(first, last uint64) error {
	s.before()
	return s.logStore.DeleteRange(first, last)
}

func TestTimeoutsThatChangeWhileTheLogIsShortenedStay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const longer = time.Second
		var leader atomic.Pointer[Node]
		c, _ := newVirtualCluster(t, 1, func(cfg *Config) {
			cfg.LogBytes = 1 << 10
			cfg.wrapStore = func(store logStore) logStore {
				return hookedStore{store, func() {
					if n := leader.Load(); n != nil {
						n.timeout.setBase(longer)
						n.applyTimeout()
					}
				}}
			}
		})
		defer c.stopVirtual()
		m := c.leader()
		c.registerNodes(100)
		leader.Store(m.node)
		must(t, m.node.shorten())
		if got := m.raftConfig().ElectionTimeout; got != longer {
			t.Errorf("the election timeout is %v, want %v", got, longer)
		}
	})
}
