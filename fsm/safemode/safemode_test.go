package safemode

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"
	"pgregory.net/rapid"

	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

var noon = time.Date(2030, 1, 1, 12, 0, 0, 0, time.UTC)

func newNode(id, zone string) *v1.Node {
	return &v1.Node{Id: id, Region: zone[:1], Zone: zone, State: v1.NodeState_NODE_STATE_UP}
}

func nodesIn(zones ...string) (nodes []*v1.Node) {
	for i, zone := range zones {
		nodes = append(nodes, newNode(fmt.Sprintf("node-%d", i+1), zone))
	}
	return nodes
}

// threeRegions returns n nodes. Of each ten, three are in region a, three in b and four in c.
func threeRegions(n int) []*v1.Node {
	return nodesIn(slices.Repeat([]string{"a1", "a1", "a2", "b1", "b1", "b2", "c1", "c1", "c2", "c2"}, n/10)...)
}

// withSilent returns a View in which some nodes are silent.
func withSilent(nodes []*v1.Node, silent ...string) View {
	return View{Nodes: nodes, Silent: func(id string) bool { return slices.Contains(silent, id) }, Now: noon, Policy: &v1.Policy{
		SafeModeAbove: &v1.Percent{Value: 30}, SafeModeMax: durationpb.New(15 * time.Minute),
	}}
}

func mustBegin(t *testing.T, v View, begins bool) {
	t.Helper()
	change := Decide(v)
	if got := change.GetSafeMode() != nil; got != begins {
		t.Errorf("it is %v that safe mode begins, want %v: %v", got, begins, change)
	}
}

// inSafeMode returns the view with safe mode in force since noon.
func inSafeMode(v View) View {
	v.SafeMode = Decide(withSilent(threeRegions(10), "node-1", "node-4", "node-7", "node-10")).GetSafeMode()
	v.SafeMode.RegisteredNodeCount = uint32(len(v.Nodes))
	return v
}

func mustEnd(t *testing.T, v View, why string) {
	t.Helper()
	change := Decide(v)
	if ends := change != nil && change.SafeMode == nil; ends != (why != "") || !strings.HasPrefix(reasons.Key(change.GetReason()), why) {
		t.Errorf("%v, want an end by %q", change, why)
	}
}

func TestFourOfTenAcrossRegionsBeginSafeMode(t *testing.T) {
	mode := Decide(withSilent(threeRegions(10), "node-10", "node-4", "node-7", "node-1")).GetSafeMode()
	if mode.GetSilentNodeCount() != 4 || mode.GetRegisteredNodeCount() != 10 || mode.GetSlow() || !mode.GetStartTime().AsTime().Equal(noon) ||
		!slices.Equal(mode.GetSilentNodes(), []string{"node-1", "node-4", "node-7", "node-10"}) || reasons.Key(mode.GetReason()) != "MANY_NODES_SILENT registered=10 silent=4" {
		t.Errorf("%v", mode)
	}
}

func TestSafeModeNeedsThreeSilentNodes(t *testing.T) {
	three := nodesIn("a1", "a1", "a1")
	three[2].Zone = "a2"
	mustBegin(t, withSilent(three, "node-1", "node-3"), false) // two of three nodes are too few
	mustBegin(t, withSilent(append(three, newNode("node-4", "b1")), "node-1", "node-3", "node-4"), true)
}

func TestAShareUpToSafeModeAboveIsNoSafeMode(t *testing.T) {
	mustBegin(t, withSilent(threeRegions(10), "node-1", "node-4", "node-7"), false) // exactly 30 % is not above the limit
	v := withSilent(threeRegions(10), "node-1", "node-4", "node-7")
	v.Policy.SafeModeAbove.Value = 29
	mustBegin(t, v, true)
	v.Policy = nil // nil means the default
	mustBegin(t, v, false)
}

func TestObservingNodesCountAsRegistered(t *testing.T) {
	nodes := threeRegions(10)
	for _, n := range nodes[:3] {
		n.Mode = v1.AgentMode_AGENT_MODE_OBSERVE
	}
	mustBegin(t, withSilent(nodes, "node-4", "node-7", "node-10"), false) // 30 % of ten nodes, not 43 % of seven
	mustBegin(t, withSilent(nodes, "node-1", "node-4", "node-7", "node-10"), true)
}

