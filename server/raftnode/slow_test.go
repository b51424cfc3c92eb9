package raftnode

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	storev1 "roster/proto/roster/store/v1"
)

// slowness says how long a message is on its way, and how long a write to the disk takes.
type slowness struct {
	message func() time.Duration
	disk    time.Duration
}

func steady(roundTrip time.Duration) *slowness {
	return &slowness{message: func() time.Duration { return roundTrip / 2 }}
}

// slowCluster is a cluster in virtual time whose slowness a test can change.
type slowCluster struct {
	*testCluster
	network *network
	now     atomic.Pointer[slowness]
}

func newSlowCluster(t *testing.T) *slowCluster {
	t.Helper()
	c := &slowCluster{}
	c.now.Store(steady(0))
	c.testCluster, c.network = newVirtualCluster(t, 3, func(cfg *Config) {
		cfg.wrapPort = func(port raft.Transport) raft.Transport { return slowPort{port.(*raft.InmemTransport), c} }
		cfg.wrapStore = func(store logStore) logStore { return slowStore{store, c} }
	})
	c.write("k", "0")
	return c
}

// die ends a member as if its host had failed.
func (c *slowCluster) die(m *testMember) {
	c.network.isolate(m.identity.RaftAddress, true)
	m.kill()
}

// acknowledged writes every two seconds, and returns how many writes were acknowledged and
// how many terms began meanwhile.
func (c *slowCluster) acknowledged(during time.Duration) (writes int, terms uint64) {
	ctx, cancel := context.WithTimeout(context.Background(), during)
	defer cancel()
	term := c.live()[0].node.Term()
	for ; ctx.Err() == nil; time.Sleep(2 * time.Second) {
		for _, m := range c.live() {
			if _, err := m.node.Propose(ctx, []*storev1.Envelope{put("k", "1")}); err == nil {
				writes++
			}
		}
	}
	return writes, c.live()[0].node.Term() - term
}

type slowPort struct {
	*raft.InmemTransport
	cluster *slowCluster
}

func (p slowPort) late(call func() error) error {
	time.Sleep(p.cluster.now.Load().message())
	err := call()
	time.Sleep(p.cluster.now.Load().message())
	return err
}

func (p slowPort) AppendEntries(id raft.ServerID, to raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	return p.late(func() error { return p.InmemTransport.AppendEntries(id, to, args, resp) })
}

func (p slowPort) RequestVote(id raft.ServerID, to raft.ServerAddress, args *raft.RequestVoteRequest, resp *raft.RequestVoteResponse) error {
	return p.late(func() error { return p.InmemTransport.RequestVote(id, to, args, resp) })
}

func (p slowPort) RequestPreVote(id raft.ServerID, to raft.ServerAddress, args *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse) error {
	return p.late(func() error { return p.InmemTransport.RequestPreVote(id, to, args, resp) })
}

type slowStore struct {
	logStore
	cluster *slowCluster
}

func (s slowStore) StoreLogs(entries []*raft.Log) error {
	time.Sleep(s.cluster.now.Load().disk)
	return s.logStore.StoreLogs(entries)
}

func (s slowStore) SetUint64(key []byte, value uint64) error {
	time.Sleep(s.cluster.now.Load().disk)
	return s.logStore.SetUint64(key, value)
}

func (s slowStore) Set(key, value []byte) error {
	time.Sleep(s.cluster.now.Load().disk)
	return s.logStore.Set(key, value)
}

func TestASlowClusterMakesProgress(t *testing.T) {
	for name, slow := range map[string]*slowness{
		"answers take 300ms":    steady(300 * time.Millisecond),
		"answers take 600ms":    steady(600 * time.Millisecond),
		"answers take 1.5s":     steady(1500 * time.Millisecond),
		"answers take up to 2s": {message: func() time.Duration { return rand.N(time.Second) }},
		"the disks need 150ms":  {message: steady(20 * time.Millisecond).message, disk: 150 * time.Millisecond},
		"the host is busy": {message: func() time.Duration {
			// The members run for 30 ms in every 700 ms.
			if into := time.Duration(time.Now().UnixNano()) % (700 * time.Millisecond); into > 30*time.Millisecond {
				return 700*time.Millisecond - into
			}
			return 10 * time.Millisecond
		}},
	} {
		for _, alive := range []int{2, 3} {
			t.Run(fmt.Sprintf("%s, %d of 3 members", name, alive), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					c := newSlowCluster(t)
					defer c.stopVirtual()
					defer c.now.Store(steady(0))
					c.now.Store(slow)
					if alive == 2 {
						c.die(c.leader())
					}
					first, _ := c.acknowledged(90 * time.Second) // two members can split the vote several times
					later, terms := c.acknowledged(30 * time.Second)
					if first == 0 || later < 3 || terms > 3 {
						t.Errorf("%d writes at first, then %d writes and %d new terms", first, later, terms)
					}
				})
			})
		}
	}
}

// usualTimeouts reports whether raft has the timeouts of the profile on every live member.
func (c *slowCluster) usualTimeouts() bool {
	for _, m := range c.live() {
		conf := m.raftConfig()
		if max(conf.HeartbeatTimeout, conf.ElectionTimeout, conf.LeaderLeaseTimeout) != lanHeartbeat {
			return false
		}
	}
	return true
}

func TestTimeoutsShrinkWhenAnswersAreOnTimeAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newSlowCluster(t)
		defer c.stopVirtual()
		c.now.Store(steady(time.Second))
		eventually(t, "the timeouts grow", func() bool { return !c.usualTimeouts() })
		c.now.Store(steady(0))
		eventually(t, "the timeouts are those of the profile", c.usualTimeouts)
	})
}

func TestFailuresDoNotSlowDownTheNextFailover(t *testing.T) {
	for name, fail := range map[string]func(c *slowCluster){
		"leaders die in a row": func(c *slowCluster) {
			for range 5 {
				m := c.leader()
				c.die(m)
				c.write("k", "1")
				m.start()
				c.network.isolate(m.identity.RaftAddress, false)
				c.catchUp(m)
			}
		},
		"the quorum is lost twice": func(c *slowCluster) {
			for range 2 {
				for _, cut := range []bool{true, false} {
					for _, m := range c.members {
						c.network.isolate(m.identity.RaftAddress, cut)
					}
					time.Sleep(2 * time.Second)
				}
			}
		},
		"the host pauses once": func(c *slowCluster) {
			end := time.Now().Add(2 * time.Second)
			c.now.Store(&slowness{message: func() time.Duration { return time.Until(end) }})
			time.Sleep(3 * time.Second)
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newSlowCluster(t)
				defer c.stopVirtual()
				fail(c)
				c.write("k", "2")
				if !c.usualTimeouts() {
					t.Error("the timeouts grew")
				}
			})
		})
	}
}
