package placement

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"pgregory.net/rapid"

	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// conflictKeys returns conflicts as text: the reason, then a line "path: text" for each rule.
func conflictKeys(conflicts []*v1.Conflict) string {
	var b strings.Builder
	for _, c := range conflicts {
		fmt.Fprintf(&b, "%s\n", reasons.Key(c.GetReason()))
		for _, r := range c.GetRules() {
			fmt.Fprintf(&b, "  %s: %s\n", r.GetPath(), reasons.Key(r.GetText()))
		}
	}
	return b.String()
}

func TestAConflictNamesTheRulesThatCannotAllBeKept(t *testing.T) {
	for name, row := range map[string]struct {
		pools  []*v1.Pool
		change func(top *v1.Topology, nodes []*v1.Node)
		want   string
	}{
		"nothing is wrong": {pools: []*v1.Pool{count("mail", 10, "imap")}},
		"too few nodes": {
			pools: []*v1.Pool{count("mail", 8, "imap"), count("files", 4, "webdav"), where(count("mx", 1, "smtp-inbound"), "zone", "c2")},
			want: `POOLS_WANT_TOO_MANY eligible=10 pools=mail,files registered=10 size=12
  pools.mail.count: RULE_POOL_SIZE pool=mail size=8
  pools.files.count: RULE_POOL_SIZE pool=files size=4
  nodes: RULE_NODES_REGISTERED registered=10
`,
		},
		"a place that is too small": {
			pools: []*v1.Pool{where(count("mail", 3, "imap"), "zone", "a1"), count("files", 4, "webdav")},
			want: `POOLS_WANT_TOO_MANY eligible=2 pools=mail registered=10 size=3
  pools.mail.count: RULE_POOL_SIZE pool=mail size=3
  pools.mail.where.zone: RULE_POOL_WHERE label=zone pool=mail values=a1
  nodes: RULE_NODES_REGISTERED registered=10
`,
		},
		"named nodes that nobody registered": {
			pools: []*v1.Pool{{Name: "mail", Services: []string{"imap"}, Size: &v1.Pool_Count{Count: 2}, Min: proto.Uint32(1), Nodes: []string{"node-[10-11]"}}},
			want: `POOLS_WANT_TOO_MANY eligible=1 pools=mail registered=10 size=2
  pools.mail.count: RULE_POOL_SIZE pool=mail size=2
  pools.mail.nodes: RULE_POOL_NODES nodes=node-[10-11] pool=mail
  nodes: RULE_NODES_REGISTERED registered=10
`,
		},
		"a cordoned node": {
			pools:  []*v1.Pool{count("mail", 10, "imap")},
			change: func(_ *v1.Topology, nodes []*v1.Node) { nodes[2].Settings.Cordoned = true },
			want: `POOLS_WANT_TOO_MANY eligible=9 pools=mail registered=10 size=10
  pools.mail.count: RULE_POOL_SIZE pool=mail size=10
  nodes: RULE_NODES_REGISTERED registered=10
  nodes.node-3: NODE_CORDONED node=node-3
`,
		},
		"a cordoned node where there are too few anyhow": {
			pools:  []*v1.Pool{count("mail", 11, "imap")},
			change: func(_ *v1.Topology, nodes []*v1.Node) { nodes[2].Settings.Cordoned = true },
			want: `POOLS_WANT_TOO_MANY eligible=10 pools=mail registered=10 size=11
  pools.mail.count: RULE_POOL_SIZE pool=mail size=11
  nodes: RULE_NODES_REGISTERED registered=10
`,
		},
		"data": {
			pools:  []*v1.Pool{count("mail", 2, "imap")},
			change: func(_ *v1.Topology, nodes []*v1.Node) { nodes[3].LocalData = []string{"imap"} },
			want: `POOLS_WANT_TOO_MANY eligible=1 pools=mail registered=10 size=2
  pools.mail.count: RULE_POOL_SIZE pool=mail size=2
  nodes: DATA_ON_NODES nodes=node-4 services=imap
`,
		},
		"what a service requires": {
			pools: []*v1.Pool{count("mail", 2, "imap")},
			change: func(top *v1.Topology, nodes []*v1.Node) {
				top.Services = []*v1.Service{{Name: "imap", Requires: map[string]*v1.LabelValues{"disk": {Values: []string{"ssd", "nvme"}}}}}
				nodes[3].Labels = map[string]string{"disk": "ssd"}
			},
			want: `POOLS_WANT_TOO_MANY eligible=1 pools=mail registered=10 size=2
  pools.mail.count: RULE_POOL_SIZE pool=mail size=2
  services.imap.requires.disk: RULE_SERVICE_REQUIRES label=disk service=imap values=ssd,nvme
  nodes: RULE_NODES_REGISTERED registered=10
`,
		},
		"what nodes can run": {
			pools: []*v1.Pool{weight("mail", 2, "imap")},
			change: func(_ *v1.Topology, nodes []*v1.Node) {
				for _, n := range nodes {
					n.Claims.Services = n.Claims.Services[1:]
				}
			},
			want: `POOLS_WANT_TOO_MANY eligible=0 pools=mail registered=10 size=1
  pools.mail.min: RULE_POOL_SIZE least=true pool=mail size=1
  nodes: RULE_NODES_REGISTERED registered=10
  nodes: RULE_NODES_RUN service=imap
`,
		},
		"a share that leaves nothing": {
			pools:  []*v1.Pool{where(weight("far", 1, "jmap"), "zone", "c2"), weight("mail", 30, "imap"), weight("files", 1, "webdav")},
			change: func(top *v1.Topology, _ []*v1.Node) { top.Pools[0].Min = proto.Uint32(0) },
			want: `POOL_LACKS_SHARE pool=files pools=mail
  pools.files.min: RULE_POOL_SIZE least=true pool=files size=1
  pools.mail.weight: RULE_POOL_WEIGHT pool=mail weight=30
  nodes: RULE_NODES_REGISTERED registered=10
`,
		},
		"a floor that the pools cannot reach": {
			pools: []*v1.Pool{where(weight("mail", 1, "imap"), "zone", "a1"), count("files", 1, "webdav")},
			change: func(top *v1.Topology, _ []*v1.Node) {
				top.Services = []*v1.Service{{Name: "imap", Floor: proto.Uint32(3)}}
			},
			want: `FLOOR_OUT_OF_REACH floor=3 service=imap
  pools.mail.where.zone: RULE_POOL_WHERE label=zone pool=mail values=a1
  services.imap.floor: RULE_FLOOR floor=3 service=imap
  nodes: RULE_NODES_REGISTERED registered=10
`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			top, nodes := topologyOf(row.pools...), tenNodes()
			if row.change != nil {
				row.change(top, nodes)
			}
			got := Conflicts(View{Topology: top, Nodes: nodes})
			if conflictKeys(got) != row.want {
				t.Errorf("got\n%swant\n%s", conflictKeys(got), row.want)
			}
			if target := place(t, top, nodes); (len(target.Shortages) > 0) != (len(got) > 0) && !strings.HasPrefix(name, "a floor") {
				t.Errorf("conflicts %v, shortages %v", got, target.Shortages)
			}
		})
	}
}

