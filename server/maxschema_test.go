package server

import (
	"errors"
	"path/filepath"
	"testing"

	"roster/fsm"
	"roster/integration/rig/loopback"
	"roster/server/raftnode"
)

func TestMaxSchemaHoldsTheSchemaBackAndCannotLowerIt(t *testing.T) {
	m := &testMember{name: "m1", dir: filepath.Join(t.TempDir(), "m1"), address: loopback.FreeAddress(t), raft: loopback.FreeAddress(t)}
	g := &group{t: t, members: []*testMember{m}}
	t.Cleanup(g.stop)
	if _, err := raftnode.Init(m.dir, raftnode.InitOptions{ClusterName: testCluster, MemberName: m.name, RaftAddress: m.raft, Address: m.address}); err != nil {
		t.Fatal(err)
	}
	for _, limit := range []uint32{1, 1, 2, 2, 3, 3, 4, 4, 5, 5, fsm.Schema + 1} {
		g.startAs(m, Config{MaxSchema: limit})
		want := min(limit, fsm.Schema)
		g.until("the schema", func() bool {
			s := m.member.State()
			return s.Cluster().GetSchema() == want && s.Member(m.member.ID()).GetMaxSchema() == want
		})
		g.end(m)
	}
	if _, err := New(Config{Dir: m.dir, MaxSchema: 1}); !errors.Is(err, raftnode.ErrMaxSchema) {
		t.Fatalf("got %v, want %v", err, raftnode.ErrMaxSchema)
	}
	g.start(m)
	g.leader()
}

func TestAMemberWithMaxSchemaStopsWhenItLearnsOfANewerSchema(t *testing.T) {
	g := startGroup(t, 1, nil)
	m := &testMember{name: "m2", dir: filepath.Join(t.TempDir(), "m2"), address: loopback.FreeAddress(t), raft: loopback.FreeAddress(t)}
	g.add(m)
	g.startAs(m, Config{MaxSchema: fsm.Schema - 1})
	if err := <-m.done; !errors.Is(err, raftnode.ErrMaxSchema) {
		t.Errorf("got %v, want %v", err, raftnode.ErrMaxSchema)
	}
}
