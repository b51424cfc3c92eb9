package health

import (
	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// An agent may be silent because its host is dead, or while its daemons serve. So other agents test the ports of
// its node. No answer does not prove that the host is off: a frozen one looks the same. So Reach decides only
// about new clients, and never about users or fences.

// Reach says what other nodes find at the port of a service whose agent is silent.
type Reach uint8

const (
	// Untested means that the agent is heard, or that no other one has a result.
	Untested Reach = iota
	// Unreached means that the port no longer answers a node that it has answered before, and answers no other one.
	Unreached
	// Reached means that it answers some node.
	Reached
)

type serviceOn struct{ node, service string }

// reachOf merges the tests of all nodes that are heard. The results of a silent one may be old.
func reachOf(nodes []*v1.Node) map[serviceOn]Reach {
	all := map[serviceOn]Reach{}
	for _, n := range nodes {
		if IsSilent(n) {
			continue
		}
		for _, r := range n.GetReports() {
			for _, test := range r.GetPortTests() {
				found := Unreached
				if test.GetAnswers() {
					found = Reached
				}
				key := serviceOn{test.GetNode(), r.GetService()}
				all[key] = max(all[key], found)
			}
		}
	}
	return all
}

// IsSilent reports whether the members do not hear the agent of a node now. The node need not be down yet.
func IsSilent(n *v1.Node) bool { return n.GetState() != v1.NodeState_NODE_STATE_UP }

// Reach returns what other nodes find at the port of a service.
func (p Peers) Reach(n *v1.Node, service string) Reach {
	if len(p.reach) == 0 || !IsSilent(n) {
		return Untested
	}
	return p.reach[serviceOn{n.GetId(), service}]
}

// StillAnswers reports whether other nodes reach a silent one at some port, and miss it at none.
func (p Peers) StillAnswers(n *v1.Node) (answers bool) {
	for _, a := range n.GetAssignments() {
		found := p.Reach(n, a.GetService())
		if found == Unreached {
			return false
		}
		answers = answers || found == Reached
	}
	return answers
}

// StillServes reports whether a service on a node that is down was ready and steady at its last report, and still
// answers. A drain cannot reach such a node, so its order is enough to take the clients away.
func (p Peers) StillServes(n *v1.Node, service string) bool {
	isWanted := SilentPeer(n, service) && !node.HasDrain(n) && !node.Report(n, service).GetUnsteady()
	return isWanted && p.Reach(n, service) == Reached
}