func TestExactlyOneZoneOrRegionIsNoSafeModeWhileTheRestIsHeard(t *testing.T) {
	nodes := threeRegions(10)
	region := []string{"node-7", "node-8", "node-9", "node-10"}
	mustBegin(t, withSilent(nodes, region...), false)
	mustBegin(t, withSilent(nodes, append(region, "node-1")...), true)
	mustBegin(t, withSilent(nodes, append(region[1:], "node-1")...), true) // one node of region c is heard
	zone := append(nodesIn("a1", "a1", "a1", "a1"), newNode("node-5", "a2"), newNode("node-6", "a2"), newNode("node-7", "a2"))
	mustBegin(t, withSilent(zone, "node-5", "node-6", "node-7"), false)
	mustBegin(t, withSilent(zone, "node-4", "node-5", "node-6", "node-7"), true)
	// Zones with the same name in different regions are different zones.
	for i, n := range zone {
		n.Zone, n.Region = "1", []string{"a", "b", "c"}[i%3]
	}
	mustBegin(t, withSilent(zone, "node-1", "node-4", "node-7"), false) // all nodes of region a
	zone[6].Region, zone[6].Zone = "", ""
	zone[3].Region, zone[3].Zone = "", ""
	zone[0].Region, zone[0].Zone = "", ""
	mustBegin(t, withSilent(zone, "node-1", "node-4", "node-7"), true) // nodes without a region and zone do not form a place
}

func TestAllSilentMeansSafeModeThoughTheyAreOneZone(t *testing.T) {
	mustBegin(t, withSilent(nodesIn("a1", "a1", "a1"), "node-1", "node-2", "node-3"), true)
}

func TestSafeModeDoesNotBeginBeforeANodeIsDown(t *testing.T) {
	v := withSilent(threeRegions(10), "node-1", "node-4", "node-7", "node-10")
	down := ""
	v.Down = func(id string) bool { return id == down }
	mustBegin(t, v, false)
	down = "node-2" // this node is heard again, but still marked down
	mustBegin(t, v, false)
	down = "node-4"
	mustBegin(t, v, true)
}

func TestSafeModeEndsUnderHalfOfSafeModeAbove(t *testing.T) {
	twenty := threeRegions(20)
	mustEnd(t, inSafeMode(withSilent(twenty, "node-1", "node-4", "node-7")), "") // exactly 15 % is not below half of the limit
	mustEnd(t, inSafeMode(withSilent(twenty, "node-1", "node-4")), "FEW_NODES_SILENT percent=30 registered=20 silent=2")
	mustEnd(t, inSafeMode(withSilent(threeRegions(10), "node-1", "node-4")), "")
	v := inSafeMode(withSilent(threeRegions(10)))
	v.Policy.SafeModeAbove.Value = 0
	mustEnd(t, v, "ALL_NODES_HEARD")
}

func TestSafeModeEndsOnceTheSilentAreExactlyOneZoneOrRegion(t *testing.T) {
	mustEnd(t, inSafeMode(withSilent(threeRegions(10), "node-7", "node-8", "node-9", "node-10")), "ONE_PLACE_SILENT place=region=c silent=4")
	mustEnd(t, inSafeMode(withSilent(threeRegions(10), "node-7", "node-8")), "ONE_PLACE_SILENT place=zone=c1")
	mustEnd(t, inSafeMode(withSilent(threeRegions(10), "node-7", "node-8", "node-9")), "")
}

func TestTheOperatorEndsAndPreventsSafeMode(t *testing.T) {
	override := &v1.SafeModeOverride{ExpireTime: timestamppb.New(noon.Add(time.Minute)), Actor: "anna", Reason: reasons.Quote("power cut")}
	v := inSafeMode(withSilent(threeRegions(10), "node-1", "node-4", "node-7", "node-10"))
	v.Override = override
	mustEnd(t, v, "OPERATOR_OVERRODE (QUOTED text=power cut)")
	v.SafeMode = nil
	mustBegin(t, v, false)
	v.Now = noon.Add(time.Minute)
	mustBegin(t, v, true)
}

func TestAfterSafeModeMaxRepairsAreSlowAndStaySo(t *testing.T) {
	v := inSafeMode(withSilent(threeRegions(10), "node-1", "node-4", "node-7", "node-10"))
	v.Now = noon.Add(15*time.Minute - 1)
	if change := Decide(v); change != nil {
		t.Errorf("%v", change)
	}
	v.Now = noon.Add(15 * time.Minute)
	mode := Decide(v).GetSafeMode()
	if !mode.GetSlow() || !mode.GetStartTime().AsTime().Equal(noon) {
		t.Errorf("%v", mode)
	}
	v.SafeMode, v.Now = mode, noon // the new leader's clock is behind
	if change := Decide(v); change != nil {
		t.Errorf("%v", change)
	}
}

