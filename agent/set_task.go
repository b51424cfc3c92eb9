package agent

import (
	"context"
	"maps"
	"time"

	v1 "roster/proto/roster/v1"
)

// task is the part of the held set that concerns one daemon.
type task struct {
	// known is false while the agent has no set. The agent then neither starts nor stops
	// services.
	known    bool
	services map[string]request
	// stopsDaemon means that a maintenance replaces the daemon, so it must not run without a service.
	stopsDaemon bool
	// version names the first set that had this task. It is only logged.
	version version
	// serial increases whenever the daemon's task changes.
	serial uint64
}

// request is the part of the held set that concerns one service.
type request struct {
	// wanted is unspecified if the set does not name the service.
	wanted v1.Wanted
	// since identifies a drain. It is the leader's time and is never compared
	// with this host's clock.
	since time.Time
	// delay is how long a draining service still accepts new sessions. timeout
	// is how long the remaining sessions may take after that.
	delay, timeout time.Duration
	// idle is how long a session may be quiet during the drain. 0 means no limit.
	idle time.Duration
	// retry is when an operator last asked for an immediate retry, by the
	// leader's clock.
	retry time.Time
	// blocked is the reason why the agent may not change the service.
	blocked restraint
}

// equal reports whether both tasks have the same requests. It ignores version and serial.
func (t task) equal(u task) bool {
	return t.known == u.known && t.stopsDaemon == u.stopsDaemon && maps.Equal(t.services, u.services)
}

// heldTask is the current task of one daemon.
type heldTask struct {
	task
	claims []*v1.ServiceClaim
	// mode is the change mode for the daemon's next change.
	mode v1.ChangeMode
	// current ends when another task replaces this one.
	current   context.Context
	supersede context.CancelFunc
}

// requests returns the requests of a set for the services of a daemon. The
// set may be nil.
func (t *heldTask) requests(set *v1.AssignmentSet, r changeLimits) map[string]request {
	asked := make(map[string]request)
	for _, c := range t.claims {
		affected := []*v1.ServiceClaim{c}
		if replacesProcess(t.mode) {
			affected = t.claims // a freeze of one service applies to the whole process
		}
		asked[c.GetName()] = request{blocked: r.of(affected)}
	}
	for _, a := range set.GetAssignments() {
		next, ok := asked[a.GetService()]
		if !ok {
			continue
		}
		if next.wanted = a.GetWanted(); next.wanted == v1.Wanted_WANTED_DRAINING {
			// Copy these fields only for a draining service. Otherwise a new value would
			// change the task of a serving service, and interrupt its worker.
			next.since, next.delay, next.timeout = a.GetChangeTime().AsTime(), a.GetDrainDelay().AsDuration(), a.GetDrainTimeout().AsDuration()
			next.idle = a.GetDrainIdle().AsDuration()
		}
		if a.GetRetryTime() != nil {
			next.retry = a.GetRetryTime().AsTime()
		}
		asked[a.GetService()] = next
	}
	return asked
}

// wantsNothing reports whether the set names none of the daemon's services.
func (t task) wantsNothing() bool {
	for _, asked := range t.services {
		if asked.wanted != v1.Wanted_WANTED_UNSPECIFIED {
			return false
		}
	}
	return true
}

// takesOver reports whether the task allows the agent to take over a daemon
// that is already running.
func (t task) takesOver() bool {
	for _, asked := range t.services {
		if asked.wanted != v1.Wanted_WANTED_UNSPECIFIED && !asked.blocked.forbids(asked.wanted) {
			return true
		}
	}
	return false
}
