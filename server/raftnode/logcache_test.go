package raftnode

import (
	"context"
	"testing"

	"github.com/hashicorp/raft"

	storev1 "roster/proto/roster/store/v1"
)

func TestEntriesInMemoryAreBoundedByTheirBytes(t *testing.T) {
	r := &logCache{LogStore: raft.NewInmemStore()}
	const each = 1 << 20
	for i := range uint64(100) {
		must(t, r.StoreLog(&raft.Log{Index: i + 1, Data: make([]byte, each)}))
	}
	if r.bytes != len(r.entries)*each || r.bytes > recentBytes || r.bytes < recentBytes/2 {
		t.Errorf("%d entries of %d bytes are kept", len(r.entries), r.bytes)
	}
	for _, index := range []uint64{1, 50, 100} {
		var got raft.Log
		if err := r.GetLog(index, &got); err != nil || got.Index != index {
			t.Errorf("entry %d: %d, %v", index, got.Index, err)
		}
	}
	// A follower's log is cut where it differs from the leader's.
	must(t, r.DeleteRange(90, 100))
	must(t, r.StoreLog(&raft.Log{Index: 90, Term: 2}))
	var got raft.Log
	if err := r.GetLog(90, &got); err != nil || got.Term != 2 {
		t.Errorf("after the cut: %v, %v", got, err)
	}
	if err := r.GetLog(91, &got); err == nil {
		t.Error("an entry that was cut away is there")
	}
}

func TestALogOfFewLargeEntriesIsShortened(t *testing.T) {
	c := newCluster(t, func(cfg *Config) { cfg.LogBytes = 64 << 10 })
	c.leader()
	large := make([]byte, 16<<10)
	var first uint64
	for range 20 {
		c.onLeader(func(ctx context.Context, l *testMember) error {
			_, err := l.node.Propose(ctx, []*storev1.Envelope{{Command: &storev1.Command{Command: &storev1.Command_ApplyTopology{
				ApplyTopology: &storev1.ApplyTopology{Source: large},
			}}}})
			return err
		})
	}
	eventually(t, "the log is shorter", func() bool {
		first, _ = c.members[0].node.store.FirstIndex()
		return first > 10
	})
	if first > c.members[0].node.CommitIndex()-2 {
		t.Errorf("nothing is kept for followers: the log begins at %d of %d", first, c.members[0].node.CommitIndex())
	}
}
