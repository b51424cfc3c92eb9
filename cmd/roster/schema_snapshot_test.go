package main

import (
	"testing"

	"roster/fsm"
	"roster/integration/rig/require"
	"roster/server/raftnode"
)

func TestEachMemberKeepsASnapshotFromBeforeTheSchemaRises(t *testing.T) {
	require.Real(t)
	t.Parallel()
	const old = fsm.Schema - 1
	c := &ownCluster{t: t, dir: t.TempDir()}
	c.first = c.newMember("m1")
	c.ok(c.first.with("init", "--cluster", "c")...)
	c.first.maxSchema = old
	c.start(c.first)
	c.admin("ca", "status")
	second := c.addVoter("m2")
	c.admin("freeze", "--for", "1h", "--reason", "before the upgrade")
	c.first.stop()
	c.first.maxSchema = 0
	c.start(c.first)

	members := []*ownMember{c.first, second}
	for _, m := range members {
		c.until("the schema rises", func() bool { return m.member.State().Cluster().GetSchema() == fsm.Schema })
	}
	for _, m := range members {
		m.stop()
	}
	for _, m := range members {
		restored := c.newMember("m1")
		c.ok(restored.with("member", "restore", "--from", raftnode.SnapshotOfSchema(m.dir, old))...)
		restored.maxSchema = old
		c.start(restored)
		c.until("the restored member has the old schema and the freeze", func() bool {
			state := restored.member.State()
			return state.Cluster().GetSchema() == old && len(state.Freezes()) == 1
		})
		restored.stop()
	}
}
