package server

import (
	"slices"
	"testing"

	"roster/integration/rig/loopback"
	storev1 "roster/proto/roster/store/v1"
	"roster/server/raftnode"
)

// move restarts a member at new addresses, and waits until the others have stored them.
func (g *group) move(moved *testMember) {
	g.t.Helper()
	id := moved.member.ID()
	g.end(moved)
	moved.address, moved.raft = loopback.FreeAddress(g.t), loopback.FreeAddress(g.t)
	g.startAs(moved, Config{Address: moved.address, RaftAddress: moved.raft})
	for _, m := range g.members {
		g.until("each member has stored the new addresses", func() bool {
			peers, _ := m.member.raft.StoredPeers() // an error leaves it empty
			return (m == moved || peers[id] == moved.address) &&
				slices.Contains(m.member.raft.Servers(), raftnode.Server{ID: id, Address: moved.raft, Voter: true})
		})
	}
}

func TestRestartedMembersFindThoseThatMovedSinceTheirSnapshots(t *testing.T) {
	t.Parallel() // it mostly waits
	g := startGroup(t, 3, certificatesOf(t, testCluster))
	// Raft writes no snapshot while its last entry is a configuration.
	leader := g.leader().member
	if _, err := leader.proposeAsLeader(g.within(), &storev1.PutMember{Member: leader.raft.Self()}); err != nil {
		t.Fatal(err)
	}
	written := leader.machine.State().Index()
	for _, m := range g.members {
		g.until("it has a snapshot", func() bool {
			index, _, err := m.member.raft.Snapshot(g.within())
			return err == nil && index >= written
		})
	}
	// The last one needs the new API addresses to announce itself.
	for _, m := range g.members {
		g.move(m)
	}
	// An election needs the new Raft addresses.
	for _, m := range g.members {
		g.end(m)
	}
	for _, m := range g.members {
		g.start(m)
	}
	g.leader()
}
