package fsm

import (
	"testing"

	"google.golang.org/protobuf/proto"

	"roster/fsm/schema"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
)

func TestAnEditOfACommentKeepsTheCanaryAndThePause(t *testing.T) {
	for schema, keeps := range map[uint32]bool{schema.Fourth: false, schema.Sixth: true} {
		b := withCanary(t, 0)
		b.schema = schema
		b.mustDo(b.wave(rebalance(start("node-3", "imap"))))
		b.mustDo(&storev1.PauseRollout{Paused: true})
		before := b.m.State()

		b.mustDo(&storev1.ApplyTopology{Topology: before.Topology().GetTopology(), Source: []byte("# a comment")})

		after := b.m.State()
		if after.Topology().GetRevision() != before.Topology().GetRevision()+1 {
			t.Fatalf("schema %d: the edit made no revision", schema)
		}
		sameCanary := proto.Equal(after.RolloutOrder().GetCanary(), before.RolloutOrder().GetCanary())
		paused := after.RolloutOrder().GetPause() != nil
		if sameCanary != keeps || paused != keeps {
			t.Errorf("schema %d: the order is %v", schema, after.RolloutOrder())
		}
	}
}

func TestAPlanFromBeforeAPauseIsRefused(t *testing.T) {
	b := withRollout(t)
	planned := &storev1.ApplyTopology{Topology: unified("imap"), Basis: b.m.State().PlanningIndex()}
	b.mustDo(&storev1.PauseRollout{Paused: true})

	b.refuse(reasons.StaleBasis, planned)

	planned.Basis = b.m.State().PlanningIndex()
	b.mustDo(planned)
	if pause := b.m.State().RolloutOrder().GetPause(); pause != nil {
		t.Errorf("a topology that was planned during the pause has not ended it: %v", pause)
	}
}
