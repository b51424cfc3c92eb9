package placement

import (
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"roster/internal/node"
	"roster/proto/reasons"
)

// If nodes have mailboxes on their own disks, only these nodes count for slots, sizes
// and stand-ins.
func TestMailboxesOnANodesOwnDiskBindSlotsAndSizes(t *testing.T) {
	for name, row := range map[string]struct {
		holds []string // nodes that served it from their own disks
		moved []string // nodes whose agents now report another store
		want  string
	}{
		"nobody has them: anywhere, once":     {want: "mail: node-1 node-2"},
		"two nodes have them":                 {holds: []string{"node-3", "node-4"}, want: "mail: node-3 node-4"},
		"one node for two slots":              {holds: []string{"node-3"}, want: "mail: node-3"},
		"they were moved to a store":          {holds: []string{"node-3"}, moved: []string{"node-1", "node-2", "node-3", "node-4"}, want: "mail: node-1 node-2"},
		"they were moved, but not everywhere": {holds: []string{"node-3", "node-4"}, moved: []string{"node-4"}, want: "mail: node-3"},
	} {
		t.Run(name, func(t *testing.T) {
			top, nodes := topologyOf(count("mail", 2, "imap")), plainNodes(4)
			for _, n := range nodes {
				n.Claims.Services[0].Storage = node.Local
				if slices.Contains(row.holds, n.Id) {
					n.LocalData = []string{"imap"}
				}
				if slices.Contains(row.moved, n.Id) {
					n.Claims.Services[0].Storage = "files"
				}
			}
			target := place(t, top, nodes)
			if got := slots(target); got != row.want {
				t.Errorf("%s, want %s", got, row.want)
			}
			if name != "one node for two slots" {
				return
			}
			if s := target.Shortages; len(s) != 1 || reasons.Key(s[0].Reason) !=
				"POOL_SHORT eligible=1 got=1 pool=mail registered=4 size=2 (NODE_WITHOUT_DATA count=3 pool=mail; DATA_ON_NODES nodes=node-3 services=imap)" {
				t.Errorf("%v", s)
			}
		})
	}
}

// A lost node is the only one with its mailboxes. The slot stays open, no node stands
// in, and the shortage says so.
func TestNobodyStandsInForDataThatIsElsewhere(t *testing.T) {
	top := topologyOf(where(count("mail", 2, "imap"), "id", "node-1", "node-2"))
	nodes := plainNodes(4)
	for _, n := range nodes {
		n.Claims.Services[0].Storage = node.Local
	}
	w := newWorld(t, top, nodes)
	w.floors["imap"] = 2
	w.step()
	w.top.Pools[0].Where = nil
	w.pass(time.Hour)
	w.step()
	w.kill("node-1")
	for _, after := range []time.Duration{time.Second, time.Hour} {
		w.pass(after)
		target := w.step()
		if got := slots(target); got != "mail: node-1 node-2" || standInsOf(target) != "" {
			t.Errorf("after %s: %s; stand-ins %s", after, got, standInsOf(target))
		}
		if s := target.Shortages; len(s) == 0 || !strings.Contains(reasons.Key(s[len(s)-1].Reason), "NODE_WITHOUT_DATA count=2 service=imap; DATA_ON_NODES nodes=node-1,node-2 services=imap") {
			t.Errorf("after %s: %v", after, s)
		}
	}
}

// A shared pool loses a member. Another node serves at once as a stand-in, and later
// gets the slot.
func TestAMemberOfASharedPoolIsReplacedLikeAnyOther(t *testing.T) {
	relay := count("relay", 1, "smtp-outbound")
	relay.Shared = true
	w := newWorld(t, topologyOf(count("mail", 2, "imap"), relay), plainNodes(3))
	if got := slots(w.step()); got != "mail: node-1 node-2; relay: node-1" {
		t.Fatalf("slots are %s", got)
	}
	w.floors = nil
	w.kill("node-1")
	if got := standInsOf(w.step()); !strings.Contains(got, "node-3: smtp-outbound for relay") {
		t.Errorf("stand-ins are %s", got)
	}
	w.pass(time.Hour)
	if got := slots(w.step()); got != "mail: node-2 node-3; relay: node-3" {
		t.Errorf("slots are %s", got)
	}
}

