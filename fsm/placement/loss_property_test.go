package placement

import (
	"math/rand"
	"reflect"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"
	"pgregory.net/rapid"

	"roster/internal/health"
	"roster/internal/node"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// anyWorld draws a valid topology, served on nodes that are all up.
func anyWorld(t *rapid.T) *world { return anyWorldWith(t, func(*v1.Topology) {}) }

func anyWorldWith(t *rapid.T, change func(top *v1.Topology)) *world {
	top := anyTopology(t, 4)
	alls, weights := 0, 0
	for _, p := range top.Pools {
		switch kind(p) {
		case byWeight:
			weights++
		case byAll:
			if alls++; alls > 1 || weights > 0 {
				p.Size = &v1.Pool_Count{Count: 2}
			}
		}
	}
	for _, p := range top.Pools {
		if kind(p) == byWeight && alls > 0 {
			p.Size = &v1.Pool_Count{Count: 1}
		}
		if rapid.IntRange(0, 4).Draw(t, "stand in") == 0 {
			p.StandIn = new(false)
		}
	}
	if rapid.IntRange(0, 2).Draw(t, "requires") == 0 {
		top.Services = []*v1.Service{{
			Name:     rapid.SampledFrom(five).Draw(t, "service"),
			Requires: map[string]*v1.LabelValues{"egress": {Values: []string{"yes"}}},
		}}
	}
	change(top)
	nodes := anyNodes(t, 10, false)
	for _, n := range nodes {
		n.State, n.Settings.Cordoned = v1.NodeState_NODE_STATE_UP, false
		if rapid.IntRange(0, 2).Draw(t, "restart") == 0 {
			for _, c := range n.Claims.Services {
				c.ChangeMode, c.Daemon = v1.ChangeMode_CHANGE_MODE_RESTART, "mail"
			}
		}
	}
	w := newWorld(t, top, nodes)
	// A valid topology has no floor that is greater than its pools.
	w.floors = map[string]uint32{}
	served := map[string]uint32{}
	for _, set := range w.step().Wanted(top) {
		for service := range set {
			served[service]++
		}
	}
	for _, s := range five {
		w.floors[s] = min(served[s], uint32(rapid.IntRange(0, 3).Draw(t, "floor")))
	}
	w.pass(time.Hour)
	w.step()
	return w
}

// anyEvent makes one random change to a node.
func (w *world) anyEvent(t *rapid.T) {
	if len(w.nodes) == 0 {
		return
	}
	n := w.node(rapid.SampledFrom(w.nodes).Draw(t, "node").Id)
	switch rapid.IntRange(0, 9).Draw(t, "event") {
	case 0, 1, 2:
		if n.State != v1.NodeState_NODE_STATE_DOWN {
			w.kill(n.Id)
		}
	case 3, 4:
		if n.State == v1.NodeState_NODE_STATE_DOWN {
			w.revive(n.Id)
		}
	case 5:
		n.Settings.Cordoned = !n.Settings.Cordoned
	case 6:
		if n.Settings.Drain == nil {
			n.Settings.Drain = &v1.NodeDrain{}
		} else {
			n.Settings.Drain = nil
		}
	case 7, 8:
		if len(n.Assignments) > 0 && n.State == v1.NodeState_NODE_STATE_UP {
			s := rapid.SampledFrom(n.Assignments).Draw(t, "service").Service
			state := v1.ServiceState_SERVICE_STATE_FAILING
			if node.Report(n, s).GetState() == state {
				state = v1.ServiceState_SERVICE_STATE_SERVING
			}
			w.report(n, s, state)
		}
	case 9:
		n.Backoffs = []*v1.Backoff{{
			Service: rapid.SampledFrom(five).Draw(t, "service"), Failures: uint32(rapid.IntRange(1, 5).Draw(t, "failures")), LastFailureTime: timestamppb.New(w.now),
		}}
	}
	w.pass(time.Duration(rapid.SampledFrom([]int{0, 5, 10, 60, 299, 300, 4000}).Draw(t, "seconds")) * time.Second)
}

func (w *world) describe() string { return describe(w.top, w.nodes) }

func TestPlacingAgainAfterSlotsAndStandInsMovesNothing(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := anyWorld(t)
		for range rapid.IntRange(1, 6).Draw(t, "events") {
			w.anyEvent(t)
			t.Log(w.describe())
			target := w.step()
			// A node can only take another service after the one that failed has left
			// it.
			for range 4 {
				if w.freed {
					target = w.step()
				}
			}
			after := w.sets()
			again := w.step()
			if !reflect.DeepEqual(again.Wanted(w.top), target.Wanted(w.top)) {
				t.Fatalf("%s became %s%s", slots(target), slots(again), w.describe())
			}
			if w.sets() != after {
				t.Fatalf("stand-ins %s became %s; sets\n%sbecame\n%s", standInsOf(target), standInsOf(again), after, w.sets())
			}
			third := w.place()
			if !reflect.DeepEqual(third.StandInServices(), again.StandInServices()) || !reflect.DeepEqual(third.Wanted(w.top), again.Wanted(w.top)) {
				t.Fatalf("stand-ins %s became %s", standInsOf(again), standInsOf(third))
			}
		}
	})
}

