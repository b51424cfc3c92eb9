package raftnode

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"roster/integration/rig/loopback"
)

// cloned returns a copy of a member's data folder, which runs at another port as on
// another host.
func (c *testCluster) cloned(m *testMember) *testMember {
	c.t.Helper()
	clone := &testMember{t: c.t, dir: filepath.Join(c.t.TempDir(), "clone"), identity: m.identity, adjust: func(cfg *Config) {
		cfg.Bind = loopback.FreeAddress(c.t)
	}}
	must(c.t, os.CopyFS(clone.dir, os.DirFS(m.dir)))
	return clone
}

func TestASecondProcessOfAMemberIsRefusedAndNamed(t *testing.T) {
	c := newClusterOf(t, 3, nil)
	c.write("k", "1")
	m := c.follower()
	must(t, m.halt())
	clone := c.cloned(m)
	m.start()
	c.write("k", "2")

	named := func() bool {
		return slices.Contains(c.leader().node.Conflicts(), Conflict{Member: m.identity.ID, Address: "127.0.0.1"})
	}
	eventually(t, "the leader names the second process", func() bool {
		// The first member refuses it. It may end before the leader has recorded that.
		clone.start()
		wantError(t, clone.end(), ErrDuplicateProcess, m.identity.RaftAddress, clone.dir, "roster join")
		return named()
	})

	// The copy is started first, while the member is away.
	must(t, m.halt())
	clone.start()
	c.write("k", "3")
	m.start()
	wantError(t, clone.end(), ErrDuplicateProcess)
	last := c.write("k", "4")
	must(t, m.node.WaitApplied(ctxFor(t), last))
}
