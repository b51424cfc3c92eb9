package rollout

import (
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// inSafeMode holds back all moves but the starts that clients need. After safe_mode_max, it allows all repairs.
func inSafeMode(w *wave, m move) *refusal {
	mode := w.Restraints.SafeMode
	isLateRepair := mode.GetSlow() && m.GetCause() == v1.Cause_CAUSE_REPAIR
	if mode == nil || m.holdsDrain != nil || isLateRepair || w.clientsNeed(m) {
		return nil
	}
	return &refusal{why: reasons.With(reasons.New(reasons.SafeModeHolds), mode.GetReason()), temporary: true}
}

// clientsNeed reports whether a move is a start for a floor, or one that adds missing capacity and takes nothing
// away. While all nodes of a store are sick, the store itself may be down. Only the floor then gets a start.
func (w *wave) clientsNeed(m move) bool {
	if m.kind != v1.Action_ACTION_START && m.kind != v1.Action_ACTION_UNDRAIN {
		return false
	}
	if w.floorNeeds(m.task) {
		return true
	}
	n, service := m.task.host.Node, m.task.service
	addsCapacity := m.GetCause() == v1.Cause_CAUSE_REPAIR || w.scales(m.task.pool)
	takesAway := m.endsSessions || len(m.losses) > 0
	allSick := w.peers().AnyListens(n, service) && !w.peers().AnyReady(n, service)
	return addsCapacity && !takesAway && !allSick
}
