package rollout

import (
	"time"

	"roster/internal/health"
	"roster/internal/mail/service"
	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

const (
	// ExpectedStart is how long plans expect a start to take, with its first probe and report,
	// unless its node is known to need longer.
	ExpectedStart = health.QuickStart
	// expectedShortSessions is the same for the end of sessions that clients do not keep open.
	expectedShortSessions = 10 * time.Second
)

// ExpectedDrain estimates how long a drain takes, from the sessions that its node has now. A client
// keeps a long session open until the drain ends it.
func ExpectedDrain(n *v1.Node, drain *v1.Assignment) time.Duration {
	r, sessions := node.Report(n, drain.GetService()), drain.GetDrainTimeout().AsDuration()
	switch traits := service.Of(drain.GetService()); {
	case node.IsUnknown(r, v1.Observed_OBSERVED_SESSIONS):
	case r != nil && r.Sessions != nil && r.GetSessions() == 0:
		sessions = 0
	case drain.GetDrainIdle() != nil:
		sessions = min(sessions, drain.GetDrainIdle().AsDuration()+expectedShortSessions)
	case !traits.Long || traits.Known && traits.Confirms || node.Claim(n, drain.GetService()).GetTask():
		sessions = min(sessions, expectedShortSessions)
	}
	return drain.GetDrainDelay().AsDuration() + sessions + time.Second
}
