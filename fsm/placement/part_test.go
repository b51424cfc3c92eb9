package placement

import (
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"roster/fsm/floor"
	"roster/fsm/location"
	"roster/fsm/topology"
	"roster/internal/health"
	"roster/internal/node"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

func in(pairs ...string) map[string]*v1.LabelValues {
	where := map[string]*v1.LabelValues{}
	for i := 0; i < len(pairs); i += 2 {
		where[pairs[i]] = &v1.LabelValues{Values: strings.Split(pairs[i+1], "|")}
	}
	return where
}

func TestPartsFollowFromTheFloorsAndTheSlots(t *testing.T) {
	top := topologyOf(where(count("mail", 4, "imap"), "region", "a", "b"), count("files", 1, "webdav"))
	top.Services = []*v1.Service{
		{Name: "webdav", Floors: []*v1.Floor{{Min: 1, Where: in("zone", "c2|c1")}}},
		{Name: "imap", Floors: []*v1.Floor{
			{Min: 1, Per: "region"},
			{Min: 1, Per: "zone", Where: in("region", "b")},
			{Min: 2, Where: in("region", "b")},
			{Min: 3, Where: in("region", "c", "zone", "c1")},
		}},
		{Name: "jmap", Floors: []*v1.Floor{{Min: 1, Where: in("region", "a")}}},
	}
	nodes := tenNodes()
	var got []string
	for _, part := range floor.PartFloors(top, place(t, top, nodes).Wanted(top), nodes) {
		got = append(got, part.Service+" "+floor.PartName(part.Where)+" "+string(rune('0'+part.Target)))
	}
	want := []string{
		// Two floors cover region b, and the higher one applies. No node with a slot is
		// in zone b2 or in region c, so their floors with `per` do not apply. Floors
		// with only a `where` always apply.
		"imap region=a 1", "imap region=b 2", "imap region=b,zone=b1 1", "imap region=c,zone=c1 3", "webdav zone=c1|c2 1",
	}
	if !slices.Equal(got, want) {
		t.Errorf("parts %q, want %q; slots %s", got, want, slots(place(t, top, nodes)))
	}
}

// A service lost its node in a zone. The stand-in must be in the same zone, although
// other zones have enough nodes and nodes without a slot.
func TestOnlyNodesOfAPartStandInForItsFloor(t *testing.T) {
	w := newWorld(t, topologyOf(
		where(count("mail", 3, "imap"), "id", "node-1", "node-4", "node-5"), where(count("files", 1, "webdav"), "id", "node-2")), tenNodes())
	w.parts = []Part{{"imap", in("zone", "a1"), 1}, {"imap", in("region", "b"), 2}, {"imap", in("region", "c"), 0}}
	w.top.Pools[0].Exclude = []string{"node-9"} // no other node may replace a member
	w.kill("node-1")
	target := w.step()
	if got := standInsOf(target); got != "node-2: imap for mail" {
		t.Fatalf("stand-ins are %s", got)
	}
	if got := reasonOf(target, "node-2", "imap"); got != "STAND_IN_FOR_FLOOR by=same_zone floor=1 member_of=files part=zone=a1 service=imap (NODE_DOWN node=node-1)" {
		t.Errorf("the reason is %q", got)
	}
	w.node("node-2").Settings.Cordoned = true
	w.kill("node-2")
	target = w.step()
	want := "FLOOR_SHORT floor=1 got=0 part=zone=a1 service=imap (NODE_DOWN node=node-1; NODE_DOWN node=node-2)"
	if s := target.Shortages; len(s) != 1 || s[0].Part != "zone=a1" || reasons.Key(s[0].Reason) != want {
		t.Errorf("shortages %v, want %q", target.Shortages, want)
	}
}

// The floors over all nodes, over the region and over the zone each lack one node. One
// stand-in meets all of them.
func TestOneStandInServesSeveralFloors(t *testing.T) {
	w := newWorld(t, topologyOf(
		where(count("mail", 2, "imap"), "id", "node-1", "node-4"), where(count("files", 3, "webdav"), "id", "node-2", "node-3", "node-5")), tenNodes()[:5])
	w.floors["imap"] = 2
	w.parts = []Part{{"imap", in("region", "a"), 1}, {"imap", in("zone", "a2"), 1}}
	w.kill("node-1")
	if got := standInsOf(w.step()); got != "node-3: imap for mail" {
		t.Errorf("stand-ins are %s", got)
	}
}

// A stand-in keeps a floor while its own pool is complete and another pool has open
// slots. It must belong to the other pool. Otherwise it would
// look as if the stand-in would end soon.
func TestAStandInStandsInForThePoolThatCannotBeFilled(t *testing.T) {
	w := newWorld(t, topologyOf(
		where(count("mail", 1, "imap"), "id", "node-1"), where(count("far", 1, "imap"), "zone", "nowhere"), where(count("files", 1, "webdav"), "id", "node-2")), plainNodes(2))
	w.floors["imap"] = 2
	n := w.node("node-2")
	n.Assignments = append(n.Assignments, &v1.Assignment{Service: "imap", Node: "node-2", Pool: "mail", Wanted: v1.Wanted_WANTED_SERVING, StandIn: true})
	w.report(n, "imap", v1.ServiceState_SERVICE_STATE_SERVING)
	w.pass(time.Hour)
	if got := standInsOf(w.step()); got != "node-2: imap for far" {
		t.Errorf("stand-ins are %s", got)
	}
}

// anyPartWorld draws a world with shared pools, local mailboxes and floors over parts
// that are met.
func anyPartWorld(t *rapid.T) *world {
	w := anyWorldWith(t, func(top *v1.Topology) {
		for _, p := range top.Pools {
			p.Shared = kind(p) != byWeight && rapid.IntRange(0, 4).Draw(t, "shared") == 0
		}
	})
	if s := rapid.SampledFrom(five).Draw(t, "local"); rapid.IntRange(0, 3).Draw(t, "storage") == 0 {
		for _, n := range w.nodes {
			if claim := node.Claim(n, s); claim != nil {
				claim.Storage = node.Local
			}
		}
		w.step()
	}
	for _, s := range five {
		for _, where := range []map[string]*v1.LabelValues{in("region", "a"), in("zone", "a1"), in("zone", "a2|b1"), in("egress", "yes")} {
			if rapid.IntRange(0, 2).Draw(t, "part") == 0 {
				if has := uint32(w.counted(w.place(), s, where, nil)); has > 0 {
					w.parts = append(w.parts, Part{s, where, min(has, uint32(rapid.IntRange(1, 2).Draw(t, "min")))})
				}
			}
		}
	}
	return w
}

// counted returns how many nodes of a part count for a service in a target. It ignores
// the stand-ins in without.
func (w *world) counted(target *Target, service string, where map[string]*v1.LabelValues, without map[string]bool) int {
	wanted, standIns, sum := target.Wanted(w.top), target.StandInServices(), 0
	for _, n := range w.nodes {
		asked := wanted[n.Id][service] != "" || standIns[n.Id][service] != "" && !without[n.Id]
		if asked && location.Matches(n, where) && !health.Lost(n, service, w.top.Policy, w.now) {
			sum++
		}
	}
	return sum
}

// floorsOf returns the floors in force for a service.
func (w *world) floorsOf(service string) []Part {
	floors := []Part{{service, nil, w.floors[service]}}
	for _, part := range w.parts {
		if part.Service == service {
			floors = append(floors, part)
		}
	}
	return floors
}

// mayHold reports whether local mailboxes allow a node to run the service: either it has
// some, or no node has any.
func (w *world) mayHold(n *v1.Node, service string) bool {
	return slices.Contains(n.LocalData, service) || node.Assignment(n, service) != nil ||
		!slices.ContainsFunc(w.nodes, func(n *v1.Node) bool { return slices.Contains(n.LocalData, service) })
}

func (w *world) mayStandIn(n *v1.Node, service string, slot map[string][]string) bool {
	for _, s := range w.top.Services {
		if s.Name == service && len(s.Requires) > 0 && n.Labels["egress"] != "yes" {
			return false
		}
	}
	for _, p := range w.top.Pools {
		if p.StandIn != nil && !*p.StandIn && slices.Contains(slot[n.Id], p.Name) {
			return false
		}
	}
	if _, barred := health.BackoffUntil(n, service, w.now); barred || health.Lost(n, service, w.top.Policy, w.now) {
		return false
	}
	return n.State == v1.NodeState_NODE_STATE_UP && !n.Settings.Cordoned && n.Settings.Drain == nil && node.Claim(n, service) != nil && w.mayHold(n, service) && w.matchesSomePool(n, service)
}

// The test compares the target with a search over all sets of stand-ins. Each floor over
// a part must be met if enough nodes of the part may stand in. The target must have the
// fewest possible stand-ins.
func TestFloorsOverPartsHoldWithTheFewestStandIns(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := anyPartWorld(t)
		for range rapid.IntRange(1, 4).Draw(t, "events") {
			w.anyEvent(t)
			target := w.place()
			wanted, standIns, slot := target.Wanted(w.top), target.StandInServices(), map[string][]string{}
			for _, s := range target.Slots {
				slot[s.Node] = append(slot[s.Node], s.Pool)
			}
			t.Logf("%s\n%s\n%s", w.describe(), slots(target), standInsOf(target))
			for _, service := range five {
				short := false
				for _, part := range w.floorsOf(service) {
					has := w.counted(target, service, part.Where, nil)
					conflictKeys := slices.ContainsFunc(target.Shortages, func(s *v1.Shortage) bool {
						return s.Service == service && s.Part == floor.PartName(part.Where)
					})
					short = short || has < int(part.Min)
					if placed := slices.Contains(topology.Placed(w.top), service); placed && conflictKeys != (has < int(part.Min)) {
						t.Fatalf("%s in %q has %d of %d; shortage told: %v", service, floor.PartName(part.Where), has, part.Min, conflictKeys)
					}
					for _, n := range w.nodes {
						asked := wanted[n.Id][service] != "" || standIns[n.Id][service] != ""
						if has < int(part.Min) && !asked && slices.Contains(topology.Placed(w.top), service) && location.Matches(n, part.Where) && w.mayStandIn(n, service, slot) {
							t.Fatalf("%s in %q has %d of %d, and %s may take it", service, floor.PartName(part.Where), has, part.Min, n.Id)
						}
					}
				}
				if !short {
					w.fewest(t, target, service, slot)
				}
			}
			w.apply(target)
		}
	})
}

