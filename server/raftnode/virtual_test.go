package raftnode

import (
	"path/filepath"
	"testing"
	"time"
)

// network connects the members of a cluster in memory. Real sockets would stop the
// virtual clock.
type network struct {
	memory   *Memory
	cluster  *testCluster
	isolated map[string]bool
}

// isolate cuts a member off, or connects it again.
func (n *network) isolate(address string, cut bool) {
	n.isolated[address] = cut
	for _, m := range n.cluster.members {
		other := m.identity.RaftAddress
		n.memory.Cut(address, other, cut || n.isolated[other])
	}
}

// newVirtualCluster starts members in virtual time, with real files but without
// sockets. It must be called in a bubble of testing/synctest.
func newVirtualCluster(t *testing.T, size int, adjust func(*Config)) (*testCluster, *network) {
	t.Helper()
	memory := NewMemory()
	c := &testCluster{t: t, adjust: func(cfg *Config) {
		cfg.Memory = memory
		if adjust != nil {
			adjust(cfg)
		}
	}}
	dir := filepath.Join(t.TempDir(), "m1")
	identity, err := Init(dir, initOptions(t))
	must(t, err)
	c.members = append(c.members, &testMember{t: t, dir: dir, identity: identity, adjust: c.adjust})
	c.members[0].start()
	for len(c.members) < size {
		c.join()
	}
	return c, &network{memory: memory, cluster: c, isolated: map[string]bool{}}
}

// lost waits until a member is not the leader any more.
func (m *testMember) lost() {
	m.t.Helper()
	eventually(m.t, "leadership is lost", func() bool {
		current, _ := m.node.leadership.now()
		return current == nil
	})
}

// stopVirtual stops the members. Then it waits in virtual time until raft's last
// goroutines have ended, for example one that sends a message to a stopped member.
func (c *testCluster) stopVirtual() {
	c.stopAll()
	time.Sleep(time.Minute)
}
