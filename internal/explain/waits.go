package explain

import (
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// What ends a wait.
const (
	ByTime     = v1.EndedBy_ENDED_BY_TIME
	ByRepair   = v1.EndedBy_ENDED_BY_REPAIR
	ByOperator = v1.EndedBy_ENDED_BY_OPERATOR
)

// work has all that ends by itself, and may then end a fault.
var work = []string{
	reasons.ServiceStarting, reasons.ServiceUnchecked, reasons.SenderUnchecked, reasons.StartRetried,
	reasons.DNSPending, reasons.BalancersPending, reasons.ServiceDrainBegins, reasons.ServiceDraining, reasons.ServiceQueued, reasons.ServiceStays,
	reasons.SlotAtStake, reasons.NodeSuspect, reasons.NodeNotHeard, reasons.NodeUnconfirmed,
	reasons.CanaryBegins, reasons.CanaryRuns, reasons.Frozen, reasons.ProofPending,
}

// decisions hold a move until an operator takes them back, or approves.
var decisions = []string{
	reasons.RolloutPaused, reasons.PolicyOff, reasons.PolicyNeedsApproval, reasons.SafeModeHolds,
	reasons.NodeFrozenByHost, reasons.NodeAhead, reasons.NodeCordoned, reasons.ServiceNeverStopped,
}

// lacks hold a move until there is another node.
var lacks = []string{reasons.FloorBlocksMove, reasons.LastNodeOfStore, reasons.LastNodeInDNS, reasons.NothingPlaced}

// faults hold a move until something works again.
var faults = []string{
	reasons.OthersUnproven, reasons.SickNodesNeedIt, reasons.LastValidCertificate, reasons.UsersNotBegun,
	reasons.SecondDovecot, reasons.StorageMissing,
	reasons.EvidenceHolds, reasons.BalancerHolds, reasons.ServiceCheckFails, reasons.ProofFailed,
}

// keepUsers has the causes for which Dovecot's users get no other node without a repair.
var keepUsers = []string{
	reasons.NoNodeForUsers, reasons.NoFence, reasons.NodeObserves, reasons.UserHostSilent, reasons.OldUserHost, reasons.PeerUnreached, reasons.PeerUntrusted,
}

// turns end when the waits that hold the rollout have ended.
var turns = []string{
	reasons.MoveHeld, reasons.StartsWaitForNode, reasons.ChangesWaitForNode, reasons.StartsPending, reasons.DrainsPending,
	reasons.PoolMovesFewNodes, reasons.ServiceDrained, reasons.UsersMove, reasons.VerifyAwaited, reasons.NodeDraining,
}

// MarkWaits fills in the field wait of each problem.
func MarkWaits(all []*v1.Problem, rollout *v1.Rollout) {
	slowest := ByTime
	for _, p := range all {
		if !isAwaited(p.GetCause(), all, rollout) {
			continue
		}
		p.Wait = Wait(p.GetCause())
		if p.GetWait().GetBlocks() {
			slowest = max(slowest, p.GetWait().GetEndedBy())
		}
	}
	for _, p := range all {
		if p.GetWait() == nil && Is(p.GetCause(), turns...) {
			p.Wait = &v1.Wait{EndedBy: slowest}
		}
	}
}

// isAwaited reports whether anything may wait for a cause. Status also names senders and queues that hold nothing.
func isAwaited(r *v1.Reason, all []*v1.Problem, rollout *v1.Rollout) bool {
	onItsNode := func(other *v1.Reason, codes ...string) bool {
		return Is(other, codes...) && other.GetArgs()["node"] == r.GetArgs()["node"]
	}
	messagesAre := func(codes ...string) bool {
		return slices.ContainsFunc(all, func(p *v1.Problem) bool {
			return onItsNode(p.GetCause(), codes...) && p.GetCause().GetArgs()["messages"] != ""
		})
	}
	switch r.GetCode() {
	case reasons.SenderFault:
		return slices.ContainsFunc(rollout.GetWaiting(), func(other *v1.Reason) bool { return onItsNode(other, reasons.SenderFault) })
	case reasons.QueueLeft:
		return messagesAre(reasons.ServiceQueued, reasons.ServiceDraining) && !messagesAre(reasons.QueueMoving)
	}
	return true
}

// Wait returns what ends the wait for a cause, or nil if the cause alone does not tell.
func Wait(r *v1.Reason) *v1.Wait {
	heldMove := Is(r, reasons.MoveHeld, reasons.StartsWaitForNode, reasons.UsersMove, reasons.UsersOffline)
	heldMail := r.GetCode() == reasons.QueueLeft && r.GetArgs()["held"] != ""
	if heldMail || r.GetCode() == reasons.RolloutPaused {
		return &v1.Wait{EndedBy: ByOperator, Blocks: true}
	}
	if heldMove && Has(r, decisions...) {
		return &v1.Wait{EndedBy: ByOperator, Blocks: true}
	}
	if goesOn, frozenUntil := workIn(r); goesOn {
		isHeld := frozenUntil != nil && (heldMove || needsRepair(r))
		return &v1.Wait{EndedBy: ByTime, FreezeEndTime: frozenUntil, Blocks: isHeld}
	}
	if needsRepair(r) {
		return &v1.Wait{EndedBy: ByRepair, Blocks: true}
	}
	return nil
}

// LacksANode reports whether a wait needs another node, and not another result of a check.
func LacksANode(r *v1.Reason) bool {
	if r.GetCode() == reasons.FloorBroken {
		return Has(r, reasons.FloorShort)
	}
	return Is(r, lacks...)
}

func needsRepair(r *v1.Reason) bool {
	switch r.GetCode() {
	case reasons.SenderFault:
		return true
	case reasons.VerifyAwaited:
		return r.GetArgs()["stuck"] != ""
	case reasons.UsersMove, reasons.UsersOffline:
		return Has(r, keepUsers...)
	}
	return LacksANode(r) || Is(r, faults...)
}

// workIn reports whether a cause has work that no decision forbids. If freezes hold all of that work, it
// also returns when the first may go on.
func workIn(r *v1.Reason) (found bool, frozenUntil *timestamppb.Timestamp) {
	if r.GetArgs()["replaceable"] != "" {
		return true, nil
	}
	var ends []time.Time
	for _, part := range WithDetails(r) {
		if Is(part, work...) && !Has(part, decisions...) {
			ends = append(ends, freezeEnd(part))
		}
	}
	if len(ends) == 0 {
		return false, nil
	}
	first := slices.MinFunc(ends, time.Time.Compare)
	if first.IsZero() {
		return true, nil
	}
	return true, timestamppb.New(first)
}

// freezeEnd returns when the last freeze in a reason ends, or the zero time.
func freezeEnd(r *v1.Reason) (last time.Time) {
	for _, part := range WithDetails(r) {
		if part.GetCode() != reasons.Frozen {
			continue
		}
		if end, err := time.Parse(time.RFC3339, part.GetArgs()["until"]); err == nil && end.After(last) {
			last = end
		}
	}
	return last
}
