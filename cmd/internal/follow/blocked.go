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
	"roster/internal/explain"
	"roster/internal/health"
	"roster/internal/node"
	"roster/proto/enum"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// obstacle finds out whether a wait can only end after an operator does something.
type obstacle struct {
	// block is that of the last read. since is when the reads began to show one.
	block
	since time.Time
}

// confirm returns why the wait should end now, or nil if it may continue.
func (o *obstacle) confirm(found block) *v1.Reason {
	if o.why == nil || o.patience != found.patience {
		o.since = time.Now()
	}
	o.block = found
	if time.Since(o.since) < found.patience {
		return nil
	}
	return found.why
}

// atDeadline returns the obstacle for which a wait has reached its deadline, or nil.
func (o *obstacle) atDeadline(ctx context.Context) *v1.Reason {
	if !errors.Is(ctx.Err(), context.DeadlineExceeded) || time.Since(o.since) < aMoment {
		return nil
	}
	return o.why
}

// settleObstacle returns why a cluster cannot settle until an operator does something, or until
// after the deadline of the wait.
func settleObstacle(ctx context.Context, s *v1.Status) block {
	if why := pauseReason(s); why != nil {
		return block{why: why}
	}
	return surestBlock(ctx, s, s.GetProblems())
}

// drainObstacle returns why a draining node cannot become empty: it is down, no other node can
// take over its services, or no move may be made there.
func drainObstacle(ctx context.Context, n *v1.Node, s *v1.Status) block {
	if n.GetState() == v1.NodeState_NODE_STATE_DOWN {
		// Only its agent can end its services, which may still run.
		why := reasons.With(eligible.NodeReason(eligible.Down, n),
			reasons.New(reasons.FixStartAgents, "nodes", n.GetId()), reasons.New(reasons.FixRemoveNode, "node", n.GetId()))
		return block{why, aMoment}
	}
	if code := eligible.AgentBlocks(n); code != eligible.Yes {
		return block{eligible.NodeReason(code, n), aMoment}
	}
	needsMove, forbidden := movesLeft(ctx, n, s)
	if forbidden != nil {
		return block{forbidden, aMoment}
	}
	if why := pauseReason(s); why != nil && len(needsMove) > 0 {
		return block{why: why}
	}
	var holding []*v1.Problem
	moves := node.RunningQueueMove(n) != nil || slices.ContainsFunc(s.GetProblems(), func(p *v1.Problem) bool {
		return p.GetCause().GetCode() == reasons.QueueMoving && slices.Contains(p.GetSubject().GetNodes(), n.GetId())
	})
	if !moves { // status lists only the first queues
		for _, queue := range health.AwaitedQueues(n, time.Time{}) {
			holding = append(holding, &v1.Problem{Cause: queue, Wait: explain.Wait(queue)})
		}
	}
	for _, p := range s.GetProblems() {
		if !holdsDrain(p.GetCause(), n, needsMove) {
			continue
		}
		if p.GetCause().GetCode() == reasons.FloorShort && !bringsNodeBack(s.GetMaintenance()) {
			return block{sentenceOf(s, p), aMoment} // no node can take the service
		}
		holding = append(holding, p)
	}
	return surestBlock(ctx, s, holding)
}

// movesLeft returns the next move of each service of a draining node, or why one of them is forbidden.
func movesLeft(ctx context.Context, n *v1.Node, s *v1.Status) (_ map[string]v1.Action, forbidden *v1.Reason) {
	// A service that is draining needs no move until its sessions have ended.
	needsMove := map[string]v1.Action{}
	for _, a := range n.GetAssignments() {
		action := v1.Action_ACTION_DRAIN
		if a.GetWanted() != v1.Wanted_WANTED_SERVING {
			if r := node.Report(n, a.GetService()); view.Runs(r) && r.GetState() != v1.ServiceState_SERVICE_STATE_DRAINED {
				continue
			}
			action = v1.Action_ACTION_STOP
		}
		needsMove[a.GetService()] = action
		move := &v1.Move{Node: n.GetId(), Service: a.GetService(), Action: action}
		if why := freeze.ForbiddenByNode(n, move); why != nil {
			return nil, why
		}
		for _, f := range s.GetFreezes() {
			if freeze.Covers(f.GetScope(), n, move) && outlastsWait(ctx, f.GetExpireTime()) {
				return nil, freeze.Reason(f)
			}
		}
	}
	return needsMove, nil
}

// holdsDrain reports whether the drain of a node depends on a cause.
func holdsDrain(r *v1.Reason, n *v1.Node, needsMove map[string]v1.Action) bool {
	serves := slices.ContainsFunc(explain.Services(r), func(service string) bool { return needsMove[service] == v1.Action_ACTION_DRAIN })
	here := r.GetArgs()["node"] == n.GetId() && len(needsMove) > 0
	starts := r.GetArgs()["action"] == enum.Word(v1.Action_ACTION_START) && serves // the replacement
	switch r.GetCode() {
	case reasons.QueueLeft, reasons.ServiceCheckFails:
		return false // the node's record has its queue, and a sick service drains too
	case reasons.FloorShort, reasons.FloorBroken, reasons.UsersNotBegun, reasons.SecondDovecot, reasons.StorageMissing:
		return serves
	case reasons.SenderFault:
		return needsMove["smtp-outbound"] == v1.Action_ACTION_DRAIN
	case reasons.NothingPlaced:
		return len(needsMove) > 0
	case reasons.UsersMove, reasons.UsersOffline:
		return n.GetUserGroups() > 0 && r.GetArgs()["store"] == node.Users(n).GetStore()
	case reasons.MoveHeld:
		mayBeAmongThem := explain.Has(r, reasons.SafeModeHolds) && r.GetArgs()["more"] != "" && len(needsMove) > 0 // status names only one of these moves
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
	return exit.BlockedBy(why, errors.New(text))
}
