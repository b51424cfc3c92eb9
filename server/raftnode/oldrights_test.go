package raftnode

import (
	"context"
	"crypto/sha256"
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"roster/fsm"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

func TestANewHistoryEndsMoreTokensThanOneEntryHolds(t *testing.T) {
	c := newClusterOf(t, 2, nil)
	for half := range 2 {
		var envelopes []*storev1.Envelope
		for i := range fsm.MaxBatch/2 + 1 {
			hash := sha256.Sum256(fmt.Append(nil, half, i))
			envelopes = append(envelopes, &storev1.Envelope{Caller: "test", Command: fsm.Command(&storev1.CreateToken{
				Token: &storev1.Token{SecretHash: hash[:], Token: &v1.JoinToken{Kind: v1.TokenKind_TOKEN_KIND_MEMBER, Uses: 1}}, Lifetime: durationpb.New(time.Hour),
			})})
		}
		c.onLeader(func(ctx context.Context, l *testMember) error {
			_, err := l.node.Propose(ctx, envelopes)
			return err
		})
	}
	survivor := c.leader()
	saved, before := survivor.save(), survivor.machine.State()
	if len(before.Tokens()) <= fsm.MaxBatch {
		t.Fatalf("there are only %d tokens", len(before.Tokens()))
	}
	for _, m := range c.members {
		must(t, m.halt())
	}
	restored := filepath.Join(t.TempDir(), "m")
	_, err := Restore(restored, saved, optionsLike(survivor.identity))
	must(t, err)
	survivor.recoverWithoutCheck()
	for _, dir := range []string{restored, survivor.dir} {
		one := wantClusterOfOne(t, dir, before, nil)
		if tokens := one.leader().machine.State().Tokens(); len(tokens) > 0 {
			t.Errorf("%d tokens are left in %s", len(tokens), dir)
		}
		one.stopAll()
	}
}
