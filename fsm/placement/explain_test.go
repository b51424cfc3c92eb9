package placement

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/types/known/timestamppb"
	"pgregory.net/rapid"

	"roster/fsm/eligible"
	"roster/fsm/solver"
	"roster/fsm/topology"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

func explain(t *testing.T, v View, service, node string) *v1.ExplainResponse {
	t.Helper()
	r, err := Explain(v, service, node)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func reasonAgainst(r *v1.ExplainResponse, pool string) string {
	for _, a := range r.GetAlternatives() {
		if a.GetPool() == pool {
			return reasons.Key(a.GetReason())
		}
	}
	return ""
}

// Each row has one reason why node-3 is not a member of pool mail.
func TestExplainNamesTheRuleThatKeepsANodeOut(t *testing.T) {
	mail := count("mail", 1, "imap")
	for name, row := range map[string]struct {
		pools  []*v1.Pool
		change func(top *v1.Topology, nodes []*v1.Node)
		want   string
	}{
		"where":       {pools: []*v1.Pool{where(count("mail", 1, "imap"), "zone", "b1", "b2")}, want: "NODE_OUTSIDE_WHERE has=a2 label=zone node=node-3 pool=mail values=b1,b2"},
		"a new label": {pools: []*v1.Pool{where(count("mail", 1, "imap"), "egress", "yes")}, want: "NODE_OUTSIDE_WHERE label=egress node=node-3 pool=mail values=yes"},
		"nodes": {
			pools: []*v1.Pool{{Name: "mail", Services: []string{"imap"}, Size: &v1.Pool_Count{Count: 1}, Nodes: []string{"node-1"}}},
			want:  "NODE_NOT_LISTED node=node-3 pool=mail",
		},
		"exclude": {
			pools: []*v1.Pool{{Name: "mail", Services: []string{"imap"}, Size: &v1.Pool_Count{Count: 1}, Exclude: []string{"node-3"}}},
			want:  "NODE_EXCLUDED node=node-3 pool=mail",
		},
		"claims": {pools: []*v1.Pool{mail}, change: func(_ *v1.Topology, nodes []*v1.Node) {
			nodes[2].Claims.Services = nodes[2].Claims.Services[1:]
		}, want: "NODE_CANNOT_RUN node=node-3 pool=mail service=imap"},
		"requires": {pools: []*v1.Pool{mail}, change: func(top *v1.Topology, nodes []*v1.Node) {
			top.Services = []*v1.Service{{Name: "imap", Requires: in("disk", "ssd")}}
			nodes[0].Labels, nodes[2].Labels = map[string]string{"disk": "ssd"}, map[string]string{"disk": "hdd"}
		}, want: "NODE_LACKS_REQUIRED has=hdd label=disk node=node-3 pool=mail service=imap values=ssd"},
		"data": {pools: []*v1.Pool{mail}, change: func(_ *v1.Topology, nodes []*v1.Node) { nodes[4].LocalData = []string{"imap"} },
			want: "NODE_WITHOUT_DATA keepers=node-5 node=node-3 pool=mail service=imap"},
		"storage": {pools: []*v1.Pool{mail}, change: func(_ *v1.Topology, nodes []*v1.Node) {
			for at, n := range nodes {
				n.Claims.Services[0].Storage = "a"
				if at == 2 {
					n.Claims.Services[0].Storage = "b"
				}
			}
		}, want: "NODE_HAS_OTHER_STORE node=node-3 pool=mail service=imap store=b stores=a"},
		"cordoned": {pools: []*v1.Pool{mail}, change: func(_ *v1.Topology, nodes []*v1.Node) { nodes[2].Settings.Cordoned = true }, want: "NODE_CORDONED node=node-3"},
		"drained":  {pools: []*v1.Pool{mail}, change: func(_ *v1.Topology, nodes []*v1.Node) { nodes[2].Settings.Drain = &v1.NodeDrain{} }, want: "NODE_DRAINED node=node-3"},
		"down": {pools: []*v1.Pool{mail}, change: func(_ *v1.Topology, nodes []*v1.Node) {
			nodes[2].State = v1.NodeState_NODE_STATE_DOWN
		}, want: "NODE_DOWN node=node-3"},
		"needed elsewhere": {
			pools: []*v1.Pool{mail, where(count("files", 1, "webdav"), "zone", "a2")},
			want:  "NODE_NEEDED_ELSEWHERE node=node-3 pools=files",
		},
		"first by id": {pools: []*v1.Pool{mail}, want: "OTHER_NODE_FIRST by=id node=node-1"},
		"capacity": {pools: []*v1.Pool{mail}, change: func(_ *v1.Topology, nodes []*v1.Node) { nodes[6].Capacity = 300 },
			want: "OTHER_NODE_FIRST by=capacity node=node-7"},
		"a start": {pools: []*v1.Pool{mail}, change: func(_ *v1.Topology, nodes []*v1.Node) {
			nodes[6].Assignments = []*v1.Assignment{{Service: "imap", Node: "node-7", Pool: "old", Wanted: v1.Wanted_WANTED_SERVING}}
		}, want: "MORE_STARTS more=1"},
		"a shared pool": {
			pools: []*v1.Pool{{Name: "mail", Services: []string{"imap"}, Size: &v1.Pool_Count{Count: 2}, Shared: true}, count("files", 10, "webdav")},
			want:  "OTHER_NODE_FIRST by=id node=node-2",
		},
		"another pool's spread": {
			pools: []*v1.Pool{mail, spread(where(count("files", 2, "webdav"), "id", "node-3", "node-4", "node-5"), "region")},
			want:  "SPREAD_WORSE members=2 place=region=b pool=files size=2",
		},
		"a floor over a part": {
			pools: []*v1.Pool{mail},
			change: func(top *v1.Topology, _ []*v1.Node) {
				top.Services = append(top.Services, &v1.Service{Name: "imap", Floors: []*v1.Floor{{Min: 1, Where: in("zone", "b1")}}})
			},
			want: "FLOOR_NEEDS_OTHERS floor=1 part=zone=b1 service=imap",
		},
		"a slot that is held": {
			pools: []*v1.Pool{spread(where(count("mail", 2, "imap"), "id", "node-1", "node-3", "node-4"), "region")},
			change: func(_ *v1.Topology, nodes []*v1.Node) {
				for _, n := range nodes[:4] {
					n.Assignments = []*v1.Assignment{{Service: "imap", Node: n.Id, Pool: "mail", Wanted: v1.Wanted_WANTED_SERVING}}
				}
				nodes[2].Assignments[0].Pool = "old"
			},
			want: "MORE_SLOTS_MOVE more=1",
		},
	} {
		t.Run(name, func(t *testing.T) {
			top, nodes := topologyOf(row.pools...), tenNodes()
			if row.change != nil {
				row.change(top, nodes)
			}
			r := explain(t, View{Topology: top, Nodes: nodes}, "imap", "node-3")
			if got := reasonAgainst(r, "mail"); got != row.want || r.Wanted {
				t.Errorf("the reason is %q, want %q (%v)", got, row.want, r)
			}
		})
	}
}

func TestExplainSaysWhyAServiceIsThere(t *testing.T) {
	w := newWorld(t, topologyOf(where(count("mail", 1, "imap"), "id", "node-1"), where(count("files", 1, "webdav"), "id", "node-2")), plainNodes(3))
	v := func() View { return View{Topology: w.top, Nodes: w.nodes, Now: w.now, Floors: w.floors} }
	r := explain(t, v(), "imap", "node-1")
	if !r.Wanted || r.Pool != "mail" || r.StandIn || reasons.Key(r.Reason) != "NODE_IS_MEMBER node=node-1 pool=mail (SLOT_KEPT)" || len(r.Alternatives) != 0 {
		t.Errorf("%v", r)
	}
	if reasons.Key(r.Present) != "SERVICE_ON_NODE node=node-1 pool=mail service=imap since=2030-01-01T00:00:00Z state=serving wanted=serving" {
		t.Errorf("present: %q", reasons.Key(r.Present))
	}
	w.node("node-3").Settings.Cordoned = true
	w.kill("node-1")
	w.step()
	if r = explain(t, v(), "imap", "node-2"); !r.Wanted || !r.StandIn || r.Pool != "mail" || !strings.Contains(reasons.Key(r.Reason), "NODE_DOWN node=node-1") {
		t.Errorf("%v", r)
	}
	if got := reasonAgainst(r, "mail"); got != "NODE_OUTSIDE_WHERE has=node-2 label=id node=node-2 pool=mail values=node-1" {
		t.Errorf("against mail: %q", got)
	}
	w.node("node-2").Backoffs = []*v1.Backoff{{Service: "jmap", Failures: 1, LastFailureTime: timestamppb.New(w.now)}}
	w.top.Pools = append(w.top.Pools, count("more", 1, "jmap"))
	if r = explain(t, v(), "jmap", "node-3"); r.Wanted || reasons.Key(r.Reason) != "NODE_IS_NO_MEMBER node=node-3 pool=more (NODE_CORDONED node=node-3)" || r.Present.Args["wanted"] != "" {
		t.Errorf("%v", r)
	}
}

func TestExplainKnowsItsServicesAndNodes(t *testing.T) {
	v := View{Topology: topologyOf(count("mail", 1, "imap")), Nodes: plainNodes(2)}
	if _, err := Explain(v, "imapp", "node-1"); !errors.Is(err, ErrUnknownService) || err.Error() != "no such service: imapp; the topology has imap" {
		t.Errorf("%v", err)
	}
	if _, err := Explain(v, "imap", "node-9"); !errors.Is(err, ErrUnknownNode) {
		t.Errorf("%v", err)
	}
	if r := explain(t, v, "jmap", "node-1"); reasons.Key(r.Reason) != "NO_POOL_HAS_SERVICE service=jmap" {
		t.Errorf("%v", r)
	}
}

// Explain must agree with Place on whether the service is wanted, on its pool and on
// stand-ins. It must also give a reason for each other pool with the service. If the
// node fits a pool, the test searches all choices that include it. Explain must compare
// with the best of them, and name the first part of the cost that is worse.
func TestExplainAgreesWithThePlanner(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		v := View{Topology: anyTopology(t, 3), Nodes: anyNodes(t, 5, rapid.Bool().Draw(t, "stale"))}
		enrich(t, v.Topology, v.Nodes, true)
		if len(v.Nodes) == 0 {
			return
		}
		target, err := Place(v)
		if err != nil {
			t.Fatal(err)
		}
		wanted, standIns := target.Wanted(v.Topology), target.StandInServices()
		node := rapid.SampledFrom(v.Nodes).Draw(t, "node").Id
		for _, service := range topology.Placed(v.Topology) {
			r, err := Explain(v, service, node)
			if err != nil {
				t.Fatal(err)
			}
			pool, standsIn := wanted[node][service], standIns[node][service] != ""
			if standsIn {
				pool = standIns[node][service]
			}
			if r.Wanted != (pool != "") || r.Pool != pool || r.StandIn != standsIn || reasons.Key(r.Reason) == "" || reasons.Key(r.Present) == "" {
				t.Fatalf("%v, but the pool is %q", r, pool)
			}
			for _, p := range v.Topology.Pools {
				member := slices.ContainsFunc(target.Slots, func(s *v1.Slot) bool { return s.Node == node && s.Pool == p.Name })
				if hasReason := reasonAgainst(r, p.Name) != ""; hasReason != (slices.Contains(p.Services, service) && !member) {
					t.Fatalf("%s at %s, a member of %s: %v; %v", service, node, p.Name, member, r)
				}
			}
		}
		bestForced(t, v, node)
	})
}

