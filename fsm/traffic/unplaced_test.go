package traffic

import (
	"slices"
	"testing"

	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

func TestAnUnplacedNodeAddsNothingToTheZone(t *testing.T) {
	c := Cluster{Nodes: nodesOf("ready free unplaced")}
	c.Topology = &v1.Topology{Services: []*v1.Service{{Name: node.Outbound, Domains: []string{"example.org"}}}}
	addresses, regions := []string{"192.0.2.1", "192.0.2.2", "192.0.2.3"}, []string{"a", "b", "c"}
	for i, n := range c.Nodes {
		n.Region = regions[i]
		n.Daemons = []*v1.DaemonReport{{Sender: &v1.Sender{Addresses: []string{addresses[i]}}}}
	}
	wantFirst := func(count int) {
		t.Helper()
		got := New(c).Answer()
		if !slices.Equal(got.GetSenderAddresses(), addresses[:count]) || !slices.Equal(got.GetRegions(), regions[:count]) {
			t.Errorf("the zone has %v and %v, want those of %d nodes", got.GetSenderAddresses(), got.GetRegions(), count)
		}
	}
	wantFirst(2)
	c.Nodes[2].Assignments[0].Pool = "mailbox"
	wantFirst(3)
}
