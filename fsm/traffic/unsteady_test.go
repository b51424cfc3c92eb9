package traffic

import (
	"strings"
	"testing"

	v1 "roster/proto/roster/v1"
)

// withHistory is like nodesOf. A word may also have the beginnings unsteady-, full- for a node that has failed
// alone under all clients, and spare- for a stand-in.
func withHistory(words string) []*v1.Node {
	nodes := nodesOf(strings.NewReplacer("unsteady-", "", "full-", "", "spare-", "").Replace(words))
	for i, word := range strings.Fields(words) {
		r := nodes[i].GetReports()[0]
		r.Unsteady = strings.Contains(word, "unsteady-")
		if strings.Contains(word, "full-") {
			r.TooFewNodes = 1
		}
		nodes[i].Assignments[0].StandIn = strings.Contains(word, "spare-")
	}
	return nodes
}

func TestAFaultyNodeGetsClientsOnlyWhileItsPeersLackRoom(t *testing.T) {
	const closed, lowest, full = 0, 1, 100
	for _, c := range []struct {
		words string
		floor uint32
		// want is the weight of the first node.
		want uint32
	}{
		{"unsteady-ready ready", 1, closed},
		{"unsteady-ready ready", 2, full},
		{"unsteady-ready", 1, full},
		{"unsteady-ready spare-ready", 1, closed},
		{"unsteady-ready unsteady-ready", 1, full},
		{"unsteady-ready unsteady-ready ready", 1, full},
		{"unsteady-ready unsteady-ready ready ready", 1, closed},
		{"unsteady-ready ready down", 1, full},
		{"unsteady-ready sick", 1, full},
		{"unsteady-ready@a ready@b", 1, full},
		{"unsteady-sick unsteady-ready", 1, closed},
		{"sick unsteady-ready", 1, closed},
		// A peer has failed under its clients.
		{"unsteady-ready full-ready", 1, full},
		{"sick full-ready", 1, full},
		{"sick full-ready spare-ready", 1, closed},
		{"sick@a ready@a full-ready@b", 1, closed},
		{"born-sick full-ready", 1, closed},
		{"dead full-ready", 1, closed},
		{"sick sick ready", 1, lowest},
	} {
		nodes := withHistory(c.words)
		rule := New(Cluster{Nodes: nodes, Topology: &v1.Topology{Services: []*v1.Service{{Name: "imap", Floor: new(c.floor)}}}})
		got := rule.Weight(nodes[0], "imap", 0)
		if !rule.GetsClients(nodes[0], "imap") {
			got = closed
		}
		refuses, isNeeded := len(rule.Refused(nodes[0], began)) > 0, rule.IsNeeded(nodes[0], "imap")
		if got != c.want || refuses != (c.want == closed) || isNeeded != (c.want == full) {
			t.Errorf("%+v: the weight is %d, it refuses: %t, it is needed: %t", c, got, refuses, isNeeded)
		}
	}
}

func TestOnlyThePeersOfAFaultyNodeCoverForIt(t *testing.T) {
	for words, want := range map[string]bool{
		"ready sick": true, "ready unsteady-ready": true, "sick sick": true,
		"sick ready": false, "unsteady-ready ready": false, "ready born-sick": false, "ready@a sick@b": false,
	} {
		nodes := withHistory(words)
		if _, got := New(Cluster{Nodes: nodes}).Peers.Covers(nodes[0], "imap"); got != want {
			t.Errorf("%s: %t", words, got)
		}
	}
}