// The floor of pool web is divided among the racks. It must not be divided anew when a node
// is tried in the other pool. Random clusters seldom have that.
func TestExplainKeepsTheSharesOfAFloor(t *testing.T) {
	top := topologyOf(spread(count("web", 1, "jmap"), "rack", "region"), spread(all("relay", "smtp-outbound"), "zone", "rack"))
	top.Services = []*v1.Service{
		{Name: "jmap", Floors: []*v1.Floor{{Min: 1, Where: in("region", "a")}}},
		{Name: "smtp-outbound", Floors: []*v1.Floor{{Min: 2, Where: in("region", "a")}}},
	}
	nodes := []*v1.Node{newNode("node-1", "a", "a1"), newNode("node-2", "a", "a1"), newNode("node-3", "b", "b1")}
	nodes[1].Labels = map[string]string{"rack": "r1"}
	bestForced(t, View{Topology: top, Nodes: nodes}, "node-1")
}

// bestForced tries every choice that has the node in a pool.
func bestForced(t rapid.TB, v View, node string) {
	c, err := newCluster(v)
	if err != nil {
		t.Fatal(err)
	}
	x := &explainer{c.chooseMembers(), slices.IndexFunc(c.nodes, func(n nodeFacts) bool { return n.GetId() == node })}
	for k := range x.pools {
		if x.openings[k].refusals[x.node] != eligible.Yes || x.hasSlot(x.node, k) || x.openings[k].got == 0 || x.pools[k].observed {
			continue
		}
		choice, competitors := x.choices[k], x.shortWithout(k)
		var forced []int
		if len(competitors) == 0 {
			forced = choice.cheapestWith(x.node, k)
		}
		left, try := make([]int, len(x.pools)), make([]int, len(x.nodes))
		for _, other := range choice.group {
			left[other] = x.openings[other].got
		}
		best, found := solver.Cost{}, false
		var walk func(i int)
		walk = func(i int) {
			if i == len(try) {
				if slices.Max(left) == 0 {
					if c := choice.cost(try); !found || c.Less(&best) {
						best, found = c, true
					}
				}
				return
			}
			if i != x.node {
				try[i] = noPool
				walk(i + 1)
			}
			for _, other := range choice.group {
				if left[other] > 0 && x.openings[other].refusals[i] == eligible.Yes && (i != x.node || other == k) {
					left[other]--
					try[i] = other
					walk(i + 1)
					left[other]++
				}
			}
		}
		walk(0)
		if found != (forced != nil) || !found && len(competitors) == 0 {
			t.Fatalf("%s in %s: possible %v, competitors %v%s", node, x.pools[k].GetName(), found, competitors, describe(v.Topology, v.Nodes))
		}
		if !found {
			continue
		}
		if got := choice.cost(forced); forced[x.node] != k || best.Less(&got) {
			t.Fatalf("%s in %s: %v costs %v, the best %v%s", node, x.pools[k].GetName(), forced, got, best, describe(v.Topology, v.Nodes))
		}
		now := choice.cost(x.chosen[k])
		if best.Less(&now) {
			t.Fatalf("%s would be better in %s: %v, not %v%s", node, x.pools[k].GetName(), best, now, describe(v.Topology, v.Nodes))
		}
	}
}
