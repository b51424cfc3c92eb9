package status

import (
	"slices"

	"roster/internal/explain"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/status/problems"
)

// rolloutWaits returns what the next moves wait for.
func (t *sources) rolloutWaits() []*problem { return slice.Map(t.f.waiting, rolloutWait) }

// rolloutWait links one wait of the rollout to the problem that it follows from.
func rolloutWait(r *v1.Reason) *problem {
	p, node := note(r), r.GetArgs()["node"]
	losses := lossOfNode(namedIn(r)...)
	if explain.Is(r, reasons.ServiceStarting, reasons.OthersUnproven, reasons.SickNodesNeedIt) {
		p.Alike = problems.Except(r, "service")
	}
	switch r.GetCode() {
	case reasons.MoreReasons:
		p.NoFinding = true
	case reasons.MoveHeld:
		p.Follows(restraintsIn(r)...)
	case reasons.ServiceStarting:
		p.Follows(slices.Concat(standInOn(node), usersWaitFor(node), bakeOf(node))...)
	case reasons.ServiceStays:
		p.Follows(losses...).Follows(standInOn(node)...)
	case reasons.ChangesWaitForNode, reasons.StartsWaitForNode, reasons.NodeNotHeard:
		p.Follows(losses...)
	case reasons.DrainsPending, reasons.ServiceDrainBegins, reasons.ServiceDraining, reasons.ServiceQueued, reasons.ServiceDrained:
		p.Follows(drainOf(node)...)
	case reasons.OthersUnproven:
		p.Is(keptOn(node)...).Follows(losses...)
	case reasons.SickNodesNeedIt, reasons.LastNodeOfStore, reasons.LastNodeInDNS:
		p.Is(keptOn(node)...)
	case reasons.FloorBlocksMove:
		p.Is(blockedMoveOf(r.GetArgs()["service"])...)
	}
	return p
}

// restraintsIn returns the keys of the restraints that hold a move.
func restraintsIn(held *v1.Reason) (all []problems.Key) {
	for _, why := range held.GetDetails() {
		switch why.GetCode() {
		case reasons.Frozen:
			all = append(all, freezeOf(why.GetArgs()["scope"])...)
		case reasons.CanaryFirst:
			all = append(all, canaryOrPause)
		case reasons.SafeModeHolds:
			all = append(all, inSafeMode)
		case reasons.PolicyNeedsApproval, reasons.PolicyOff:
			all = append(all, anyPlan)
		}
	}
	return all
}

// leftToOperator reports whether a move is not made because its node only observes.
// Roster does not wait for such moves, since the operator has not let it manage the
// node yet.
func leftToOperator(r *v1.Reason) bool {
	return r.GetCode() == reasons.MoveHeld && slices.ContainsFunc(r.GetDetails(), func(why *v1.Reason) bool { return why.GetCode() == reasons.NodeObserves })
}

// hasOtherSource reports whether a wait of the rollout is the problem of another source: a
// service is not ready, a node is down, or the rollout is paused.
func (f *facts) hasOtherSource(r *v1.Reason) bool {
	switch r.GetCode() {
	case reasons.SenderFault, reasons.ServiceHasGrade:
		return true
	case reasons.ChangesWaitForNode:
		return r.GetArgs()["state"] == "down"
	case reasons.StartsPending, reasons.DrainsPending:
		return f.paused
	case reasons.MoveHeld:
		return slices.ContainsFunc(r.GetDetails(), func(why *v1.Reason) bool { return why.GetCode() == reasons.RolloutPaused })
	case reasons.ServiceFails, reasons.ServiceCheckFails, reasons.ServiceNotReady, reasons.ServiceStartLate, reasons.ServiceStarting, reasons.ServiceDrained,
		reasons.ServiceInBackoff:
		return slices.ContainsFunc(f.failing, func(x serviceFailure) bool {
			return x.service == r.GetArgs()["service"] && x.node == r.GetArgs()["node"]
		})
	}
	return false
}
