package failover

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"roster/fsm/topology"
	"roster/integration/cluster"
	"roster/integration/netns"
	"roster/integration/require"
	"roster/integration/site"
)

// memberPorts are the ports on which members listen. loopback.Ports chooses from them.
const memberPorts = "12000:19999"

// networkSite is a cluster whose hosts can be cut off from the members. The checker can still
// reach all of them.
type networkSite struct {
	*fixture
	network *netns.Network
	nodes   []cluster.Node
	hosts   map[string]*netns.Host
}

func newNetworkSite(t *testing.T, n *netns.Network) *networkSite {
	t.Helper()
	like, err := topology.ParseNodes("nodes.yaml", topology.ExampleNodes())
	if err != nil {
		t.Fatal(err)
	}
	w := &networkSite{network: n, hosts: map[string]*netns.Host{}}
	for _, l := range like {
		host := n.Host()
		node := cluster.Node{ID: l.GetId(), Region: l.GetClaims().GetRegion(), Zone: l.GetClaims().GetZone(), Host: host.Address, Within: host.Argv}
		for i, service := range site.Services {
			node.Services = append(node.Services, cluster.Service{Name: service, Port: 2100 + i, Path: map[string]string{"jmap": "/jmap", "webdav": "/dav"}[service]})
		}
		w.nodes = append(w.nodes, node)
		w.hosts[node.ID] = host
	}
	w.fixture = &fixture{site.New(t, cluster.Options{Host: netns.Hub}, w.nodes), t}
	return w
}

func (w *networkSite) in(place func(cluster.Node) bool) []string {
	var ids []string
	for _, n := range w.nodes {
		if place(n) {
			ids = append(ids, n.ID)
		}
	}
	return ids
}

func (w *networkSite) cut(ids ...string) { w.network.Cut(memberPorts, w.hostsOf(ids)...) }

func (w *networkSite) fix(ids ...string) { w.network.Fix(memberPorts, w.hostsOf(ids)...) }

func (w *networkSite) hostsOf(ids []string) []*netns.Host {
	var hosts []*netns.Host
	for _, id := range ids {
		hosts = append(hosts, w.hosts[id])
	}
	return hosts
}

// inSafeMode reports whether the state is safe_mode. It also returns the sentences of
// status.
func (w *networkSite) inSafeMode() (bool, string) {
	status, err := w.Status()
	if err != nil {
		return false, err.Error()
	}
	return status.State == "safe_mode", status.Sentences.String()
}

// The test only cuts off the network. Every host continues to serve, and the checker
// verifies that.
func TestNodesCutOffFromTheMembersKeepServing(t *testing.T) {
	require.Slow(t)
	t.Parallel() // it waits most of the time
	network, inside := netns.Enter(t)
	if !inside {
		return
	}
	w := newNetworkSite(t, network)
	status := w.Apply("geographic", w.TopologyFile("geographic", nil))
	w.Watch(w.nodes)
	w.Watcher.Floors(site.FloorsOf(status))
	w.Watcher.Expect("geographic", status.Ready())
	before, baseline := w.MustAssignments(), status.Ready()
	all := w.in(func(cluster.Node) bool { return true })
	whole := func(when string) {
		t.Helper()
		w.Until(site.Bound, "whole again, "+when, site.ReadyAgain(baseline))
		cluster.Until(t, site.Bound, "as before, "+when, func() error { return w.Same(before, nil) })
	}

	w.allTen(all, before, whole)
	w.fourOfTen(before, whole)
	w.zoneAndRegion(whole)
	w.Verdict()
}

// allTen cuts off all ten nodes from all members. Nothing may move or stop, and status
// must report safe mode, since the fault may be in the members' own network.
func (w *networkSite) allTen(all []string, before []site.Assignment, whole func(string)) {
	w.t.Helper()
	w.cut(all...)
	began := time.Now()
	cluster.HoldsFor(w.t, 5*site.DownAfter, "all ten cut off", func() error { return w.Same(before, nil) })
	if is, why := w.inSafeMode(); !is {
		// Every node is down, so every floor is broken. That is worse than safe mode.
		// Status reports both.
		status, err := w.Status()
		if err != nil || status.State != "floor_broken" || !strings.Contains(why, "safe mode") {
			w.t.Errorf("all ten cut off: %v, %v: %s", status.State, err, why)
		}
	}
	w.fix(all...)
	whole("all ten are back")
	cluster.HoldsFor(w.t, 2*site.ReturnAfter, "all ten are back", func() error { return w.Same(before, nil) })
	w.t.Logf("cut off for %.0f s: nothing moved, nothing stopped", time.Since(began).Seconds())
}

// fourOfTen cuts off four of ten nodes in different regions. Safe mode begins, in which
// Roster only restores floors.
func (w *networkSite) fourOfTen(before []site.Assignment, whole func(string)) {
	w.t.Helper()
	// The two nodes that serve webdav, which breaks its floor, and two nodes in other
	// regions.
	victims := site.NodesServing(before, "webdav")
	for _, n := range w.nodes {
		if len(victims) < 4 && !slices.Contains(victims, n.ID) && n.Region != "c" && !slices.ContainsFunc(w.nodes, func(m cluster.Node) bool {
			return slices.Contains(victims, m.ID) && m.Region == n.Region
		}) {
			victims = append(victims, n.ID)
		}
	}
	w.cut(victims...)
	w.UntilState("down", victims...)
	cluster.Until(w.t, site.Bound, "safe mode begins", func() error {
		if is, why := w.inSafeMode(); !is {
			return fmt.Errorf("%s", why)
		}
		return nil
	})
	// Only stand-ins that restore a floor may appear, however long safe mode lasts.
	onlyFloors := func() error {
		return w.Same(before, func(d site.Assignment) bool {
			return d.StandIn && !slices.ContainsFunc(site.NodesServing(before, d.Service), func(id string) bool { return !slices.Contains(victims, id) })
		})
	}
	w.Until(site.Bound, "webdav is served by one that is heard", site.FloorsKept)
	cluster.HoldsFor(w.t, site.ReplaceAfter, "in safe mode", onlyFloors)
	w.fix(victims...)
	whole("four are back")
	cluster.Until(w.t, site.Bound, "safe mode ends", func() error {
		if is, why := w.inSafeMode(); is {
			return fmt.Errorf("%s", why)
		}
		return nil
	})
}

// zoneAndRegion cuts off a whole zone and a whole region, one after the other. Other
// nodes must take over, without safe mode.
func (w *networkSite) zoneAndRegion(whole func(string)) {
	w.t.Helper()
	for what, victims := range map[string][]string{
		"zone":   w.in(func(n cluster.Node) bool { return n.Zone == w.nodes[0].Zone && n.Region == w.nodes[0].Region }),
		"region": w.in(func(n cluster.Node) bool { return n.Region == "c" }),
	} {
		w.cut(victims...)
		w.UntilState("down", victims...)
		w.Until(site.Bound, "floors are kept without the "+what, site.FloorsKept)
		if is, why := w.inSafeMode(); is {
			w.t.Errorf("the whole %s silent: safe mode: %s", what, why)
		}
		if what == "region" && !slices.ContainsFunc(w.MustAssignments(), func(d site.Assignment) bool { return d.StandIn && d.Service == "webdav" }) {
			w.t.Errorf("the region is lost and no node stands in for webdav: %+v", w.MustAssignments())
		}
		w.fix(victims...)
		whole("the " + what + " is back")
	}
}
