package follow

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"roster/cmd/internal/exit"
	"roster/fsm/eligible"
	"roster/fsm/record"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// obstacleReads is how many status reads in a row must show the same obstacle. A node
// that restarts is an obstacle only for a moment.
const obstacleReads = 20

// obstacle finds out whether a wait can only end after an operator does something.
type obstacle struct {
	reads int
}

// confirm returns why the wait should end now, or nil if it may continue. found is the
// current obstacle, or nil. A paused rollout ends the wait at once, since only an
// operator can resume it.
func (o *obstacle) confirm(found *v1.Reason) *v1.Reason {
	if found == nil {
		o.reads = 0
		return nil
	}
	if o.reads++; o.reads < obstacleReads && found.GetCode() != reasons.RolloutPaused {
		return nil
	}
	return found
}

// heldReason returns why moves wait for an operator, or for a time after the deadline of the
// wait. An empty node means all nodes.
func heldReason(ctx context.Context, s *v1.Status, node string) *v1.Reason {
	if p := s.GetRollout().GetPause(); p != nil && !s.GetStale() {
		return reasons.With(reasons.New(reasons.RolloutPaused, "actor", p.GetActor(), "since", reasons.Time(p.GetCreateTime().AsTime())), p.GetReason())
	}
	for _, r := range s.GetSentences() {
		if r.GetCode() != reasons.MoveHeld || node != "" && r.GetArgs()["node"] != node {
			continue
		}
		if slices.ContainsFunc(r.GetDetails(), func(why *v1.Reason) bool { return outlastsWait(ctx, why) }) {
			return r
		}
	}
	return nil
}

func outlastsWait(ctx context.Context, why *v1.Reason) bool {
	switch why.GetCode() {
	case reasons.PolicyOff, reasons.PolicyNeedsApproval:
		return true
	case reasons.Frozen:
		end, err := time.Parse(time.RFC3339, why.GetArgs()["until"])
		deadline, bounded := ctx.Deadline()
		return err == nil && bounded && end.After(deadline)
	}
	return false
}

// drainObstacle returns why a draining node cannot become empty: no other node can take over
// its services, or no drain may start there. It returns nil if the node can become
// empty.
func drainObstacle(ctx context.Context, node *v1.Node, s *v1.Status) *v1.Reason {
	serves := func(service string) bool {
		return record.Assignment(node, service).GetWanted() == v1.Wanted_WANTED_SERVING
	}
	if code := eligible.AgentBlocks(node); code != eligible.Yes {
		return eligible.NodeReason(code, node)
	}
	for _, r := range s.GetSentences() {
		if r.GetCode() == reasons.FloorShort && serves(r.GetArgs()["service"]) {
			return r
		}
	}
	if slices.ContainsFunc(node.GetAssignments(), func(a *v1.Assignment) bool { return serves(a.GetService()) }) {
		return heldReason(ctx, s, node.GetId())
	}
	return nil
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
