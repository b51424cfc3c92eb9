package health

import (
	"slices"

	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// WarnFlaps is the code of the notice that a check no longer fails, and that its agent still reports it as
// failed because it flaps. Released agents send it too.
const WarnFlaps = "CHECK_FLAPS"

// OnlyHeld reports whether a service is sick only because its check flaps. No check fails now, so the
// clients that reach it are served. That is a reason to prefer its peers, and never an outage.
func OnlyHeld(r *v1.ServiceReport) bool {
	held := slices.ContainsFunc(r.GetNotices(), func(n *v1.Notice) bool { return n.GetCode() == WarnFlaps })
	// The agent cannot know that a part counts which has passed only on other nodes.
	otherPartFails := slices.ContainsFunc(r.GetSignals(), (*v1.Signal).GetPassedElsewhere)
	return held && node.CheckFailed(r) && !otherPartFails
}

// needsHeld reports whether a service is only held, and so many peers are lost that it must take clients.
// It would share them with those peers, so its hold must end. A node without lost peers stays held, since
// that gets it a stand-in.
func (p Peers) needsHeld(n *v1.Node, service string) bool {
	t := p.of(n, service)
	peerIsLost := t.lost > 1
	return OnlyHeld(node.Report(n, service)) && peerIsLost && !p.halfReady(t)
}
