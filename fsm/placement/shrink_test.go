package placement

import (
	"testing"

	v1 "roster/proto/roster/v1"
)

// twoZones returns the members of a pool: two good ones in zone a1, and impaired ones in zone a2.
func twoZones(impaired ...string) []*v1.Node {
	nodes := []*v1.Node{newNode("node-1", "a", "a1"), newNode("node-2", "a", "a1")}
	for _, id := range impaired {
		nodes = append(nodes, newNode(id, "a", "a2"))
	}
	for _, n := range nodes {
		serves(n, "imap", "imap").Reports = []*v1.ServiceReport{{Service: "imap", State: v1.ServiceState_SERVICE_STATE_SERVING}}
	}
	for _, n := range nodes[2:] {
		n.Reports[0].Certificate = v1.Validity_VALIDITY_EXPIRED
	}
	return nodes
}

func TestAShrinkingPoolKeepsGoodMembersBeforeItsSpread(t *testing.T) {
	top, nodes := topologyOf(spread(count("imap", 2, "imap"), "zone")), twoZones("node-3")
	want := func(when, want string) {
		t.Helper()
		if got := slots(place(t, top, nodes)); got != want {
			t.Errorf("%s: %s", when, got)
		}
	}
	want("at first", "imap: node-1 node-2")
	nodes[2].Assignments[0].Wanted = v1.Wanted_WANTED_DRAINING
	want("during the drain", "imap: node-1 node-2")
	nodes[2].Assignments = nil
	want("after the drain", "imap: node-1 node-2")
	nodes[2].Reports = nil
	want("after the repair", "imap: node-1 node-3")
}

func TestAShrinkingPoolKeepsAnImpairedMemberForTheFloorOfItsZone(t *testing.T) {
	v := View{
		Topology: topologyOf(spread(count("imap", 2, "imap"), "zone")), Nodes: twoZones("node-3", "node-4"),
		Parts: []Part{{Service: "imap", Where: floorIn(1, "zone", "a2").GetWhere(), Min: 1}},
	}
	if got := slots(mustPlace(t, v)); got != "imap: node-1 node-3" {
		t.Error(got)
	}
}

func TestAShrinkingPoolStartsNoSpareForAnImpairedMember(t *testing.T) {
	nodes := append(twoZones("node-3", "node-4"), newNode("node-5", "a", "a2"))
	if got := slots(place(t, topologyOf(spread(count("imap", 3, "imap"), "zone")), nodes)); got != "imap: node-1 node-2 node-3" {
		t.Error(got)
	}
}
