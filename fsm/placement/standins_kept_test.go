package placement

import (
	"strings"
	"testing"
	"time"

	"roster/fsm/topology"
	v1 "roster/proto/roster/v1"
)

// example returns one of the example topologies, served on its ten nodes with its
// floors.
func example(t *testing.T, name string) *world {
	t.Helper()
	src, _ := topology.Example(name)
	parsed, err := topology.Parse(name+".yaml", src)
	if err != nil {
		t.Fatal(err)
	}
	nodes, err := topology.ParseNodes("nodes.yaml", topology.ExampleNodes())
	if err != nil {
		t.Fatal(err)
	}
	for _, n := range nodes {
		n.State, n.Settings = v1.NodeState_NODE_STATE_UP, &v1.NodeSettings{}
	}
	w := newWorld(t, topology.Effective(parsed), nodes)
	for _, s := range w.top.Services {
		w.floors[s.GetName()] = s.GetFloor()
	}
	return w
}

// The six examples can lose any one node without breaking a floor. So nothing moves, and
// the slot stays reserved for the node.
func TestTheLossOfAnyOneNodeOfTheExamplesMovesNothing(t *testing.T) {
	for _, name := range topology.Examples() {
		w := example(t, name)
		before := slots(w.place())
		for _, n := range w.nodes {
			w := example(t, name)
			w.kill(n.Id)
			for _, after := range []time.Duration{0, 4 * time.Minute, 2 * time.Minute, time.Hour} {
				w.pass(after)
				target := w.step()
				if slots(target) != before || len(target.StandIns) > 0 {
					t.Errorf("%s without %s: slots %s, stand-ins %s", name, n.Id, slots(target), standInsOf(target))
				}
			}
			w.revive(n.Id)
			if target := w.step(); slots(target) != before || len(target.StandIns) > 0 || len(target.Shortages) > 0 {
				t.Errorf("%s with %s again: slots %s, stand-ins %s, %v", name, n.Id, slots(target), standInsOf(target), target.Shortages)
			}
		}
	}
}

func TestLosingBothWebdavNodesOfTheExamples(t *testing.T) {
	for name, want := range map[string]struct{ nodes, standIns string }{
		"service-specific": {"node-5 node-6", "node-4: webdav for webdav"},
		"weighted":         {"node-5 node-6", "node-4: jmap for web; node-4: webdav for web"},
		"paired":           {"node-5 node-6", "node-4: webdav for files"},
		"geographic":       {"node-7 node-8", "node-9: webdav for c-files"},
		// Many other nodes also run the services of these two nodes.
		"unified": {"node-5 node-6", ""},
		"mixed":   {"node-6 node-7", ""},
	} {
		t.Run(name, func(t *testing.T) {
			w := example(t, name)
			before := w.sets()
			lost := strings.Fields(want.nodes)
			w.kill(lost...)
			slotted := slots(w.place())
			for _, after := range []time.Duration{0, time.Second, 4 * time.Minute, 2 * time.Minute, time.Hour} {
				w.pass(after)
				target := w.step()
				if got := standInsOf(target); got != want.standIns {
					t.Errorf("after %s the stand-ins are %s, want %s", after, got, want.standIns)
				}
				if slots(target) != slotted {
					t.Errorf("after %s the slots are %s", after, slots(target))
				}
			}
			w.revive(lost...)
			if got := standInsOf(w.step()); got != want.standIns {
				t.Errorf("given back at once: %s", got)
			}
			w.pass(59 * time.Second)
			if got := standInsOf(w.step()); got != want.standIns {
				t.Errorf("given back after 59s: %s", got)
			}
			w.pass(time.Second)
			if got := standInsOf(w.step()); got != "" {
				t.Errorf("not given back: %s", got)
			}
			if w.sets() != before {
				t.Errorf("after all of it:\n%sbefore:\n%s", w.sets(), before)
			}
		})
	}
}

func TestAFloorGetsAsManyStandInsAsItNeeds(t *testing.T) {
	w := newWorld(t, topologyOf(count("imap", 3, "imap"), count("jmap", 4, "jmap")), plainNodes(7))
	w.floors["imap"] = 3
	w.kill("node-2", "node-3")
	target := w.step()
	if got := standInsOf(target); got != "node-4: imap for imap; node-5: imap for imap" {
		t.Errorf("stand-ins are %s", got)
	}
	want := "STAND_IN_FOR_FLOOR by=same_zone floor=3 member_of=jmap service=imap (NODE_DOWN node=node-2)"
	if got := reasonOf(target, "node-4", "imap"); got != want {
		t.Errorf("reason is %q", got)
	}
	want = "STAND_IN_STAYS pool=imap (NODE_DOWN node=node-2)"
	if got := reasonOf(w.place(), "node-4", "imap"); got != want {
		t.Errorf("later it is %q", got)
	}
}

