package status

import (
	"strconv"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/status/problems"
)

// safeMode returns safe mode, and what it means.
func (t *sources) safeMode() []*problem {
	mode := t.s.GetSafeMode()
	if mode == nil {
		return nil
	}
	limits := t.safeModeLimits(mode)
	ends := reasons.New(reasons.SafeModeEnds, "percent", half(t.f.policy.GetSafeModeAbove().GetValue()))
	p := newProblem(problems.SafeMode, reasons.With(reasons.New(reasons.SafeModeOn, t.since(mode.GetStartTime())...), mode.GetReason()))
	p.Is(inSafeMode).Follows(worstLoss, anyFloor)
	p.Actions = present(failingInSafeMode(mode), limits, ends)
	p.Adds = problems.Addition{Actions: present(limits), Rank: rankWait}
	all := present(p)
	for _, part := range notes(failingInSafeMode(mode), t.silentInSafeMode(), limits, ends) {
		all = append(all, part.Follows(inSafeMode))
	}
	return all
}

// safeModeLimits says what Roster repairs in safe mode, and from when. It returns nil without a leader.
func (t *sources) safeModeLimits(mode *v1.SafeMode) *v1.Reason {
	if !t.canAct() {
		return nil
	}
	if mode.GetSlow() {
		return reasons.New(reasons.SafeModeLimits)
	}
	slowFrom := mode.GetStartTime().AsTime().Add(t.f.policy.GetSafeModeMax().AsDuration())
	return reasons.New(reasons.SafeModeLimits, t.until(timestamppb.New(slowFrom))...)
}

func failingInSafeMode(mode *v1.SafeMode) *v1.Reason {
	if mode.GetFailingNodeCount() == 0 {
		return nil
	}
	return reasons.New(reasons.SafeModeFailing, "failing", reasons.Number(mode.GetFailingNodeCount()),
		"registered", reasons.Number(mode.GetRegisteredNodeCount()), "nodes", reasons.List(mode.GetFailingNodes()))
}

// silentInSafeMode names the silent nodes. It returns nil if they are just those that are down.
func (t *sources) silentInSafeMode() *v1.Reason {
	mode := t.s.GetSafeMode()
	if n := int(mode.GetSilentNodeCount()); n == 0 || n == len(t.nodeIDs(isDown)) {
		return nil
	}
	return reasons.New(reasons.SafeModeSilent, "silent", reasons.Number(mode.GetSilentNodeCount()),
		"registered", reasons.Number(mode.GetRegisteredNodeCount()), "nodes", reasons.List(mode.GetSilentNodes()))
}

// half returns half of a percentage as text.
func half(percent uint32) string { return strconv.FormatFloat(float64(percent)/2, 'f', -1, 64) }