// anyConflict draws a view with few nodes that fit the pools.
func anyConflict(t *rapid.T) View {
	top := anyTopology(t, 4)
	nodes := anyNodes(t, 6, false)
	for _, p := range top.Pools {
		p.Shared = kind(p) != byWeight && rapid.IntRange(0, 5).Draw(t, "shared") == 0
		switch rapid.IntRange(0, 7).Draw(t, "ids") {
		case 0:
			p.Nodes = []string{"node-[2-5]", "node-9"}
		case 1:
			p.Exclude = []string{"node-1"}
		}
	}
	for _, s := range five {
		switch service := (&v1.Service{Name: s}); rapid.IntRange(0, 9).Draw(t, s) {
		case 0:
			// The reference search below does not count members of shared pools for
			// floors.
			if slices.ContainsFunc(top.Pools, func(p *v1.Pool) bool { return p.Shared && slices.Contains(p.Services, s) }) {
				continue
			}
			service.Floor = new(uint32(rapid.IntRange(1, 7).Draw(t, "floor")))
			top.Services = append(top.Services, service)
		case 1:
			service.Requires = map[string]*v1.LabelValues{"egress": {Values: []string{"yes"}}}
			top.Services = append(top.Services, service)
		}
	}
	for _, n := range nodes {
		if rapid.IntRange(0, 9).Draw(t, "holds") == 0 {
			n.LocalData = []string{rapid.SampledFrom(five).Draw(t, "held")}
		}
		if rapid.IntRange(0, 9).Draw(t, "drained") == 0 {
			n.Settings.Drain = &v1.NodeDrain{}
		}
	}
	return View{Topology: top, Nodes: nodes}
}

// onlyFloor returns the view without the floors of all other services.
func onlyFloor(v View, service string) View {
	v.Topology = proto.CloneOf(v.Topology)
	for _, set := range v.Topology.Services {
		if set.Name != service {
			set.Floor = nil
		}
	}
	return v
}

func describeConflict(v View) string {
	text := describe(v.Topology, v.Nodes)
	for _, p := range v.Topology.Pools {
		text += fmt.Sprintf("\n%s shared %v min %d nodes %v exclude %v", p.Name, p.Shared, p.GetMin(), p.Nodes, p.Exclude)
	}
	for _, n := range v.Nodes {
		text += fmt.Sprintf("\n%s holds %v", n.Id, n.LocalData)
	}
	return fmt.Sprintf("%s\n%v", text, v.Topology.Services)
}