func TestSafeModeNamesWhoIsSilentNow(t *testing.T) {
	v := inSafeMode(withSilent(threeRegions(10), "node-1", "node-4", "node-7", "node-9"))
	if mode := Decide(v).GetSafeMode(); !slices.Equal(mode.GetSilentNodes(), []string{"node-1", "node-4", "node-7", "node-9"}) {
		t.Errorf("%v", mode)
	}
	nodes := threeRegions(1000)
	var silent []string
	for _, n := range nodes[:500] {
		silent = append(silent, n.Id)
	}
	if mode := Decide(withSilent(nodes, silent...)).GetSafeMode(); len(mode.GetSilentNodes()) != 100 || mode.GetSilentNodeCount() != 500 {
		t.Errorf("%d named, %d counted", len(mode.GetSilentNodes()), mode.GetSilentNodeCount())
	}
}

// This test compares Decide with the rule from the design, written in a second
// way.
func TestSafeModeMatchesAReferenceImplementation(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var nodes []*v1.Node
		silent := map[string]bool{}
		for range rapid.IntRange(1, 12).Draw(t, "nodes") {
			n := newNode("node-"+string(rune('a'+len(nodes))), rapid.SampledFrom([]string{"a1", "a2", "b1", "c1"}).Draw(t, "zone"))
			nodes = append(nodes, n)
			silent[n.Id] = rapid.Bool().Draw(t, "silent")
		}
		at := func(key func(*v1.Node) string) bool { // reports whether the silent nodes are exactly one place, and others are heard
			heard, quiet := map[string]bool{}, map[string]bool{}
			for _, n := range nodes {
				if silent[n.Id] {
					quiet[key(n)] = true
				} else {
					heard[key(n)] = true
				}
			}
			for place := range quiet {
				return len(quiet) == 1 && !heard[place] && len(heard) > 0
			}
			return false
		}
		count := 0
		for _, s := range silent {
			if s {
				count++
			}
		}
		place := at(func(n *v1.Node) string { return n.Zone }) || at(func(n *v1.Node) string { return n.Region })
		above := uint32(rapid.IntRange(1, 100).Draw(t, "safe_mode_above"))
		v := View{Nodes: nodes, Silent: func(id string) bool { return silent[id] }, Now: noon, Policy: &v1.Policy{SafeModeAbove: &v1.Percent{Value: above}}}
		if got, want := Decide(v).GetSafeMode() != nil, count >= 3 && float64(count)/float64(len(nodes)) > float64(above)/100+1e-9 && !place; got != want {
			t.Fatalf("%d of %d silent, place %v, safe_mode_above %d: %v", count, len(nodes), place, above, got)
		}
		v.SafeMode = &v1.SafeMode{StartTime: timestamppb.New(noon)}
		before := proto.CloneOf(v.SafeMode)
		change := Decide(v)
		if got, want := change != nil && change.SafeMode == nil, float64(count)/float64(len(nodes)) < float64(above)/200-1e-9 || count == 0 || place; got != want {
			t.Fatalf("%d of %d silent, place %v, safe_mode_above %d: it ends %v", count, len(nodes), place, above, got)
		}
		if !proto.Equal(before, v.SafeMode) {
			t.Fatalf("the record was changed")
		}
	})
}

// lostAt marks nodes as down since the given time.
func lostAt(nodes []*v1.Node, at time.Time, ids ...string) []*v1.Node {
	for _, n := range nodes {
		if slices.Contains(ids, n.Id) {
			n.State, n.StateChangeTime = v1.NodeState_NODE_STATE_DOWN, timestamppb.New(at)
		}
	}
	return nodes
}

// Nodes that failed long ago and were replaced do not count towards safe mode.
// They also do not hide that a whole zone or region was lost.
func TestReplacedNodesDoNotCountAsSilent(t *testing.T) {
	long := noon.Add(-5 * time.Minute) // exactly replace_after ago
	two := []string{"node-1", "node-4"}
	next := append(two, "node-7", "node-9")
	mustBegin(t, withSilent(lostAt(threeRegions(10), long, two...), next...), false)
	mustBegin(t, withSilent(lostAt(threeRegions(10), long.Add(time.Second), two...), next...), true)
	region := append([]string{"node-1"}, "node-7", "node-8", "node-9", "node-10")
	mustBegin(t, withSilent(lostAt(threeRegions(10), long, "node-1"), region...), false)
	mustBegin(t, withSilent(lostAt(threeRegions(10), long, "node-7"), "node-8", "node-9", "node-10"), false) // all other nodes of region c
	// Three of the eight nodes that still count are silent.
	v := withSilent(lostAt(threeRegions(10), long, two...), append(two, "node-2", "node-7", "node-9")...)
	mustBegin(t, v, true)
	if mode := Decide(v).GetSafeMode(); mode.GetSilentNodeCount() != 3 || mode.GetRegisteredNodeCount() != 8 {
		t.Errorf("%v", mode)
	}
	// A node that is heard again counts as healthy, even if it is still marked down.
	mustBegin(t, withSilent(lostAt(threeRegions(10), long, "node-1"), "node-2", "node-4", "node-7"), false)
	v = withSilent(lostAt(threeRegions(10), long, "node-1"), "node-2", "node-4", "node-7")
	v.Policy.SafeModeAbove.Value = 29
	if got := Decide(v).GetSafeMode().GetRegisteredNodeCount(); got != 10 {
		t.Errorf("of %d nodes", got)
	}
}

