package raftnode

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"roster/fsm"
)

// Somebody restores an older state of a member's disk. Only the leader that got the
// member's answers can notice it.
func TestAMemberWhoseDiskWentBackIsNamedAndCatchesUp(t *testing.T) {
	c := newClusterOf(t, 3, patient)
	c.write("k", "1")
	m, old := c.follower(), filepath.Join(t.TempDir(), "old")
	c.catchUp(m)
	must(t, m.halt())
	must(t, os.CopyFS(old, os.DirFS(m.dir)))
	m.start()
	index := c.write("k", "2")
	eventually(t, "the leader knows that the member has the entry", func() bool {
		return c.leader().node.transport.commitIndex(m.identity.ID) >= index
	})
	if all := c.leader().node.Conflicts(); len(all) > 0 {
		t.Errorf("after a normal restart, there are conflicts: %v", all)
	}

	must(t, m.halt())
	must(t, os.RemoveAll(m.dir))
	must(t, os.CopyFS(m.dir, os.DirFS(old)))
	m.start()
	eventually(t, "the leader names it", func() bool {
		return slices.ContainsFunc(c.leader().node.Conflicts(), func(c Conflict) bool { return c.Member == m.identity.ID && c.Lost > 0 })
	})
	c.catchUp(m)
	if got := get(m.machine, "k"); got != "2" {
		t.Errorf("it reads %q", got)
	}
}

// The leader may connect before raft runs, and does not ask again.
func TestAMemberThatStartsSaysWhichEntriesItHas(t *testing.T) {
	c := newCluster(t, nil)
	index, m := c.write("k", "1"), c.members[0]
	must(t, m.halt())
	node, err := Open(Config{Dir: m.dir, Identity: m.identity, Machine: fsm.New()})
	must(t, err)
	if last := node.ownGreeting().lastIndex; last < index {
		t.Errorf("it says that its newest entry is %d, and it has %d", last, index)
	}
	must(t, node.Close())
}
