package rollout

import (
	"time"

	"roster/internal/health"
	"roster/internal/mail/background"
	"roster/internal/mail/service"
	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

const (
	// ExpectedStart is how long plans expect a start to take, with its first probe and report,
	// unless its node is known to need longer.
	ExpectedStart = 5 * time.Second
	// expectedShortSessions is the same for the end of sessions that clients do not keep open.
	expectedShortSessions = 10 * time.Second
)

// expectedStart estimates how long a service takes to start. It is quick in a daemon that serves already.
func expectedStart(n *v1.Node, service string) time.Duration {
	claim := node.Claim(n, service)
	needsProcess := service == background.Push ||
		claim.GetChangeMode() == v1.ChangeMode_CHANGE_MODE_RESTART || claim.GetChangeMode() == v1.ChangeMode_CHANGE_MODE_OVERLAP
	for _, other := range n.GetClaims().GetServices() {
		sameDaemon := other.GetDaemon() != "" && other.GetDaemon() == claim.GetDaemon()
		if !needsProcess && sameDaemon && health.Runs(node.Report(n, other.GetName())) {
			return ExpectedStart
		}
	}
	return max(ExpectedStart, node.StartDuration(node.Report(n, service)))
}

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
