package link

import (
	"context"
	"slices"

	"roster/agent/decide"
	v1 "roster/proto/roster/v1"
)

// heldGoal is the current goal of one daemon.
type heldGoal struct {
	decide.Goal
	claims []*v1.ServiceClaim
	// mode is the change mode for the daemon's next change.
	mode v1.ChangeMode
	// current ends when another goal replaces this one.
	current   context.Context
	supersede context.CancelFunc
}

// requests returns the requests of a set for the services of a daemon. The
// set may be nil.
func (g *heldGoal) requests(set *v1.AssignmentSet, r changeLimits) map[string]decide.Request {
	asked := make(map[string]decide.Request)
	for _, c := range g.claims {
		affected := []*v1.ServiceClaim{c}
		if decide.ReplacesProcess(g.mode) {
			affected = g.claims // a freeze of one service applies to the whole process
		}
		asked[c.GetName()] = decide.Request{Blocked: r.of(affected), Unplaced: set.GetNeedsPool()}
	}
	for _, a := range set.GetAssignments() {
		next, ok := asked[a.GetService()]
		if !ok {
			continue
		}
		if next.Wanted = a.GetWanted(); next.Wanted == v1.Wanted_WANTED_DRAINING {
			// Copy these fields only for a draining service. Otherwise a new value would
			// change the goal of a serving service, and interrupt its worker.
			next.Since, next.Delay, next.Timeout = a.GetChangeTime().AsTime(), a.GetDrainDelay().AsDuration(), a.GetDrainTimeout().AsDuration()
			next.Idle = a.GetDrainIdle().AsDuration()
		}
		next.Unplaced = next.Unplaced && a.GetPool() == ""
		next.Standby = slices.Contains(set.GetStandbyTasks(), a.GetService())
		if a.GetRetryTime() != nil {
			next.Retry = a.GetRetryTime().AsTime()
		}
		asked[a.GetService()] = next
	}
	return asked
}
