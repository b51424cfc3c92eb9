package rollout

import (
	"time"

	"roster/fsm/effect"
	"roster/internal/health"
	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// StartDeadline is how long a rollout waits for a service to start or restart, unless its node needs longer.
// After that, the rest of the rollout continues without it.
const StartDeadline = node.StartDeadline

// StopGrace is how long a rollout waits after a drain timed out for the agent to
// report that no session is left. After that, the service is stopped. Queued
// messages have no time limit: the service runs until they are delivered.
const StopGrace = 10 * time.Second

// phase is the progress of an assignment.
type phase uint8

const (
	// absent means that the service is not assigned.
	absent phase = iota
	// starting means that the service should serve but is not ready yet. The rollout
	// waits for it.
	starting
	// ready means that the service counts for its floor.
	ready
	// stuck means that the service should serve but did not become ready in time, or that its check fails.
	// The rollout no longer waits for it.
	stuck
	// draining means that the sessions of the service are ending. This has a time
	// limit.
	draining
	// queued means that all sessions have ended, but undelivered messages are stored
	// only on this node. The service runs until they are delivered. The rollout does
	// not wait for it.
	queued
	// drained means that the service can be stopped.
	drained
	// nodeDown means that the node is down, so the state of the service is unknown.
	nodeDown
)

// phaseOf returns the phase of an assignment. r is the last report about its service.
func phaseOf(n *v1.Node, a *v1.Assignment, r *v1.ServiceReport, policy *v1.Policy, now time.Time) phase {
	switch {
	case a == nil:
		return absent
	case !node.Live(n):
		return nodeDown
	case a.GetWanted() == v1.Wanted_WANTED_DRAINING:
		return drainPhase(n, a, r, now)
	case node.Serves(r):
		return ready
	case health.Runs(r):
		return stuck // its start has ended, so no move need wait for it
	case node.MayStillStart(n, a, r, policy, now):
		return starting
	}
	return stuck
}

// drainPhase returns how far a drain has come. The agent reports when nothing is
// left to drain. At the time limit, the agent itself ends the remaining sessions.
func drainPhase(n *v1.Node, a *v1.Assignment, r *v1.ServiceReport, now time.Time) phase {
	known := !node.AgentLags(n)
	open := r.GetState() == v1.ServiceState_SERVICE_STATE_SERVING || r.GetState() == v1.ServiceState_SERVICE_STATE_DRAINING || r == nil && !known
	switch {
	case r.GetState() == v1.ServiceState_SERVICE_STATE_DRAINED:
		return drained
	case open && now.Before(effect.DrainEnds(n, a).Add(StopGrace)):
		return draining
	case r.GetQueuedMessages() > 0 && !r.GetQueueKept():
		return queued
	}
	return drained
}
