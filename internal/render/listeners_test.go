package render

import (
	"maps"
	"net/netip"
	"testing"

	"roster/fsm/whatif"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// clusterOf returns a cluster whose topology has a pool for each store of the nodes.
func clusterOf(nodes ...*v1.Node) *whatif.Cluster {
	c, pools := &whatif.Cluster{Nodes: nodes, Topology: &v1.Topology{}}, map[string]*v1.Pool{}
	for _, n := range nodes {
		for _, a := range n.GetAssignments() {
			if pools[a.GetPool()] == nil {
				pools[a.GetPool()] = &v1.Pool{Name: a.GetPool(), Services: []string{a.GetService()}}
				c.Topology.Pools = append(c.Topology.Pools, pools[a.GetPool()])
			}
		}
	}
	return c
}

// finishDrain changes a cluster as the end of a node's drain does.
func finishDrain(c *whatif.Cluster, n *v1.Node) {
	a := n.GetAssignments()[0]
	c.Former = []*storev1.FormerPlace{{Service: a.GetService(), Pool: a.GetPool(), Store: n.GetClaims().GetServices()[0].GetStorage(), Node: n.GetId()}}
	n.Assignments, n.Settings = nil, &v1.NodeSettings{Drain: &v1.NodeDrain{}}
}

func publicPorts(t *testing.T, c *whatif.Cluster, o Options, can abilities) map[uint16]string {
	t.Helper()
	config, err := newConfig(c.Traffic(nil).Answer(), allowing(o), can)
	if err != nil {
		t.Fatal(err)
	}
	names := map[uint16]string{}
	for _, l := range config.Listeners {
		names[l.Port] = l.Backend.Name
	}
	return names
}

// optionsFor returns the flags to try for a site. Only a template gets a port by a guess.
func optionsFor(firstStore, lastStore string, can abilities) []Options {
	all := []Options{{Ports: map[string]uint16{"imap": 143}}}
	if hasOneStore := firstStore == lastStore && firstStore != "local"; hasOneStore || can.own {
		all = append(all, Options{})
	}
	return all
}

func TestNoDrainOrFailureChangesAPublicPort(t *testing.T) {
	type node struct{ store, endpoint string }
	sites := [][]node{
		{{"a", "xmpp:5223"}, {"a", "xmpp:5224"}},
		{{"a", "xmpp:5224"}, {"a", "xmpp:5224"}, {"a", "xmpp:5223"}},
		{{"a", "xmpp:5222"}, {"a", "xmpp:5223+tls"}},
		{{"a", "imap:143"}},
		{{"a", "imap:143"}, {"b", "imap:143"}, {"c", "imap:143"}},
		{{"local", "imap:143"}, {"local", "imap:143"}, {"local", "imap:143"}},
		{{"a", "jmap:443+tls"}, {"b", "webdav:443+tls"}},
	}
	changes := map[string]func(*whatif.Cluster, *v1.Node){
		"drains":     func(_ *whatif.Cluster, n *v1.Node) { n.Assignments[0].Wanted = v1.Wanted_WANTED_DRAINING },
		"is down":    func(_ *whatif.Cluster, n *v1.Node) { n.State = v1.NodeState_NODE_STATE_DOWN },
		"is sick":    func(_ *whatif.Cluster, n *v1.Node) { n.Reports[0].CheckFailed = true },
		"is drained": finishDrain,
	}
	build := func(site []node) *whatif.Cluster {
		var nodes []*v1.Node
		for i, n := range site {
			nodes = append(nodes, nodeOf(i, n.store, n.endpoint))
		}
		return clusterOf(nodes...)
	}
	for _, site := range sites {
		for name, change := range changes {
			for i := range site {
				before, after := build(site), build(site)
				change(after, after.Nodes[i])
				for _, can := range []abilities{haproxyCan, {needsAddresses: true}, {own: true}} {
					for _, o := range optionsFor(site[0].store, site[len(site)-1].store, can) {
						if was, is := publicPorts(t, before, o, can), publicPorts(t, after, o, can); !maps.Equal(was, is) {
							t.Errorf("%v, node %d %s, %+v: from %v to %v", site, i, name, can, was, is)
						}
					}
				}
			}
		}
	}
}

func TestAHostWithoutAnAddressLeavesItsPortToNoOtherStore(t *testing.T) {
	c := clusterOf(nodeOf(1, "a", "imap:143"), nodeOf(2, "b", "imap:143"))
	c.Nodes[0].Claims.Services[0].Endpoints[0].Host = "off.test"
	o := Options{Host: Host{LookUp: func(string) ([]netip.Addr, bool) { return nil, true }}, Ports: map[string]uint16{"imap": 143, "imap-b": 10143}}
	if got := publicPorts(t, c, o, abilities{needsAddresses: true}); !maps.Equal(got, map[uint16]string{10143: "imap-pool-b"}) {
		t.Error(got)
	}
}

func TestTheDrainOfAnIdleNodeWithAnotherStoreChangesNoPort(t *testing.T) {
	c := clusterOf(nodeOf(1, "a", "imap:143"))
	c.Topology.Pools[0].Size = &v1.Pool_All{All: true}
	for i := 2; i <= 3; i++ {
		idle := nodeOf(i, "b", "imap:143")
		idle.Assignments = nil
		c.Nodes = append(c.Nodes, idle)
	}
	want := map[uint16]string{143: "imap"}
	c.Nodes[2].Settings = &v1.NodeSettings{Drain: &v1.NodeDrain{}}
	if got := publicPorts(t, c, Options{}, haproxyCan); !maps.Equal(got, want) {
		t.Errorf("while the pool serves: %v", got)
	}
	finishDrain(c, c.Nodes[0])
	if got := publicPorts(t, c, Options{}, haproxyCan); !maps.Equal(got, want) {
		t.Errorf("while the pool is drained: %v", got)
	}
}