// Nodes do not stop counting while safe mode lasts. Otherwise safe mode would
// always end after replace_after.
func TestSafeModeIsNotOverBecauseItLasts(t *testing.T) {
	silent := []string{"node-1", "node-4", "node-7", "node-10"}
	v := inSafeMode(withSilent(lostAt(threeRegions(10), noon, silent...), silent...))
	v.Now = noon.Add(14 * time.Minute)
	mustEnd(t, v, "")
	if change := Decide(v); change != nil {
		t.Errorf("%v", change)
	}
	v.Now = noon.Add(time.Hour)
	mustEnd(t, v, "")
	if mode := Decide(v).GetSafeMode(); !mode.GetSlow() || mode.GetSilentNodeCount() != 4 {
		t.Errorf("%v", mode)
	}
	// The operator ended safe mode, because the nodes really failed. It does not
	// begin again when that order expires.
	v.SafeMode = nil
	mustBegin(t, v, false)
}

func TestSafeModeNamesTheNodesWhoseChecksFailApartFromTheSilent(t *testing.T) {
	nodes := threeRegions(10)
	for _, n := range nodes[:3] {
		n.Assignments = []*v1.Assignment{{Service: "imap", Wanted: v1.Wanted_WANTED_SERVING, ChangeTime: timestamppb.New(noon)}}
		n.Reports = []*v1.ServiceReport{{Service: "imap", State: v1.ServiceState_SERVICE_STATE_SERVING, CheckFailed: true}}
	}
	mustBegin(t, withSilent(nodes), false) // exactly 30 % is not above the limit
	mode := Decide(withSilent(nodes, "node-1", "node-7")).GetSafeMode()
	if !slices.Equal(mode.GetFailingNodes(), []string{"node-2", "node-3"}) || !slices.Equal(mode.GetSilentNodes(), []string{"node-1", "node-7"}) {
		t.Errorf("%v", mode)
	}
	nodes[1].Reports[0].CheckFailed, nodes[2].Reports[0].CheckFailed = false, false
	mustEnd(t, inSafeMode(withSilent(nodes)), "FEW_NODES_SILENT")
}

func TestNodesWithoutClientsDoNotCount(t *testing.T) {
	for name, change := range map[string]func(*v1.Node){
		"drained": func(n *v1.Node) { n.Settings = &v1.NodeSettings{Drain: &v1.NodeDrain{}} },
		"drained, with an old report": func(n *v1.Node) {
			n.Settings = &v1.NodeSettings{Drain: &v1.NodeDrain{}}
			n.Reports = []*v1.ServiceReport{{Service: "imap", State: v1.ServiceState_SERVICE_STATE_DRAINING, Sessions: new(uint32(3))}}
		},
		"unplaced": func(n *v1.Node) { n.NeedsPool, n.Mode = true, v1.AgentMode_AGENT_MODE_OBSERVE },
	} {
		t.Run(name, func(t *testing.T) {
			nodes := threeRegions(10)
			mustBegin(t, withSilent(nodes, "node-1", "node-4", "node-7", "node-10"), true)
			change(nodes[0])
			change(nodes[3])
			mustBegin(t, withSilent(nodes, "node-1", "node-4", "node-7", "node-10"), false)
			// They do not hide the loss of others either: three of eight are more than 30 %.
			mustBegin(t, withSilent(nodes, "node-2", "node-5", "node-7"), true)
		})
	}
}

func TestHostsThatAreUndrainedBeforeTheyRunDoNotCount(t *testing.T) {
	ids := []string{"node-1", "node-4", "node-7", "node-10"}
	for begins, nodes := range map[bool][]*v1.Node{true: threeRegions(10), false: lostAt(threeRegions(10), noon.Add(-time.Second), ids...)} {
		for _, n := range nodes {
			n.Reports = []*v1.ServiceReport{{Service: "imap", State: v1.ServiceState_SERVICE_STATE_STOPPED}}
		}
		mustBegin(t, withSilent(nodes, ids...), begins)
	}
}
