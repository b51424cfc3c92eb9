package effect

import (
	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// Restarts lists the other services on a node that restart because of an action on one
// service. They are not ready until their probes pass again.
//
// This only happens to services that share a daemon, when the action starts or removes
// one of them. An UNDRAIN restarts them if the service has already ended. A DRAIN
// restarts nothing. A START of a service that is already assigned to serve only changes
// its pool, and restarts nothing either.
func Restarts(n *v1.Node, service string, action v1.Action) []string {
	if siblings, ready := interrupted(n, service, action); !ready {
		return siblings
	}
	return nil
}

// Reconnects lists the other services on a node whose sessions end because of an action
// on one service, while a second process of their daemon takes over. Their clients
// reconnect. The services stay ready and count for floors.
func Reconnects(n *v1.Node, service string, action v1.Action) []string {
	if siblings, ready := interrupted(n, service, action); ready {
		return siblings
	}
	return nil
}

// SessionsEndedBy lists the other services whose sessions end because of an action on one
// service. The result combines [Restarts] and [Reconnects].
func SessionsEndedBy(n *v1.Node, service string, action v1.Action) []string {
	siblings, _ := interrupted(n, service, action)
	return siblings
}

// interrupted lists the other services of a daemon if the action replaces the daemon's
// process. ready reports whether these services stay ready meanwhile.
func interrupted(n *v1.Node, service string, action v1.Action) (siblings []string, ready bool) {
	daemon, ready := node.ReplacedDaemon(node.Claim(n, service))
	if daemon == "" {
		return nil, false
	}
	a, replaced := node.Assignment(n, service), false
	switch action {
	case v1.Action_ACTION_START:
		replaced = a == nil || a.GetWanted() != v1.Wanted_WANTED_SERVING && !node.StillRuns(n, service)
	case v1.Action_ACTION_STOP:
		replaced = a != nil
	case v1.Action_ACTION_UNDRAIN:
		replaced = a != nil && !node.StillRuns(n, service)
	}
	if !replaced {
		return nil, false
	}
	for _, other := range n.GetAssignments() {
		if same, _ := node.ReplacedDaemon(node.Claim(n, other.GetService())); other.GetService() != service && same == daemon {
			siblings = append(siblings, other.GetService())
		}
	}
	return siblings, ready
}

// Losses lists the ready services of a node that an action makes unready: the service
// itself if it ends, and the services that restart. Before the leader proposes the
// action, it must be sure that the other ready nodes still serve these services.
func Losses(n *v1.Node, service string, action v1.Action) []string {
	var lost []string
	takesAway := action == v1.Action_ACTION_DRAIN || action == v1.Action_ACTION_STOP
	if takesAway && node.CountsForFloor(n, service) {
		lost = append(lost, service)
	}
	for _, sibling := range Restarts(n, service, action) {
		if node.CountsForFloor(n, sibling) {
			lost = append(lost, sibling)
		}
	}
	return lost
}
