package follow

import (
	"cmp"
	"context"
	"math"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/internal/explain"
	"roster/internal/maintenance"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// This file has the rule for exit code 5. A wait needs an operator if a decision holds it. It also does
// if it needs a repair, and Roster does nothing that could bring one.

// How long a wait must see an obstacle before it ends.
const (
	// aMoment is longer than the restart of an agent.
	aMoment = 6 * time.Second
	// nextChecks lets a check that has failed run again.
	nextChecks = time.Minute
	// wholeWait is for a fault that holds no move. The wait succeeds if it ends in time.
	wholeWait = time.Duration(math.MaxInt64)
)

// block is something that only an operator can end. The zero value means that there is none.
type block struct {
	why      *v1.Reason
	patience time.Duration
}

// surestBlock returns the one of some problems that needs an operator and has the least patience.
func surestBlock(ctx context.Context, s *v1.Status, problems []*v1.Problem) (surest block) {
	for _, p := range problems {
		if !needsOperator(ctx, s, p) {
			continue
		}
		if patience := patienceFor(s, p); surest.why == nil || patience < surest.patience {
			surest = block{sentenceOf(s, p), patience}
		}
	}
	return surest
}

// sentenceOf returns the cause of a problem together with its advice.
func sentenceOf(s *v1.Status, p *v1.Problem) *v1.Reason {
	return cmp.Or(slice.Find(s.GetSentences(), reasons.Key, reasons.Key(p.GetCause())), p.GetCause())
}

func patienceFor(s *v1.Status, p *v1.Problem) time.Duration {
	switch cause := p.GetCause(); {
	case cause.GetCode() == reasons.ServiceCheckFails:
		return wholeWait
	case explain.Is(cause, reasons.MoveHeld, reasons.StartsWaitForNode, reasons.QueueLeft):
		return aMoment
	case explain.LacksANode(cause) && !checkFails(s, serviceOf(p)):
		return aMoment
	}
	return nextChecks
}

func checkFails(s *v1.Status, service string) bool {
	return slices.ContainsFunc(s.GetProblems(), func(p *v1.Problem) bool {
		return p.GetCause().GetCode() == reasons.ServiceCheckFails && concerns(p, service)
	})
}

// needsOperator reports whether a problem holds a wait until an operator acts.
func needsOperator(ctx context.Context, s *v1.Status, p *v1.Problem) bool {
	w := p.GetWait()
	switch {
	case !w.GetBlocks(), p.GetCause().GetCode() == reasons.RolloutPaused: // pauseReason has the pause
		return false
	case w.GetEndedBy() == explain.ByTime:
		return outlastsWait(ctx, w.GetFreezeEndTime())
	case w.GetEndedBy() == explain.ByRepair:
		return !mayRepair(ctx, s, p)
	}
	return true
}

// outlastsWait reports whether a freeze ends after the deadline of the wait.
func outlastsWait(ctx context.Context, end *timestamppb.Timestamp) bool {
	deadline, bounded := ctx.Deadline()
	return bounded && end != nil && end.AsTime().After(deadline)
}

// mayRepair reports whether Roster does something that could end a fault.
func mayRepair(ctx context.Context, s *v1.Status, fault *v1.Problem) bool {
	if bringsNodeBack(s.GetMaintenance()) {
		return true
	}
	anyService := dependsOnOthers(s, fault)
	return slices.ContainsFunc(s.GetProblems(), func(p *v1.Problem) bool {
		if p.GetCause().GetCode() == reasons.MoreReasons {
			return mayHideWork(s)
		}
		goesOn := p.GetWait().GetEndedBy() == explain.ByTime && !outlastsWait(ctx, p.GetWait().GetFreezeEndTime())
		helps := anyService || len(p.GetSubject().GetServices()) == 0 || concerns(p, serviceOf(fault))
		return goesOn && helps
	})
}

// bringsNodeBack reports whether a maintenance has taken a node, and goes on by itself.
func bringsNodeBack(m *v1.Maintenance) bool {
	taken := maintenance.In(m, maintenance.Draining, maintenance.Working, maintenance.Returning, maintenance.Baking)
	return m.GetState() == maintenance.Running && m.GetConnected() && len(taken) > 0
}

// dependsOnOthers reports whether work on other services may end a fault. It may if the fault concerns
// several services, or if a move of its service waits for its turn.
func dependsOnOthers(s *v1.Status, fault *v1.Problem) bool {
	if serviceOf(fault) == "" || fault.GetCause().GetArgs()["restarts"] != "" {
		return true
	}
	return slices.ContainsFunc(s.GetProblems(), func(p *v1.Problem) bool {
		elsewhere := !slices.Equal(p.GetSubject().GetNodes(), fault.GetSubject().GetNodes())
		otherDrain := p.GetCause().GetCode() == reasons.DrainsPending && elsewhere
		pending := otherDrain || p.GetCause().GetCode() == reasons.StartsPending
		return pending && concerns(p, serviceOf(fault))
	})
}

// mayHideWork reports whether the problems that a status leaves out may name a start or a drain.
func mayHideWork(s *v1.Status) bool {
	for _, row := range s.GetServices() {
		if row.GetReady() < row.GetWanted() {
			return true
		}
	}
	return slices.ContainsFunc(s.GetNodes(), func(n *v1.NodeStatus) bool { return len(n.GetDraining()) > 0 })
}

// serviceOf returns the one service of a problem, or "".
func serviceOf(p *v1.Problem) string { return p.GetCause().GetArgs()["service"] }

func concerns(p *v1.Problem, service string) bool {
	return slices.Contains(p.GetSubject().GetServices(), service)
}
