package follow

import (
	"context"
	"math"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"roster/internal/maintenance"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// This file has the rule for all waits. A wait needs an operator if a decision holds it. It also does
// if a fault holds it, and Roster does nothing that could end this fault.

// How long a wait must see an obstacle before it ends.
const (
	// aMoment is longer than the restart of an agent.
	aMoment = 6 * time.Second
	// nextChecks lets a check that has failed run again.
	nextChecks = time.Minute
	// wholeWait is for a fault that holds no move. The wait succeeds if it ends in time.
	wholeWait = time.Duration(math.MaxInt64)
)

// faults has the patience for each fault that can hold a wait.
var faults = map[string]time.Duration{
	reasons.FloorBlocksMove: aMoment,
	reasons.LastNodeOfStore: aMoment,
	reasons.LastNodeInDNS:   aMoment,
	reasons.NothingPlaced:   aMoment,

	reasons.OthersUnproven:       nextChecks,
	reasons.SickNodesNeedIt:      nextChecks,
	reasons.LastValidCertificate: nextChecks,
	reasons.SenderFault:          nextChecks,
	reasons.UsersNotBegun:        nextChecks,
	reasons.UsersMove:            nextChecks,
	reasons.UsersOffline:         nextChecks,
	reasons.EvidenceHolds:        nextChecks,
	reasons.VerifyAwaited:        nextChecks,

	reasons.ServiceCheckFails: wholeWait,
}

// decisions hold a move until an operator takes them back, or approves.
var decisions = []string{
	reasons.RolloutPaused, reasons.PolicyOff, reasons.PolicyNeedsApproval, reasons.SafeModeHolds,
	reasons.NodeFrozenByHost, reasons.NodeAhead, reasons.NodeCordoned, reasons.ServiceNeverStopped,
}

// work has the codes of all that ends by itself, and may then end a fault.
var work = []string{
	reasons.ServiceStarting, reasons.ServiceUnchecked, reasons.SenderUnchecked, reasons.StartRetried,
	reasons.DNSPending, reasons.BalancersPending, reasons.ServiceDrainBegins, reasons.ServiceDraining, reasons.ServiceQueued, reasons.ServiceStays,
	reasons.SlotAtStake, reasons.NodeSuspect, reasons.NodeNotHeard, reasons.NodeUnconfirmed,
	reasons.CanaryBegins, reasons.CanaryRuns, reasons.Frozen,
}

// keepUsers has the causes for which Dovecot's users get no other node without an operator.
var keepUsers = []string{
	reasons.NoNodeForUsers, reasons.NoFence, reasons.NodeObserves, reasons.UserHostSilent, reasons.OldUserHost, reasons.PeerUnreached, reasons.PeerUntrusted,
}

func patienceFor(obstacle *v1.Reason) time.Duration {
	if obstacle.GetCode() == reasons.RolloutPaused {
		return 0
	}
	if hasDetail(obstacle, reasons.ServiceCheckFails) {
		return nextChecks
	}
	if patience, isFault := faults[obstacle.GetCode()]; isFault {
		return patience
	}
	return aMoment
}

// waitsOf returns the reasons of a status that may hold a wait.
func waitsOf(s *v1.Status) []*v1.Reason {
	// Status names every node that receivers would refuse. The rollout names those that it waits for.
	isSender := func(r *v1.Reason) bool { return r.GetCode() == reasons.SenderFault }
	waits := slice.Filter(s.GetRollout().GetWaiting(), isSender)
	for _, r := range s.GetSentences() {
		keepsNoService := r.GetCode() == reasons.QueueLeft && !keepsAService(s, r)
		if !isSender(r) && !keepsNoService {
			waits = append(waits, r)
		}
	}
	return waits
}

// keepsAService reports whether a service cannot stop before a queue is empty.
func keepsAService(s *v1.Status, queue *v1.Reason) bool {
	codes := codesAbout(s, queue)
	return codes[reasons.ServiceQueued] || codes[reasons.ServiceDraining]
}

// codesAbout returns the codes of the sentences about the messages on the node of a queue.
func codesAbout(s *v1.Status, queue *v1.Reason) map[string]bool {
	codes := map[string]bool{}
	for _, r := range s.GetSentences() {
		if r.GetArgs()["node"] == queue.GetArgs()["node"] && r.GetArgs()["messages"] != "" {
			codes[r.GetCode()] = true
		}
	}
	return codes
}

// surestObstacle returns the one of some reasons that needs an operator and has the least patience, or nil.
func surestObstacle(ctx context.Context, s *v1.Status, waits []*v1.Reason) (surest *v1.Reason) {
	for _, r := range waits {
		r = withFailingChecks(s, r)
		surer := surest == nil || patienceFor(r) < patienceFor(surest)
		if surer && needsOperator(ctx, s, r) {
			surest = r
		}
	}
	return surest
}

// withFailingChecks adds the failing checks of its service to a lack of nodes, which ends if they pass.
func withFailingChecks(s *v1.Status, r *v1.Reason) *v1.Reason {
	if faults[r.GetCode()] != aMoment && r.GetCode() != reasons.FloorBroken {
		return r
	}
	checks := slice.Filter(s.GetSentences(), func(check *v1.Reason) bool {
		return check.GetCode() == reasons.ServiceCheckFails && slices.Contains(servicesOf(check), r.GetArgs()["service"])
	})
	if len(checks) == 0 {
		return r
	}
	return reasons.With(proto.CloneOf(r), checks...)
}

// needsOperator reports whether a reason holds a wait until an operator acts.
func needsOperator(ctx context.Context, s *v1.Status, r *v1.Reason) bool {
	decided := func(why *v1.Reason) bool { return outlastsWait(ctx, why) }
	_, isFault := faults[r.GetCode()]
	switch r.GetCode() {
	case reasons.MoveHeld, reasons.StartsWaitForNode:
		return slices.ContainsFunc(r.GetDetails(), decided)
	case reasons.QueueLeft:
		return r.GetArgs()["held"] != "" && !codesAbout(s, r)[reasons.QueueMoving]
	case reasons.VerifyAwaited:
		isFault = r.GetArgs()["stuck"] != ""
	case reasons.FloorBroken:
		isFault = hasDetail(r, reasons.FloorShort)
	case reasons.UsersMove, reasons.UsersOffline:
		if within(r, decided) {
			return true
		}
		isFault = within(r, func(why *v1.Reason) bool { return slices.Contains(keepUsers, why.GetCode()) })
	}
	return isFault && !mayEnd(ctx, s, r)
}

// outlastsWait reports whether the cause of a held move ends only by an operator's action, or
// after the deadline of the wait.
func outlastsWait(ctx context.Context, why *v1.Reason) bool {
	if why.GetCode() != reasons.Frozen {
		return slices.Contains(decisions, why.GetCode())
	}
	end, err := time.Parse(time.RFC3339, why.GetArgs()["until"])
	deadline, bounded := ctx.Deadline()
	return err == nil && bounded && end.After(deadline)
}

// mayEnd reports whether Roster does something that could end a fault.
func mayEnd(ctx context.Context, s *v1.Status, fault *v1.Reason) bool {
	if bringsNodeBack(s.GetMaintenance()) {
		return true
	}
	isWork := func(r *v1.Reason) bool {
		forbidden := within(r, func(why *v1.Reason) bool { return outlastsWait(ctx, why) })
		return !forbidden && slices.Contains(work, r.GetCode())
	}
	anyService := dependsOnOthers(s, fault)
	return slices.ContainsFunc(s.GetSentences(), func(r *v1.Reason) bool {
		if r.GetCode() == reasons.MoreReasons {
			return mayHideWork(s)
		}
		services := servicesOf(r)
		concerns := anyService || len(services) == 0 || slices.Contains(services, fault.GetArgs()["service"])
		repairs := r.GetArgs()["replaceable"] != "" || within(r, isWork)
		return concerns && repairs
	})
}

// bringsNodeBack reports whether a maintenance has taken a node, and goes on by itself.
func bringsNodeBack(m *v1.Maintenance) bool {
	taken := maintenance.In(m, maintenance.Draining, maintenance.Working, maintenance.Returning, maintenance.Baking)
	return m.GetState() == maintenance.Running && m.GetConnected() && len(taken) > 0
}

// dependsOnOthers reports whether work on other services may end a fault. It may if the fault concerns
// several services, or if a move of its service waits for its turn.
func dependsOnOthers(s *v1.Status, fault *v1.Reason) bool {
	service := fault.GetArgs()["service"]
	if service == "" || fault.GetArgs()["restarts"] != "" {
		return true
	}
	return slices.ContainsFunc(s.GetSentences(), func(r *v1.Reason) bool {
		otherDrain := r.GetCode() == reasons.DrainsPending && r.GetArgs()["node"] != fault.GetArgs()["node"]
		pending := otherDrain || r.GetCode() == reasons.StartsPending
		return pending && slices.Contains(servicesOf(r), service)
	})
}

// mayHideWork reports whether the reasons that a status leaves out may name a start or a drain.
func mayHideWork(s *v1.Status) bool {
	for _, row := range s.GetServices() {
		if row.GetReady() < row.GetWanted() {
			return true
		}
	}
	return slices.ContainsFunc(s.GetNodes(), func(n *v1.NodeStatus) bool { return len(n.GetDraining()) > 0 })
}

func servicesOf(r *v1.Reason) []string {
	names := r.GetArgs()["service"] + "," + r.GetArgs()["services"]
	return strings.FieldsFunc(names, func(c rune) bool { return c == ',' })
}

// within reports whether a reason or one of its details matches, at any depth.
func within(r *v1.Reason, matches func(*v1.Reason) bool) bool {
	return matches(r) || slices.ContainsFunc(r.GetDetails(), func(detail *v1.Reason) bool { return within(detail, matches) })
}