// Each conflict must be real, and each of its rules necessary. The test compares both
// with a search over all choices of nodes.
func TestAConflictIsIrreducible(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		v := anyConflict(t)
		conflicts := Conflicts(v)
		for _, c := range conflicts {
			if c.Reason.GetCode() == "" || len(c.Rules) == 0 {
				t.Fatalf("%v", c)
			}
			if share(c) {
				continue // see TestAConflictNamesTheSharesOfOtherPools
			}
			if activeRules(c.Rules).possible(v) {
				t.Fatalf("this can be kept:\n%s%s", conflictKeys(conflicts), describeConflict(v))
			}
			for i, r := range c.Rules {
				if less := slices.Delete(slices.Clone(c.Rules), i, i+1); !activeRules(less).possible(v) {
					t.Fatalf("without %q it cannot be kept either:\n%s%s", r.Path, conflictKeys([]*v1.Conflict{c}), describeConflict(v))
				}
			}
		}
		// Conflicts checks each floor separately, together with the minimum sizes of the
		// pools.
		whole := activeRules(nil).possible(onlyFloor(v, ""))
		for _, set := range v.Topology.Services {
			whole = whole && activeRules(nil).possible(onlyFloor(v, set.Name))
		}
		if whole == slices.ContainsFunc(conflicts, func(c *v1.Conflict) bool { return !share(c) }) {
			t.Fatalf("possible: %v, and there is\n%s%s", whole, conflictKeys(conflicts), describeConflict(v))
		}
	})
}

// crowded returns 50 pools that need one node more than there are. The 10,000 nodes are
// in nine zones, and a few of them are in a special state.
func crowded() View {
	top := topologyOf()
	for k := range 50 {
		p := count(fmt.Sprintf("p%d", k), 200, five[k%5])
		if k%3 > 0 {
			where(p, "region", "a", "b", "c")
		}
		top.Pools = append(top.Pools, p)
	}
	top.Pools[0].Size = &v1.Pool_Count{Count: 201}
	nodes := plainNodes(10000)
	for i, n := range nodes {
		n.Region = string(rune('a' + i%3))
		n.Zone = fmt.Sprintf("%s%d", n.Region, i/3%3)
	}
	for _, n := range nodes[:9] {
		n.State = v1.NodeState_NODE_STATE_DOWN
	}
	return View{Topology: top, Nodes: nodes}
}

func BenchmarkConflicts(b *testing.B) {
	v := crowded()
	for b.Loop() {
		if len(Conflicts(v)) != 1 {
			b.Fatal("no conflict")
		}
	}
}

// share reports whether a conflict is about pools that get their size from a weight or
// from `all`.
func share(c *v1.Conflict) bool {
	return c.Reason.Code == reasons.PoolLacksShare || c.Reason.Code == reasons.PoolShort
}

// Every pool with a shortage must be in a conflict. In a conflict about shares, each
// pool must be necessary: if it is reduced to its minimum, the shortage disappears.
func TestAConflictNamesTheSharesOfOtherPools(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		v := anyConflict(t)
		conflicts, apart := Conflicts(v), map[string]bool{}
		for _, c := range conflicts {
			for _, r := range c.Rules {
				if path := strings.Split(r.Path, "."); !share(c) && c.Reason.Code != reasons.FloorOutOfReach && path[0] == "pools" && (path[2] == "count" || path[2] == "min") {
					apart[path[1]] = true
				}
			}
		}
		short := func(name string, shares map[string]bool) bool {
			v := v
			v.Topology = proto.CloneOf(v.Topology)
			for _, p := range v.Topology.Pools {
				if apart[p.Name] {
					p.Size, p.Min = &v1.Pool_Count{}, proto.Uint32(0)
				}
				if kind(p) != byCount && p.Name != name && !p.Shared && !shares[p.Name] {
					p.Size = &v1.Pool_Count{Count: p.GetMin()}
				}
			}
			target, err := Place(v)
			if err != nil {
				t.Fatal(err)
			}
			return slices.ContainsFunc(target.Shortages, func(s *v1.Shortage) bool { return s.Pool == name })
		}
		named := map[string]bool{}
		for _, c := range conflicts {
			names, kept := []string{}, map[string]bool{}
			for _, r := range c.Rules {
				if path := strings.Split(r.Path, "."); path[0] == "pools" {
					named[path[1]] = true
					names, kept[path[1]] = append(names, path[1]), true
				}
			}
			if c.Reason.Code != reasons.PoolLacksShare {
				continue
			}
			if !short(names[0], kept) {
				t.Fatalf("not short:\n%s%s", conflictKeys([]*v1.Conflict{c}), describeConflict(v))
			}
			for _, less := range names[1:] {
				kept[less] = false
				if short(names[0], kept) {
					t.Fatalf("short without %s, too:\n%s%s", less, conflictKeys([]*v1.Conflict{c}), describeConflict(v))
				}
				kept[less] = true
			}
		}
		target, err := Place(v)
		if err != nil {
			t.Fatal(err)
		}
		for _, s := range target.Shortages {
			if s.Pool != "" && !named[s.Pool] && len(conflicts) == 0 {
				t.Fatalf("%v is in no conflict:\n%s%s", s, conflictKeys(conflicts), describeConflict(v))
			}
		}
	})
}