// One of two lost nodes comes back. The floor no longer needs the stand-in, but the pool
// is not complete.
func TestAStandInStaysUntilItsPoolIsComplete(t *testing.T) {
	w := newWorld(t, topologyOf(count("files", 2, "webdav"), count("mail", 2, "imap")), plainNodes(4))
	w.kill("node-1", "node-2")
	w.step()
	w.revive("node-1")
	w.pass(time.Hour)
	if got := standInsOf(w.step()); got != "node-3: webdav for files" {
		t.Errorf("stand-ins are %q", got)
	}
	w.revive("node-2")
	w.report(w.node("node-2"), "webdav", v1.ServiceState_SERVICE_STATE_STARTING)
	w.pass(time.Hour)
	if got := standInsOf(w.step()); got != "node-3: webdav for files" {
		t.Errorf("it is back, and serves nothing: stand-ins are %q", got)
	}
	w.report(w.node("node-2"), "webdav", v1.ServiceState_SERVICE_STATE_SERVING)
	w.pass(time.Minute)
	if got := standInsOf(w.step()); got != "" {
		t.Errorf("stand-ins are %s", got)
	}
}

// For ten minutes, node-1 is down for 15 s and then up for 5 s.
func TestANodeThatFlapsKeepsItsStandInAndGivesItBackOnce(t *testing.T) {
	w := newWorld(t, topologyOf(count("files", 1, "webdav"), count("mail", 2, "imap")), plainNodes(3))
	changes, before := 0, ""
	look := func() {
		if now := standInsOf(w.step()); now != before {
			changes++
			before = now
		}
	}
	for range 30 {
		w.kill("node-1")
		look()
		w.pass(15 * time.Second)
		look()
		w.revive("node-1")
		look()
		w.pass(5 * time.Second)
		look()
	}
	if changes != 1 {
		t.Errorf("the stand-ins changed %d times while it flapped", changes)
	}
	for range 59 {
		w.pass(time.Minute)
		look()
	}
	if changes != 1 {
		t.Errorf("given back too early: %s", before)
	}
	w.pass(time.Minute)
	look()
	if changes != 2 || before != "" {
		t.Errorf("%d changes, stand-ins are %s", changes, before)
	}
}

func TestAStandInThatFlapsIsNotReplacedAndCalledBack(t *testing.T) {
	w := newWorld(t, topologyOf(count("files", 1, "webdav"), count("mail", 2, "imap")), plainNodes(3))
	w.kill("node-1")
	w.step()
	w.kill("node-2")
	if got := standInsOf(w.step()); got != "node-2: webdav for files; node-3: webdav for files" {
		t.Fatalf("stand-ins are %s", got)
	}
	before := standInsOf(w.place())
	for range 5 {
		w.revive("node-2")
		if got := standInsOf(w.step()); got != before {
			t.Fatalf("it is back: %s, before %s", got, before)
		}
		w.kill("node-2")
		if got := standInsOf(w.step()); got != before {
			t.Fatalf("it is away: %s, before %s", got, before)
		}
	}
}

func TestAFloorThatIsMetOrNotInForceNeedsNoStandIn(t *testing.T) {
	w := newWorld(t, topologyOf(count("files", 1, "webdav"), count("mail", 2, "imap")), plainNodes(3))
	if got := standInsOf(w.place()); got != "" {
		t.Errorf("stand-ins are %s", got)
	}
	// No node was ready yet, so the floor is not in force.
	w.floors["webdav"] = 0
	w.kill("node-1")
	if got := standInsOf(w.place()); got != "" {
		t.Errorf("stand-ins are %s", got)
	}
}

func TestADrainedNodeIsReplacedFirst(t *testing.T) {
	w := newWorld(t, topologyOf(count("files", 1, "webdav"), count("mail", 2, "imap")), plainNodes(3))
	w.drain("node-1")
	target := w.place()
	if got, want := slots(target), "files: ; mail: node-2 node-3"; got != want {
		t.Errorf("slots are %s, want %s", got, want)
	}
	if got := standInsOf(target); got != "node-2: webdav for files" {
		t.Errorf("stand-ins are %s", got)
	}
	want := "STAND_IN_FOR_FLOOR by=same_zone floor=1 member_of=mail service=webdav (NODE_DRAINED node=node-1)"
	if got := reasonOf(target, "node-2", "webdav"); got != want {
		t.Errorf("reason is %q", got)
	}
	w.apply(target)
	w.node("node-1").Settings.Drain = nil
	target = w.step()
	if got, want := slots(target), "files: node-1; mail: node-2 node-3"; got != want {
		t.Errorf("slots are %s, want %s", got, want)
	}
	w.pass(time.Minute)
	if got := standInsOf(w.step()); got != "" {
		t.Errorf("stand-ins are %s", got)
	}
}

// The operator removed or renamed the pool, so its stand-in must end.
func TestAStandInOfARemovedPoolEnds(t *testing.T) {
	w := newWorld(t, topologyOf(count("files", 1, "webdav"), count("mail", 2, "imap")), plainNodes(3))
	w.kill("node-1")
	w.step()
	w.top.Pools = []*v1.Pool{count("mail", 2, "imap")}
	delete(w.floors, "webdav")
	if got := standInsOf(w.step()); got != "" {
		t.Errorf("stand-ins are %s", got)
	}
}