// fewest fails the test if fewer stand-ins would meet the same floors. If parts overlap
// partly, it only checks that each stand-in is needed.
func (w *world) fewest(t *rapid.T, target *Target, service string, slot map[string][]string) {
	mine := map[string]bool{}
	for _, l := range target.StandIns {
		if l.Service == service && l.Reason.Code == reasons.StandInForFloor {
			mine[l.Node] = true
		}
	}
	if len(mine) == 0 {
		return
	}
	holds := func(without map[string]bool, more []*v1.Node) bool {
		for _, part := range w.floorsOf(service) {
			has := w.counted(target, service, part.Where, without)
			for _, n := range more {
				if location.Matches(n, part.Where) {
					has++
				}
			}
			if has < int(part.Min) {
				return false
			}
		}
		return true
	}
	for id := range mine {
		if holds(map[string]bool{id: true}, nil) {
			t.Fatalf("%s on %s is of no use", service, id)
		}
	}
	if crossing := slices.ContainsFunc(w.parts, func(p Part) bool { return p.Where["egress"] != nil || len(p.Where["zone"].GetValues()) > 1 }); crossing {
		return
	}
	wanted := target.Wanted(w.top)
	var able []*v1.Node
	for _, n := range w.nodes {
		if mine[n.Id] || wanted[n.Id][service] == "" && target.StandInServices()[n.Id][service] == "" && w.mayStandIn(n, service, slot) {
			able = append(able, n)
		}
	}
	for set := range 1 << len(able) {
		var some []*v1.Node
		for i, n := range able {
			if set&(1<<i) != 0 {
				some = append(some, n)
			}
		}
		if len(some) < len(mine) && holds(mine, some) {
			t.Fatalf("%s is as a stand-in at %d nodes, and %d would do", service, len(mine), len(some))
		}
	}
}

