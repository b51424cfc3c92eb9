package status

import (
	"slices"
	"strconv"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/fsm/freeze"
	"roster/fsm/rollout"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// freezesInForce returns the freezes that have not ended, oldest first.
func freezesInForce(all []*v1.Freeze, now time.Time) []*v1.Freeze {
	in := slice.Filter(all, func(f *v1.Freeze) bool { return freeze.InForce(f, now) })
	slices.SortStableFunc(in, func(a, b *v1.Freeze) int { return a.GetCreateTime().AsTime().Compare(b.GetCreateTime().AsTime()) })
	return in
}

// addRestraints reports what prevents Roster from acting. These sentences come first.
func (t *sentenceWriter) addRestraints() {
	addEach(t, t.s.GetFreezes(), func(f *v1.Freeze) *v1.Reason {
		return reasons.With(reasons.New(reasons.Frozen, t.until(f.GetExpireTime(), "scope", f.GetScope(), "actor", f.GetActor())...), f.GetReason())
	})
	if p := t.s.GetRollout().GetPause(); p != nil {
		r := rollout.PauseReason(p)
		if failure := t.s.GetRollout().GetCanary().GetFailure(); !t.f.alreadyReported(failure) {
			reasons.With(r, failure)
		}
		t.add(r)
	}
	h := t.s.GetSafeMode()
	if h == nil {
		return
	}
	t.add(reasons.With(reasons.New(reasons.SafeModeOn, t.since(h.GetStartTime())...), h.GetReason()))
	if failing := h.GetFailingNodeCount(); failing > 0 {
		t.addNew(reasons.SafeModeFailing, "failing", reasons.Number(failing), "registered", reasons.Number(h.GetRegisteredNodeCount()), "nodes", reasons.List(h.GetFailingNodes()))
	}
	if n := h.GetSilentNodeCount(); n > 0 && int(n) != len(t.nodeIDs(isDown)) { // otherwise addDownNodes names these nodes
		t.addNew(reasons.SafeModeSilent, "silent", reasons.Number(h.GetSilentNodeCount()), "registered", reasons.Number(h.GetRegisteredNodeCount()), "nodes", reasons.List(h.GetSilentNodes()))
	}
	if h.GetSlow() {
		t.addNew(reasons.SafeModeLimits)
	} else {
		slowFrom := h.GetStartTime().AsTime().Add(t.f.policy.GetSafeModeMax().AsDuration())
		t.addNew(reasons.SafeModeLimits, t.until(timestamppb.New(slowFrom))...)
	}
	t.addNew(reasons.SafeModeEnds, "percent", half(t.f.policy.GetSafeModeAbove().GetValue()))
}

// half returns half of a percentage as text.
func half(percent uint32) string { return strconv.FormatFloat(float64(percent)/2, 'f', -1, 64) }
