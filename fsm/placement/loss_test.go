package placement

import (
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

func TestANodeWithoutASlotStandsInAtOnceAndGetsTheSlot(t *testing.T) {
	nodes := plainNodes(6)
	w := newWorld(t, topologyOf(count("web", 2, "jmap", "webdav"), count("mail", 2, "imap")), nodes)
	w.kill("node-1")
	target := w.step()
	if got := standInsOf(target); got != "node-5: jmap for web; node-5: webdav for web" {
		t.Fatalf("stand-ins are %s", got)
	}
	if got := reasonOf(target, "node-5", "jmap"); got != "STAND_IN_FOR_MEMBER by=same_zone (NODE_DOWN node=node-1)" {
		t.Errorf("reason is %q", got)
	}
	w.pass(299 * time.Second)
	if got := slots(w.step()); got != "web: node-1 node-2; mail: node-3 node-4" {
		t.Errorf("given away early: %s", got)
	}
	w.pass(time.Second)
	target = w.place()
	if got := slots(target) + "; " + standInsOf(target); got != "web: node-2 node-5; mail: node-3 node-4; " {
		t.Errorf("it is %s", got)
	}
	if got := reasons.Key(target.Slots[1].Reason); got != "SLOT_FROM_STAND_IN (NODE_DOWN duration=5m node=node-1)" {
		t.Errorf("reason is %q", got)
	}
	w.apply(target)
	if got := w.sets(); !strings.HasPrefix(got, "node-1: (jmap@web) (webdav@web)\n") {
		t.Errorf("node-1 still has its slot:\n%s", got)
	}
	if target = w.step(); len(target.Shortages) > 0 || slots(target) != "web: node-2 node-5; mail: node-3 node-4" {
		t.Errorf("it is %s, %v", slots(target), target.Shortages)
	}
	// The node comes back, but its slot now belongs to another node.
	w.revive("node-1")
	target = w.step()
	if got := slots(target) + "; " + standInsOf(target); got != "web: node-2 node-5; mail: node-3 node-4; node-1: jmap for web; node-1: webdav for web" {
		t.Errorf("it is %s", got)
	}
	w.pass(time.Minute)
	if got := standInsOf(w.step()); got != "" {
		t.Errorf("stand-ins are %s", got)
	}
	if got := w.sets(); !strings.HasPrefix(got, "node-1:\n") {
		t.Errorf("it serves on:\n%s", got)
	}
}

func TestANodeThatIsBackInTimeFindsItsSlot(t *testing.T) {
	w := newWorld(t, topologyOf(count("web", 2, "jmap", "webdav"), count("mail", 2, "imap")), plainNodes(5))
	before := w.sets()
	w.kill("node-1")
	w.step()
	w.pass(4 * time.Minute)
	w.revive("node-1")
	if got := standInsOf(w.step()); got != "node-5: jmap for web; node-5: webdav for web" {
		t.Errorf("stand-ins are %s", got)
	}
	w.pass(time.Minute)
	w.step()
	if w.sets() != before {
		t.Errorf("it is\n%swas\n%s", w.sets(), before)
	}
}

func TestAStandInIsChosenAsAMemberWouldBe(t *testing.T) {
	fresh := func() []*v1.Node {
		nodes := plainNodes(5)
		for i, zone := range []string{"a1", "b1", "b1", "a1", "c1"} {
			nodes[i].Zone, nodes[i].Region = zone, zone[:1]
		}
		return nodes
	}
	// Only nodes that the pool lists may replace a member, and those that keep it spread
	// come first.
	w := newWorld(t, topologyOf(spread(where(count("imap", 3, "imap"), "id", "node-1", "node-2", "node-3", "node-5"), "zone")), fresh())
	if got := slots(w.place()); got != "imap: node-1 node-2 node-5" {
		t.Fatalf("slots are %s", got)
	}
	w.kill("node-1")
	if got := standInsOf(w.place()); got != "node-3: imap for imap" {
		t.Errorf("stand-ins are %s", got)
	}
	w = newWorld(t, topologyOf(spread(count("imap", 2, "imap"), "zone")), fresh())
	w.kill("node-1")
	// node-3 is in the same zone as the remaining member.
	if got := standInsOf(w.place()); got != "node-4: imap for imap" {
		t.Errorf("stand-ins are %s", got)
	}
	w.node("node-4").Settings.Cordoned = true
	if got := standInsOf(w.place()); got != "node-5: imap for imap" {
		t.Errorf("stand-ins are %s", got)
	}
}

func TestASlotThatIsGoneGoesToAPoolOfLowerPriorityLast(t *testing.T) {
	top := topologyOf(priority(count("mail", 2, "imap"), 5), count("web", 2, "jmap"), priority(count("files", 2, "webdav"), -5))
	w := newWorld(t, top, plainNodes(6))
	w.kill("node-1")
	if got := slots(w.step()); got != "mail: node-1 node-2; web: node-3 node-4; files: node-5 node-6" {
		t.Errorf("a node that serves is touched early: %s", got)
	}
	w.pass(5 * time.Minute)
	target := w.step()
	if got := slots(target); got != "mail: node-2 node-5; web: node-3 node-4; files: node-6" {
		t.Fatalf("slots are %s", got)
	}
	if got := reasons.Key(target.Slots[1].Reason); got != "SLOT_RANK (NODE_DOWN duration=5m node=node-1; POOL_HAS_LOWER_PRIORITY pool=files)" {
		t.Errorf("reason is %q", got)
	}
	if len(target.Shortages) != 1 || target.Shortages[0].Pool != "files" {
		t.Errorf("shortages are %v", target.Shortages)
	}
	for range 3 {
		w.pass(time.Hour)
		if got := slots(w.step()); got != "mail: node-2 node-5; web: node-3 node-4; files: node-6" {
			t.Errorf("later they are %s", got)
		}
	}
	// The node takes the open slot when it comes back. No other node moves.
	w.revive("node-1")
	if got := slots(w.step()); got != "mail: node-2 node-5; web: node-3 node-4; files: node-1 node-6" {
		t.Errorf("after its return they are %s", got)
	}
}

func TestAHigherPoolTakesNoMemberForItsSpread(t *testing.T) {
	nodes := plainNodes(6)
	for i, zone := range []string{"a1", "b1", "c1", "c1", "c1", "b1"} {
		nodes[i].Zone = zone
	}
	w := newWorld(t, topologyOf(priority(spread(count("mail", 2, "imap"), "zone"), 5), count("web", 3, "jmap")), nodes)
	if got := slots(w.place()); got != "mail: node-1 node-2; web: node-3 node-4 node-5" {
		t.Fatalf("slots are %s", got)
	}
	w.kill("node-1", "node-5")
	w.pass(5 * time.Minute)
	// node-6 is in the same zone as node-2. node-3 would improve the spread, but has a
	// slot in pool web.
	if got := slots(w.step()); got != "mail: node-2 node-6; web: node-3 node-4 node-5" {
		t.Errorf("slots are %s", got)
	}
}

// Only the pool that had the lost node gets smaller, wherever it is in the file.
func TestPoolsOfEqualPriorityTakeNothingFromOneAnother(t *testing.T) {
	for _, lost := range []string{"node-1", "node-3", "node-5"} {
		w := newWorld(t, topologyOf(count("mail", 2, "imap"), weight("web", 1, "jmap"), weight("files", 1, "webdav")), plainNodes(6))
		before := slots(w.place())
		w.kill(lost)
		w.step()
		w.pass(time.Hour)
		target := w.step()
		if got := slots(target); got != before {
			t.Errorf("without %s the slots are %s, were %s", lost, got, before)
		}
		if len(target.Shortages) > 0 && !strings.HasSuffix(reasons.Key(target.Shortages[0].Reason), "SLOTS_STAY_OPEN nodes="+lost+")") {
			t.Errorf("shortages are %v", target.Shortages)
		}
	}
}

func TestANodeThatIsRemovedCostsNoOtherPoolAMember(t *testing.T) {
	for i := range 6 {
		w := newWorld(t, topologyOf(count("mail", 2, "imap"), count("web", 2, "jmap"), count("files", 2, "webdav")), plainNodes(6))
		want := strings.ReplaceAll(slots(w.place()), w.nodes[i].Id, "")
		w.nodes = slices.Delete(w.nodes, i, i+1)
		if got := slots(w.step()); strings.Join(strings.Fields(got), " ") != strings.ReplaceAll(strings.Join(strings.Fields(want), " "), " ;", ";") {
			t.Errorf("slots are %s, want %s", got, want)
		}
	}
}

func TestAPoolThatTakesTheRestIsNotTakenFrom(t *testing.T) {
	top := topologyOf(count("imap", 2, "imap"), all("rest", five...))
	w := newWorld(t, top, plainNodes(6))
	w.kill("node-1")
	w.pass(time.Hour)
	if got := slots(w.step()); got != "imap: node-1 node-2; rest: node-3 node-4 node-5 node-6" {
		t.Errorf("slots are %s", got)
	}
	// The operator can still enlarge the other pool.
	w.top.Pools[0].Size = &v1.Pool_Count{Count: 3}
	if got := slots(w.step()); got != "imap: node-1 node-2 node-3; rest: node-4 node-5 node-6" {
		t.Errorf("enlarged, the slots are %s", got)
	}
	// If the `all` pool has a lower priority, the other pool may take its members.
	w.top.Pools[1].Priority = -1
	if got := slots(w.step()); got != "imap: node-2 node-3 node-4; rest: node-5 node-6" {
		t.Errorf("below, the slots are %s", got)
	}
}

func TestAMemberThatFailsForLongLosesItsSlotAndAnotherServes(t *testing.T) {
	w := newWorld(t, topologyOf(count("web", 2, "jmap", "webdav"), count("mail", 1, "imap")), plainNodes(4))
	w.report(w.node("node-1"), "jmap", v1.ServiceState_SERVICE_STATE_FAILING)
	w.pass(9 * time.Second)
	if got := standInsOf(w.step()); got != "" {
		t.Errorf("stand-ins are %s", got)
	}
	w.pass(time.Second)
	target := w.step()
	if got := slots(target) + "; " + standInsOf(target); got != "web: node-1 node-2; mail: node-3; node-4: jmap for web" {
		t.Fatalf("it is %s", got)
	}
	if got := reasonOf(target, "node-4", "jmap"); got != "STAND_IN_FOR_MEMBER by=same_zone (SERVICE_NOT_READY node=node-1 service=jmap)" {
		t.Errorf("reason is %q", got)
	}
	w.pass(5 * time.Minute)
	target = w.step()
	if got := slots(target); got != "web: node-2 node-4; mail: node-3" {
		t.Fatalf("slots are %s", got)
	}
	w.pass(time.Minute) // webdav stays on node-1 until it was ready on node-4 for return_after
	w.step()
	if got := w.sets(); !strings.HasPrefix(got, "node-1:\n") {
		t.Errorf("what it served beside is still there:\n%s", got)
	}
	w.node("node-1").Backoffs = []*v1.Backoff{{Service: "jmap", Failures: 1, LastFailureTime: timestamppb.New(w.now)}}
	for range 100 {
		w.pass(time.Minute)
		target = w.step()
		if got := slots(target) + "; " + standInsOf(target); got != "web: node-2 node-4; mail: node-3; " {
			t.Fatalf("it is %s", got)
		}
	}
}

func TestAMemberThatFailsAndNobodyCanReplaceKeepsItsSlot(t *testing.T) {
	w := newWorld(t, topologyOf(count("web", 2, "jmap", "webdav"), count("mail", 1, "imap")), plainNodes(3))
	before := slots(w.place())
	w.report(w.node("node-1"), "jmap", v1.ServiceState_SERVICE_STATE_FAILING)
	w.pass(time.Hour)
	target := w.step()
	if slots(target) != before || len(target.Shortages) != 1 {
		t.Errorf("slots are %s, shortages %v", slots(target), target.Shortages)
	}
	want := "SLOT_KEPT_FOR_NODE (SERVICE_NOT_READY duration=5m node=node-1 service=jmap)"
	if got := reasons.Key(target.Slots[0].Reason); got != want {
		t.Errorf("reason is %q", got)
	}
}

func TestAServiceThatFailsAndRecoversGivesBackAfterAWhile(t *testing.T) {
	w := newWorld(t, topologyOf(count("files", 1, "webdav"), count("mail", 2, "imap")), plainNodes(3))
	w.report(w.node("node-1"), "webdav", v1.ServiceState_SERVICE_STATE_FAILING)
	w.pass(10 * time.Second)
	w.step()
	w.report(w.node("node-1"), "webdav", v1.ServiceState_SERVICE_STATE_SERVING)
	w.pass(59 * time.Second)
	target := w.step()
	if got := standInsOf(target); got != "node-2: webdav for files" {
		t.Errorf("stand-ins are %q", got)
	}
	want := "STAND_IN_STAYS pool=files (SERVICE_READY_RECENTLY node=node-1 service=webdav until=2030-01-01T01:01:10Z)"
	if got := reasonOf(target, "node-2", "webdav"); got != want {
		t.Errorf("reason is %q", got)
	}
	w.pass(time.Second)
	if got := standInsOf(w.step()); got != "" {
		t.Errorf("stand-ins are %s", got)
	}
}

func TestADrainedNodeHasNoSlotAndNoPartInSizes(t *testing.T) {
	w := newWorld(t, topologyOf(weight("imap", 4, "imap"), weight("web", 2, "jmap"), weight("smtp", 4, "smtp-inbound")), plainNodes(10))
	w.drain("node-1")
	target := w.step()
	if got := sizes(target); got != "imap 4/4, web 2/2, smtp 3/3" {
		t.Errorf("sizes are %s", got)
	}
	if got := members(target, "imap"); strings.Contains(strings.Join(got, " "), "node-1 ") {
		t.Errorf("members are %v", got)
	}
	// An unused node gets the slot first. Its reason names the node that it replaces.
	w = newWorld(t, topologyOf(count("imap", 2, "imap"), count("jmap", 1, "jmap")), plainNodes(4))
	w.drain("node-1")
	target = w.step()
	if got := slots(target); got != "imap: node-2 node-4; jmap: node-3" {
		t.Errorf("slots are %s", got)
	}
	if got := reasons.Key(target.Slots[1].Reason); got != "SLOT_RANK (NODE_DRAINED node=node-1)" {
		t.Errorf("reason is %q", got)
	}
	if got := w.sets(); !strings.HasPrefix(got, "node-1:\n") {
		t.Errorf("it serves on:\n%s", got)
	}
}

func TestAnObservingNodeKeepsWhatItServesAndGetsNothing(t *testing.T) {
	// The agents of node-1 and node-2 only observe, and reported these services.
	nodes := plainNodes(5)
	for i, service := range []string{"imap", "jmap"} {
		nodes[i].Mode = v1.AgentMode_AGENT_MODE_OBSERVE
		nodes[i].Assignments = []*v1.Assignment{{Service: service, Node: nodes[i].Id, Pool: service, Wanted: v1.Wanted_WANTED_SERVING, Reason: reasons.Quote("it served already")}}
	}
	nodes[2].Capacity, nodes[3].Capacity, nodes[4].Capacity = 300, 300, 300
	target := place(t, topologyOf(count("imap", 1, "imap"), count("jmap", 2, "jmap")), nodes)
	if got := slots(target); got != "imap: node-1; jmap: node-2 node-3" {
		t.Errorf("slots are %s", got)
	}
	// An observing node may be a member of a pool with another name, but not of one with
	// more services.
	target = place(t, topologyOf(count("mail", 1, "imap"), count("both", 1, "imap", "jmap")), nodes)
	if got := slots(target); got != "mail: node-1; both: node-3" {
		t.Errorf("slots are %s", got)
	}
	// Observing nodes keep their slots, even if other nodes would improve the spread.
	for i, n := range nodes {
		n.Zone = []string{"a1", "a1", "a1", "b1", "b1"}[i]
		n.Assignments = []*v1.Assignment{{Service: "imap", Node: n.Id, Pool: "imap", Wanted: v1.Wanted_WANTED_SERVING}}
	}
	if got := slots(place(t, topologyOf(spread(count("imap", 2, "imap"), "zone")), nodes)); got != "imap: node-1 node-2" {
		t.Errorf("slots are %s", got)
	}
	// Observing nodes without a slot do not count for the size of a pool.
	nodes[0].Assignments, nodes[1].Assignments = nil, nil
	if got := sizes(place(t, topologyOf(weight("imap", 1, "imap"), weight("jmap", 1, "jmap")), nodes)); got != "imap 2/2, jmap 1/1" {
		t.Errorf("sizes are %s", got)
	}
}

func TestNothingNewIsPlacedWhereItFailedLately(t *testing.T) {
	nodes := plainNodes(3)
	now := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	nodes[0].Backoffs = []*v1.Backoff{{Service: "imap", Failures: 1, LastFailureTime: timestamppb.New(now)}}
	top := topologyOf(count("imap", 2, "imap"))
	at := func(now time.Time) string {
		target, err := Place(View{Topology: top, Nodes: nodes, Now: now})
		if err != nil {
			t.Fatal(err)
		}
		return slots(target)
	}
	if got := at(now.Add(299 * time.Second)); got != "imap: node-2 node-3" {
		t.Errorf("slots are %s", got)
	}
	if got := at(now.Add(300 * time.Second)); got != "imap: node-1 node-2" {
		t.Errorf("slots are %s", got)
	}
	// A backoff does not move a service that serves.
	nodes[0].Assignments = []*v1.Assignment{{Service: "imap", Node: "node-1", Pool: "imap", Wanted: v1.Wanted_WANTED_SERVING}}
	nodes[0].Reports = []*v1.ServiceReport{{Service: "imap", State: v1.ServiceState_SERVICE_STATE_SERVING}}
	if got := at(now); got != "imap: node-1 node-2" {
		t.Errorf("slots are %s", got)
	}
}

func TestAStandInHasNoSlot(t *testing.T) {
	nodes := plainNodes(3)
	for _, i := range []int{0, 1} {
		nodes[i].Assignments = []*v1.Assignment{{Service: "imap", Node: nodes[i].Id, Pool: "imap", Wanted: v1.Wanted_WANTED_SERVING, StandIn: i == 0}}
	}
	if got := slots(place(t, topologyOf(count("imap", 1, "imap"), count("jmap", 2, "jmap")), nodes)); got != "imap: node-2; jmap: node-1 node-3" {
		t.Errorf("slots are %s", got)
	}
	// The stand-in is still the first to get an open slot.
	nodes[1].Assignments, nodes[2].Assignments = nil, nodes[0].Assignments
	nodes[0].Assignments = nil
	if got := slots(place(t, topologyOf(count("imap", 1, "imap")), nodes)); got != "imap: node-3" {
		t.Errorf("slots are %s", got)
	}
}

// The service fails on node-1. No other pool with the service may give the node a slot
// or use it as a stand-in.
func TestAServiceThatFailsIsWantedByNoOtherPool(t *testing.T) {
	w := newWorld(t, topologyOf(where(count("east", 1, "imap"), "id", "node-1", "node-2"), count("west", 2, "imap"), count("web", 1, "jmap")), plainNodes(4))
	if got := slots(w.place()); got != "east: node-1; west: node-2 node-3; web: node-4" {
		t.Fatalf("slots are %s", got)
	}
	w.kill("node-3")
	w.report(w.node("node-1"), "imap", v1.ServiceState_SERVICE_STATE_FAILING)
	w.pass(5 * time.Minute)
	before := ""
	for range 3 {
		target := w.step()
		now := slots(target) + "; " + standInsOf(target)
		if before != "" && now != before || slices.Contains(members(target, "west"), "node-1") {
			t.Errorf("%s became %s", before, now)
		}
		before = now
	}
}
