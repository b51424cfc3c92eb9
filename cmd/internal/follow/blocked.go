package follow

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"roster/cmd/internal/exit"
	"roster/cmd/internal/view"
	"roster/fsm/eligible"
	"roster/fsm/freeze"
	"roster/fsm/record"
	"roster/proto/enum"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// obstacle finds out whether a wait can only end after an operator does something.
type obstacle struct {
	// why is the obstacle of the last read, or nil. since is when the reads began to show one.
	why   *v1.Reason
	since time.Time
}

// confirm returns why the wait should end now, or nil if it may continue. found is the
// current obstacle, or nil.
func (o *obstacle) confirm(found *v1.Reason) *v1.Reason {
	if o.why == nil || patienceFor(o.why) != patienceFor(found) {
		o.since = time.Now()
	}
	o.why = found
	if time.Since(o.since) < patienceFor(found) {
		return nil
	}
	return found
}

// atDeadline returns the obstacle for which a wait has reached its deadline, or nil.
func (o *obstacle) atDeadline(ctx context.Context) *v1.Reason {
	if !errors.Is(ctx.Err(), context.DeadlineExceeded) || time.Since(o.since) < aMoment {
		return nil
	}
	return o.why
}

// settleObstacle returns why a cluster cannot settle until an operator does something, or until
// after the deadline of the wait. It returns nil if the cluster may settle.
func settleObstacle(ctx context.Context, s *v1.Status) *v1.Reason {
	if why := pauseReason(s); why != nil {
		return why
	}
	return surestObstacle(ctx, s, waitsOf(s))
}

// drainObstacle returns why a draining node cannot become empty: it is down, no other node can
// take over its services, or no move may be made there. It returns nil if the node can become
// empty.
func drainObstacle(ctx context.Context, node *v1.Node, s *v1.Status) *v1.Reason {
	if node.GetState() == v1.NodeState_NODE_STATE_DOWN {
		// Only its agent can end its services, which may still run.
		return reasons.With(eligible.NodeReason(eligible.Down, node),
			reasons.New(reasons.FixStartAgents, "nodes", node.GetId()), reasons.New(reasons.FixRemoveNode, "node", node.GetId()))
	}
	if code := eligible.AgentBlocks(node); code != eligible.Yes {
		return eligible.NodeReason(code, node)
	}
	needsMove, forbidden := movesLeft(ctx, node, s)
	if forbidden != nil {
		return forbidden
	}
	if why := pauseReason(s); why != nil && len(needsMove) > 0 {
		return why
	}
	// Status lists only the first queues.
	waits := record.AwaitedQueues(node, time.Time{})
	if record.RunningQueueMove(node) != nil {
		waits = nil
	}
	for _, r := range waitsOf(s) {
		if !holdsDrain(r, node, needsMove) {
			continue
		}
		if r.GetCode() == reasons.FloorShort && !bringsNodeBack(s.GetMaintenance()) {
			return r // no node can take the service
		}
		waits = append(waits, r)
	}
	return surestObstacle(ctx, s, waits)
}

// movesLeft returns the next move of each service of a draining node, or why one of them is forbidden.
func movesLeft(ctx context.Context, node *v1.Node, s *v1.Status) (_ map[string]v1.Action, forbidden *v1.Reason) {
	// A service that is draining needs no move until its sessions have ended.
	needsMove := map[string]v1.Action{}
	for _, a := range node.GetAssignments() {
		action := v1.Action_ACTION_DRAIN
		if a.GetWanted() != v1.Wanted_WANTED_SERVING {
			if r := record.Report(node, a.GetService()); view.Runs(r) && r.GetState() != v1.ServiceState_SERVICE_STATE_DRAINED {
				continue
			}
			action = v1.Action_ACTION_STOP
		}
		needsMove[a.GetService()] = action
		move := &v1.Move{Node: node.GetId(), Service: a.GetService(), Action: action}
		if why := freeze.ForbiddenByNode(node, move); why != nil {
			return nil, why
		}
		for _, f := range s.GetFreezes() {
			if why := freeze.Reason(f); freeze.Covers(f.GetScope(), node, move) && outlastsWait(ctx, why) {
				return nil, why
			}
		}
	}
	return needsMove, nil
}

// holdsDrain reports whether the drain of a node depends on what a sentence names.
func holdsDrain(r *v1.Reason, node *v1.Node, needsMove map[string]v1.Action) bool {
	serves := slices.ContainsFunc(servicesOf(r), func(service string) bool { return needsMove[service] == v1.Action_ACTION_DRAIN })
	here := r.GetArgs()["node"] == node.GetId() && len(needsMove) > 0
	starts := r.GetArgs()["action"] == enum.Word(v1.Action_ACTION_START) && serves // the replacement
	switch r.GetCode() {
	case reasons.QueueLeft, reasons.ServiceCheckFails:
		return false // the node's record has its queue, and a sick service drains too
	case reasons.FloorShort, reasons.FloorBroken, reasons.UsersNotBegun:
		return serves
	case reasons.SenderFault:
		return needsMove["smtp-outbound"] == v1.Action_ACTION_DRAIN
	case reasons.NothingPlaced:
		return len(needsMove) > 0
	case reasons.UsersMove, reasons.UsersOffline:
		return node.GetUserGroups() > 0 && r.GetArgs()["store"] == record.Users(node).GetStore()
	case reasons.MoveHeld:
		mayBeAmongThem := hasDetail(r, reasons.SafeModeHolds) && r.GetArgs()["more"] != "" && len(needsMove) > 0 // status names only one of these moves
		return here || starts || mayBeAmongThem
	}
	return here || starts
}

// pauseReason returns why the rollout is paused, or nil.
func pauseReason(s *v1.Status) *v1.Reason {
	p := s.GetRollout().GetPause()
	if p == nil || s.GetStale() {
		return nil
	}
	return reasons.With(reasons.New(reasons.RolloutPaused, "actor", p.GetActor(), "since", reasons.Time(p.GetCreateTime().AsTime())), p.GetReason())
}

func hasDetail(r *v1.Reason, code string) bool {
	return slices.ContainsFunc(r.GetDetails(), func(detail *v1.Reason) bool { return detail.GetCode() == code })
}

// otherSentences returns the sentences of a status that have a different reason code.
func otherSentences(s *v1.Status, than *v1.Reason) []string {
	return reasons.Texts(slices.DeleteFunc(slices.Clone(s.GetSentences()), func(r *v1.Reason) bool { return r.GetCode() == than.GetCode() }))
}

// blockedError returns the error of a wait whose goal cannot be reached until an operator does
// something.
func blockedError(what string, why *v1.Reason, more []string) error {
	text := what + ": " + reasons.Text(why)
	for _, sentence := range more {
		if !strings.Contains(text, sentence) {
			text += "\n  " + sentence
		}
	}
	return exit.With(exit.Blocked, errors.New(text))
}
