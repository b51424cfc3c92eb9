package raftnode

import (
	"context"
	"path/filepath"
	"testing"

	storev1 "roster/proto/roster/store/v1"
)

func TestMembersWithoutAVoteDoNotCountInTheOldMajority(t *testing.T) {
	for name, adjust := range map[string]func(*Config){"plain": nil, "with certificates": newAuthority(t).secureMember} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, adjust)
			only := c.leader()
			for i, name := range []string{"a", "b"} {
				joined := Identity{ID: name, Name: name, Address: "127.0.0.1:1" + "12"[i:i+1], RaftAddress: "127.0.0.1:" + "12"[i:i+1]}
				c.onLeader(func(ctx context.Context, l *testMember) error {
					_, err := l.node.Propose(ctx, []*storev1.Envelope{putMember(joined)})
					return err
				})
			}
			_, err := Restore(filepath.Join(t.TempDir(), "m"), only.save(), optionsLike(only.identity))
			wantError(t, err, ErrMajorityAlive)
		})
	}
}