// A service may only start on nodes with the store that most nodes of its pool use now.
// All nodes that serve it for one pool must use the same store.
func TestOnlyNodesWithTheSameStoreTakeOver(t *testing.T) {
	started := 0
	rapid.Check(t, func(t *rapid.T) {
		w := anyWorld(t)
		for _, n := range w.nodes {
			store := rapid.SampledFrom([]string{"", "a", "a", "b", "b", node.Local}).Draw(t, "store")
			for _, c := range n.Claims.Services {
				c.Storage = store
			}
		}
		for range rapid.IntRange(1, 6).Draw(t, "events") {
			w.anyEvent(t)
			served := map[[2]string]map[string]int{} // by pool and service, then store
			for _, n := range w.nodes {
				for _, a := range n.Assignments {
					key, store := [2]string{a.Pool, a.Service}, node.Store(n, a.Service)
					if served[key] == nil {
						served[key] = map[string]int{}
					}
					if !a.StandIn && store != "" {
						served[key][store]++
					}
				}
			}
			target := w.place()
			now, stays := map[[2]string]string{}, map[[2]string]bool{}
			for _, x := range target.StandIns {
				stays[[2]string{x.Node, x.Service}] = x.Reason.Code == reasons.StandInHasMailboxes
			}
			for _, set := range []map[string]map[string]string{target.Wanted(w.top), target.StandInServices()} {
				for id, services := range set {
					n := w.node(id)
					for service, pool := range services {
						key, store := [2]string{pool, service}, node.Store(n, service)
						if store == "" || stays[[2]string{id, service}] {
							continue
						}
						if now[key] != "" && now[key] != store {
							t.Fatalf("pool %s serves %s from %s and %s; %s; %s%s", pool, service, now[key], store, slots(target), standInsOf(target), w.describe())
						}
						now[key] = store
						if node.Assignment(n, service) != nil {
							continue
						}
						started++
						for other, nodes := range served[key] {
							if nodes > served[key][store] {
								t.Fatalf("%s starts on %s from %s, and %d nodes of pool %s serve it from %s%s", service, id, store, nodes, pool, other, w.describe())
							}
						}
					}
				}
			}
			w.apply(target)
		}
	})
	if started == 0 {
		t.Error("nothing ever started")
	}
}

// Two pools use two stores. The stand-in for a lost node must reach the same store. A
// floor that only nodes with the other store could meet stays unmet.
func TestAStandInReachesTheStoreOfTheLostNode(t *testing.T) {
	nodes := plainNodes(6)
	for i, n := range nodes {
		n.Claims.Services[0].Storage = []string{"a", "a", "b", "b", "b", "b"}[i]
		n.Labels = map[string]string{"disk": n.Claims.Services[0].Storage}
	}
	w := newWorld(t, topologyOf(where(count("one", 2, "imap"), "disk", "a"), where(count("two", 2, "imap"), "disk", "b")), nodes)
	w.floors["imap"] = 4
	w.kill("node-3")
	if got := standInsOf(w.step()); got != "node-5: imap for two" {
		t.Errorf("stand-ins are %s", got)
	}
	w.kill("node-1")
	target := w.step()
	if got := standInsOf(target); got != "node-5: imap for two" {
		t.Errorf("stand-ins are %s", got)
	}
	if len(target.Shortages) != 1 || target.Shortages[0].Service != "imap" || target.Shortages[0].Got != 3 {
		t.Errorf("shortages are %v", target.Shortages)
	}
}

// The pool may take a node of each store. Its only member leaves, and a node outside of it stands in.
func TestAPoolKeepsItsStoreWhileOnlyStandInsServeIt(t *testing.T) {
	for name, leave := range map[string]func(*world){
		"drained": func(w *world) { w.drain("node-1") },
		"lost":    func(w *world) { w.kill("node-1") },
	} {
		nodes := plainNodes(3)
		for i, n := range nodes {
			n.Claims.Services[0].Storage = []string{"b", "b", "a"}[i]
		}
		w := newWorld(t, topologyOf(where(count("mail", 1, "imap"), "id", "node-1")), nodes)
		w.floors["imap"] = 1
		w.step()
		w.top.Pools[0] = where(count("mail", 1, "imap"), "id", "node-1", "node-3")
		leave(w)
		for range 4 {
			w.step()
			w.pass(time.Hour)
		}
		if got := standInsOf(w.step()); got != "node-2: imap for mail" || len(w.node("node-3").GetAssignments()) > 0 {
			t.Errorf("%s: the stand-ins are %q, and the sets %s", name, got, w.sets())
		}
	}
}