func TestAFailureResizesNoPoolAndTakesNoMemberOfEqualPriority(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := anyWorld(t)
		target := w.step()
		priorities := map[string]int32{}
		for _, p := range w.top.Pools {
			priorities[p.Name] = p.Priority
		}
		sized := map[string]uint32{}
		for _, size := range target.Sizes {
			sized[size.Pool] = size.Wanted
		}
		at := map[string]string{}
		for _, s := range target.Slots {
			at[s.Node] = s.Pool
		}
		t.Log(w.describe())
		for _, n := range w.nodes {
			if rapid.IntRange(0, 3).Draw(t, "fate") == 0 {
				w.kill(n.Id)
			}
		}
		for _, after := range []time.Duration{0, 301 * time.Second, time.Hour} {
			w.pass(after)
			target := w.step()
			for i, size := range target.Sizes {
				if kind(w.top.Pools[i]) != byAll && size.Wanted != sized[size.Pool] {
					t.Fatalf("%s wanted %d, now %d", size.Pool, sized[size.Pool], size.Wanted)
				}
			}
			now := map[string]string{}
			for _, s := range target.Slots {
				now[s.Node] = s.Pool
			}
			for _, n := range w.nodes {
				was, is := at[n.Id], now[n.Id]
				if n.State == v1.NodeState_NODE_STATE_UP && was != "" && is != was && (is == "" || priorities[is] <= priorities[was]) {
					t.Fatalf("after %s %s left %s for %q: %s%s", after, n.Id, was, is, slots(target), w.describe())
				}
			}
		}
	})
}

func TestStandInsEndWhenTheSameNodesReturn(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := anyWorld(t)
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
		w.pass(59 * time.Second)
		w.step()
		w.pass(2 * time.Hour)
		w.step()
		if w.sets() != before {
			t.Fatalf("without %v in between it was\n%sand is\n%s", lost, before, w.sets())
		}
	})
}

// may reports whether a node may become a stand-in. It repeats the rules from the
// documentation.
func (w *world) may(n *v1.Node, service string, slots map[string]string) bool {
	if n.State != v1.NodeState_NODE_STATE_UP || n.Settings.Cordoned || n.Settings.Drain != nil || node.Claim(n, service) == nil || !w.matchesSomePool(n, service) {
		return false
	}
	if health.Lost(n, service, w.top.Policy, w.now) {
		return false
	}
	for _, s := range w.top.Services {
		if s.Name == service && n.Labels["egress"] != "yes" {
			return false
		}
	}
	for _, p := range w.top.Pools {
		if p.Name == slots[n.Id] && p.StandIn != nil && !*p.StandIn {
			return false
		}
	}
	return true
}

func TestFloorsAreCoveredWhereverANodeMayAndByNoOther(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := anyWorld(t)
		for range rapid.IntRange(1, 6).Draw(t, "events") {
			w.anyEvent(t)
			t.Log(w.describe())
			target := w.place()
			wanted, standIns := target.Wanted(w.top), target.StandInServices()
			slot := map[string]string{}
			for _, s := range target.Slots {
				slot[s.Node] = s.Pool
			}
			for _, l := range target.StandIns {
				n := w.node(l.Node)
				a := node.Assignment(n, l.Service)
				if reasons.Key(l.Reason) == "" || wanted[l.Node][l.Service] != "" {
					t.Fatalf("stand-in %v", l)
				}
				if a == nil && !w.may(n, l.Service, slot) {
					t.Fatalf("%s may not take %s (%s)", l.Node, l.Service, reasons.Key(l.Reason))
				}
			}
			for service, floor := range w.floors {
				expected, more := uint32(0), ""
				for _, n := range w.nodes {
					asked := wanted[n.Id][service] != "" || standIns[n.Id][service] != ""
					switch {
					case asked && !health.Lost(n, service, w.top.Policy, w.now):
						expected++
					case !asked && w.may(n, service, slot):
						more = n.Id
					}
				}
				short := slices.ContainsFunc(target.Shortages, func(s *v1.Shortage) bool { return s.Service == service })
				if expected < floor && more != "" || short != (expected < floor) {
					t.Fatalf("%s has %d of %d, and %q may take it; short: %v; %s; %s", service, expected, floor, more, short, slots(target), standInsOf(target))
				}
			}
			w.apply(target)
		}
	})
}

func TestThePlaceOfANodeInTheListDoesNotMatterForStandIns(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := anyWorld(t)
		for range rapid.IntRange(1, 4).Draw(t, "events") {
			w.anyEvent(t)
			w.step()
		}
		w.anyEvent(t)
		target := w.place()
		rand.New(rand.NewSource(rapid.Int64().Draw(t, "seed"))).Shuffle(len(w.nodes), func(i, j int) {
			w.nodes[i], w.nodes[j] = w.nodes[j], w.nodes[i]
		})
		if again := w.place(); !reflect.DeepEqual(again, target) {
			t.Fatalf("%s, %s became %s, %s", slots(target), standInsOf(target), slots(again), standInsOf(again))
		}
	})
}

// A node that flaps goes down again before it counts as stable. It must not get its
// services back.
func TestNothingIsGivenBackToANodeThatFlaps(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := anyWorld(t)
		if len(w.nodes) == 0 {
			return
		}
		id := rapid.SampledFrom(w.nodes).Draw(t, "node").Id
		t.Log(w.describe())
		w.kill(id)
		before := w.step().StandInServices()
		for range rapid.IntRange(1, 10).Draw(t, "times") {
			w.pass(time.Duration(rapid.IntRange(0, 299).Draw(t, "away")) * time.Second)
			if now := w.step().StandInServices(); !reflect.DeepEqual(now, before) {
				t.Fatalf("away, %v became %v", before, now)
			}
			w.revive(id)
			if now := w.step().StandInServices(); !reflect.DeepEqual(now, before) {
				t.Fatalf("back, %v became %v", before, now)
			}
			w.pass(time.Duration(rapid.IntRange(0, 59).Draw(t, "back")) * time.Second)
			if now := w.step().StandInServices(); !reflect.DeepEqual(now, before) {
				t.Fatalf("back for a while, %v became %v", before, now)
			}
			w.kill(id)
		}
	})
}
