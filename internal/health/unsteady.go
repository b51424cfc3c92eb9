package health

import (
	"roster/internal/node"
	"roster/proto/enum"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// A node that keeps failing is a last resort: it gets clients only while its peers lack room. Roster does not
// know how much a node can carry. So it assumes that half of a pool can carry all clients, until a peer fails
// under them.

// WarnFlaps is the code of the notice that the check of an unsteady service fails once more.
const WarnFlaps = "CHECK_FLAPS"

// IsUnsteady reports whether a service keeps failing on a live node. It may be ready now.
func IsUnsteady(n *v1.Node, service string) bool {
	return node.Live(n) && node.Report(n, service).GetUnsteady()
}

// KeepsFailing returns the reason for an unsteady service.
func KeepsFailing(n *v1.Node, service string) *v1.Reason {
	return reasons.New(reasons.ServiceHasGrade, "service", service, "node", n.GetId(),
		"grade", Unsteady.String(), "signal", Steady, "result", enum.Word(False))
}

// ReportsNoRoom reports whether a service on a live node fails whenever it has the clients of a peer.
func ReportsNoRoom(n *v1.Node, service string) bool {
	return node.Live(n) && node.Report(n, service).GetTooFewNodes() > 0
}

// lacksRoom reports whether a peer has failed under the clients of another one, and there are no more
// steady nodes than there were then.
func (t tally) lacksRoom() bool { return t.tooFew > 0 && t.steady <= t.tooFew }

// SteadyHaveRoom reports whether the steady peers of a service on a node can carry all clients.
func (p Peers) SteadyHaveRoom(n *v1.Node, service string) bool {
	t := p.of(n, service)
	return t.steady > 0 && 2*t.steady >= t.slots && !t.lacksRoom()
}

// LacksRoom reports whether the peers of a service on a node are known to be too few for their load.
func (p Peers) LacksRoom(n *v1.Node, service string) bool { return p.of(n, service).lacksRoom() }

// Steady returns the number of nodes on which a service is ready and steady, with any store.
func (p Peers) Steady(service string) (count int) {
	for g, t := range p.groups {
		if g.Service == service {
			count += t.steady
		}
	}
	return count
}

// Covers reports whether a service on a node has a peer that is sick or unsteady, and so may have its clients.
// steady is the number of nodes that share them.
func (p Peers) Covers(n *v1.Node, service string) (steady uint32, covers bool) {
	others := p.of(n, service)
	var own tally
	if a := node.Assignment(n, service); isPeer(n, a) {
		own.add(n, a, 1)
	}
	return uint32(others.steady), others.faulty() > own.faulty()
}

// faulty counts the peers that had clients, and are sick or unsteady.
func (t tally) faulty() int { return t.lostSick + t.ready - t.steady }