func TestPlacingAgainMovesNothingWithPartsAndSharesAndData(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := anyPartWorld(t)
		for range rapid.IntRange(1, 5).Draw(t, "events") {
			w.anyEvent(t)
			t.Log(w.describe())
			target := w.step()
			for range 4 {
				if w.freed {
					target = w.step()
				}
			}
			after := w.sets()
			again := w.step()
			if !reflect.DeepEqual(again.Wanted(w.top), target.Wanted(w.top)) || w.sets() != after {
				t.Fatalf("%s; %s became %s; %s: sets\n%sbecame\n%s%s", slots(target), standInsOf(target), slots(again), standInsOf(again), after, w.sets(), w.describe())
			}
		}
	})
}

// After the lost nodes return and nothing else has changed, all stand-ins must end.
func TestStandInsForPartsAndSharedPoolsEnd(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := anyPartWorld(t)
		w.step()
		w.pass(time.Hour)
		w.step()
		before := w.sets()
		var lost []string
		for _, n := range w.nodes {
			if rapid.IntRange(0, 2).Draw(t, "fate") == 0 {
				lost = append(lost, n.Id)
			}
		}
		t.Log(w.describe())
		w.kill(lost...)
		w.step()
		w.pass(time.Duration(rapid.IntRange(0, 299).Draw(t, "seconds")) * time.Second)
		w.step()
		for _, id := range lost {
			w.revive(id)
			w.step()
		}
		w.pass(2 * time.Hour)
		w.step()
		if w.sets() != before {
			t.Fatalf("without %v in between it was\n%sand is\n%s", lost, before, w.sets())
		}
	})
}
