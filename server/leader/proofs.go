package leader

import (
	"context"
	"maps"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"roster/fsm"
	"roster/fsm/schema"
	"roster/proto/pause"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/status/review"
)

// proofsEvery is the longest time between two looks at unproven nodes. A verifier goes silent without a new state.
const proofsEvery = 5 * time.Second

// FollowProofs keeps Node.unproven up to date until ctx ends.
func (l *Loop) FollowProofs(ctx context.Context) error {
	watched := map[string]bool{}
	var seen uint64
	var looked time.Time
	for pause.For(ctx, l.cfg.Tick) {
		state := l.cfg.Machine.State()
		isKnown := state.LoopIndex() <= seen && time.Since(looked) < proofsEvery
		if isKnown || state.Cluster().GetSchema() < schema.Sixth {
			continue
		}
		changed, _ := state.ChangedNodes(seen)
		for _, n := range changed {
			watched[n.GetId()] = true
		}
		maps.DeleteFunc(watched, func(id string, _ bool) bool { return !review.NeedsProof(state.Node(id)) })
		seen, looked = state.Index(), time.Now()
		if len(watched) > 0 {
			l.writeProofs(ctx, state, slices.Sorted(maps.Keys(watched)))
		}
	}
	return ctx.Err()
}

func (l *Loop) writeProofs(ctx context.Context, state *fsm.State, ids []string) {
	proofs := review.In(state).Proofs(l.cfg.Now())
	for _, id := range ids {
		n := state.Node(id)
		next := proofs.Of(n)
		if !slices.EqualFunc(next, n.GetUnproven(), func(a, b *v1.Unproven) bool { return proto.Equal(a, b) }) {
			l.write(ctx, fsm.Command(&storev1.SetUnproven{Node: id, NodeIndex: n.GetIndex(), Unproven: next}))
		}
	}
}
