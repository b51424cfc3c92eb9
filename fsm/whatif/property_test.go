package whatif

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"
	"pgregory.net/rapid"

	"roster/fsm/floor"
	"roster/fsm/topology"
	"roster/internal/node"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

var drawn = []string{"imap", "jmap", "webdav", "lmtp"}

// drawNodes generates a few nodes in a few places. Some services restart others,
// and not every node can run every service.
func drawNodes(t *rapid.T) []*v1.Node {
	var nodes []*v1.Node
	grouped, choosy := rapid.Bool().Draw(t, "grouped"), rapid.Bool().Draw(t, "choosy")
	storage := rapid.SampledFrom([]string{"", "", "", node.Local, "files"}).Draw(t, "storage")
	for i := range rapid.IntRange(1, 7).Draw(t, "nodes") {
		region := rapid.SampledFrom([]string{"a", "b"}).Draw(t, "region")
		claims := &v1.NodeClaims{}
		for _, service := range drawn {
			if choosy && rapid.IntRange(0, 4).Draw(t, "unable") == 0 {
				continue
			}
			claim := &v1.ServiceClaim{Name: service, ChangeMode: v1.ChangeMode_CHANGE_MODE_LIVE, Storage: storage}
			if grouped && rapid.Bool().Draw(t, "restarts") {
				claim.ChangeMode, claim.Daemon = v1.ChangeMode_CHANGE_MODE_RESTART, "daemon"
			}
			claims.Services = append(claims.Services, claim)
		}
		nodes = append(nodes, &v1.Node{
			Id: fmt.Sprintf("node-%d", i+1), Region: region, Zone: region + rapid.SampledFrom([]string{"1", "2"}).Draw(t, "zone"),
			Capacity: rapid.SampledFrom([]uint32{100, 100, 200}).Draw(t, "capacity"), Claims: claims,
		})
	}
	return nodes
}

// drawTopology generates a valid topology with every default filled in.
func drawTopology(t *rapid.T) *v1.Topology {
	top := &v1.Topology{Name: "drawn", Policy: &v1.Policy{}}
	for i := range rapid.IntRange(1, 4).Draw(t, "pools") {
		p := &v1.Pool{
			Name:     fmt.Sprintf("p%d", i),
			Services: rapid.SliceOfNDistinct(rapid.SampledFrom(drawn), 1, 2, rapid.ID[string]).Draw(t, "services"),
			Priority: rapid.Int32Range(0, 1).Draw(t, "priority"),
		}
		switch rapid.IntRange(0, 5).Draw(t, "size") {
		case 0:
			p.Size = &v1.Pool_All{All: true}
		case 1:
			p.Size = &v1.Pool_Weight{Weight: rapid.Uint32Range(1, 3).Draw(t, "weight")}
		default:
			p.Size = &v1.Pool_Count{Count: rapid.Uint32Range(1, 3).Draw(t, "count")}
		}
		switch rapid.IntRange(0, 5).Draw(t, "bound") {
		case 0:
			p.Where = map[string]*v1.LabelValues{"region": {Values: []string{"a"}}}
		case 1:
			p.Exclude = []string{"node-2"}
		case 2:
			p.Spread = []string{"zone"}
		case 3:
			p.StandIn = new(false)
		case 4:
			_, counted := p.Size.(*v1.Pool_Count)
			p.Shared = counted
		}
		top.Pools = append(top.Pools, p)
	}
	for _, service := range drawn {
		if !slices.ContainsFunc(top.Pools, func(p *v1.Pool) bool { return slices.Contains(p.Services, service) }) {
			continue
		}
		s := &v1.Service{Name: service, Floor: new(rapid.Uint32Range(0, 3).Draw(t, "floor"))}
		if rapid.IntRange(0, 7).Draw(t, "parts") == 0 {
			s.Floors = []*v1.Floor{{Min: 1, Per: "zone"}}
		}
		top.Services = append(top.Services, s)
	}
	if topology.Validate(top) != nil {
		t.Skip("no topology")
	}
	return topology.Effective(top)
}

// drawCluster generates a cluster on which a rollout is complete. If disturbed is
// true, some nodes may be down, cordoned, drained or only observing, and a freeze
// or the policy may hold back moves.
func drawCluster(t *rapid.T, disturbed bool) *Cluster {
	c, err := Offline(drawNodes(t), drawTopology(t), midday)
	if err != nil {
		t.Skip(err)
	}
	if !disturbed {
		return c
	}
	for i, n := range c.Nodes {
		n = proto.CloneOf(n)
		c.Nodes[i] = n
		switch rapid.IntRange(0, 24).Draw(t, "disturbed") {
		case 0:
			n.State, n.StateChangeTime = v1.NodeState_NODE_STATE_DOWN, timestamppb.New(midday.Add(-rapid.SampledFrom([]time.Duration{time.Minute, time.Hour}).Draw(t, "down")))
		case 1:
			n.Settings = &v1.NodeSettings{Cordoned: true}
		case 2:
			n.Settings = &v1.NodeSettings{Drain: &v1.NodeDrain{}}
		case 3:
			n.Mode = v1.AgentMode_AGENT_MODE_OBSERVE
		case 4:
			n.ReturnTime, n.Flaps = timestamppb.New(midday), 1
		case 5:
			if len(n.Reports) > 0 {
				n.Reports[0].State, n.Reports[0].ChangeTime = v1.ServiceState_SERVICE_STATE_FAILING, timestamppb.New(midday)
			}
		}
	}
	switch rapid.IntRange(0, 9).Draw(t, "restrained") {
	case 0:
		c.Topology = proto.CloneOf(c.Topology)
		c.Topology.Policy.Repair = v1.Automation_AUTOMATION_APPROVE
	case 1:
		c.Restraints.Freezes = []*v1.Freeze{{Scope: "pool:p0", ExpireTime: timestamppb.New(midday.Add(time.Hour))}}
	case 2:
		c.Restraints.Freezes = []*v1.Freeze{{Scope: "zone:a/a1", ExpireTime: timestamppb.New(midday.Add(2 * time.Minute))}}
	}
	return c
}

// drawKinds returns random groups of losses. most is the largest number of
// groups.
func drawKinds(t *rapid.T, s *lossAnalysis, most int) []*lossGroup {
	pairs, _ := s.pairs(false)
	all := slices.Concat(s.single(), pairs, s.zones(), s.regions())
	var some []*lossGroup
	for range min(most, len(all)) {
		some = append(some, all[rapid.IntRange(0, len(all)-1).Draw(t, "kind")])
	}
	return some
}

// names returns the ids of lost nodes.
func (s *lossAnalysis) names(nodes []int) []string {
	names := make([]string, len(nodes))
	for i, n := range nodes {
		names[i] = s.nodes[n].GetId()
	}
	return names
}

func (c *Cluster) print() string {
	var b strings.Builder
	for _, p := range c.Topology.GetPools() {
		fmt.Fprintln(&b, p)
	}
	for _, s := range c.Topology.GetServices() {
		fmt.Fprintln(&b, s)
	}
	for _, n := range c.Nodes {
		fmt.Fprintln(&b, n.GetId(), n.GetZone(), n.GetCapacity(), n.GetState(), n.GetSettings(), n.GetMode(), n.GetAssignments(), n.GetReports())
	}
	return b.String()
}

func TestWhatIsRecoveredIsWhatASimulationReaches(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := drawCluster(t, true)
		before := proto.CloneOf(&v1.ListNodesResponse{Nodes: c.Nodes})
		s := c.newLossAnalysis()
		for _, k := range drawKinds(t, s, 3) {
			lost := s.names(k.nodes)
			result, err := c.Simulate(lost, false)
			if err != nil {
				t.Fatal(err)
			}
			end := s.outcome(k.nodes)
			worked := &v1.Loss{Services: s.c.serviceLosses(s.keys, s.ready, end.ready, end.recovered)}
			if shown := (&v1.Loss{Services: result.GetLoss().GetServices()}); !proto.Equal(worked, shown) {
				t.Fatalf("without %v: worked out %v, simulated %v, of\n%s", lost, worked, result, c.print())
			}
		}
		if !proto.Equal(before, &v1.ListNodesResponse{Nodes: c.Nodes}) {
			t.Fatalf("a record was changed")
		}
	})
}

// This test leaves out floors over parts of the nodes and moves in progress. With
// them, a node's id may decide which part gets a stand-in; see survey.group.
func TestNodesThatNoRuleTellsApartAreLostAlike(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := drawCluster(t, false)
		for _, s := range c.Topology.GetServices() {
			if len(s.GetFloors()) > 0 {
				t.Skip("floors over parts")
			}
		}
		s := c.newLossAnalysis()
		_, classes := c.classes(s.nodes)
		one := func(class int) int {
			return classes[class][rapid.IntRange(0, len(classes[class])-1).Draw(t, "one of them")]
		}
		a, b := rapid.IntRange(0, len(classes)-1).Draw(t, "class"), rapid.IntRange(0, len(classes)-1).Draw(t, "class")
		lost, like := []int{one(a), one(b)}, []int{one(a), one(b)}
		if lost[0] == lost[1] || like[0] == like[1] {
			lost, like = lost[:1], like[:1]
		}
		want, got := s.outcome(lost), s.outcome(like)
		if !slices.Equal(want.ready, got.ready) || !slices.Equal(want.recovered, got.recovered) {
			t.Fatalf("without %v: %v, without %v: %v, of\n%s", s.names(lost), want, s.names(like), got, c.print())
		}
	})
}

func TestALossOfNothingChangesNothing(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := drawCluster(t, false)
		result, err := c.Simulate(nil, true)
		if err != nil {
			t.Fatal(err)
		}
		for _, stage := range result.GetStages() {
			if len(stage.GetWaves()) > 0 {
				t.Fatalf("%v, of\n%s", stage, c.print())
			}
		}
		for _, s := range result.GetLoss().GetServices() {
			if s.GetReady() != s.GetRecovered() {
				t.Fatalf("%v", result)
			}
		}
	})
}

func TestLosingMoreNeverLeavesMoreReadyAtOnce(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := drawCluster(t, true)
		var ids []string
		for _, n := range c.Nodes {
			ids = append(ids, n.GetId())
		}
		some := rapid.SliceOfDistinct(rapid.SampledFrom(ids), rapid.ID[string]).Draw(t, "some")
		more := append(rapid.SliceOfDistinct(rapid.SampledFrom(ids), rapid.ID[string]).Draw(t, "more"), some...)
		few, err := c.Simulate(some, false)
		if err != nil {
			t.Fatal(err)
		}
		many, err := c.Simulate(more, false)
		if err != nil {
			t.Fatal(err)
		}
		for i, s := range few.GetLoss().GetServices() {
			if other := many.GetLoss().GetServices()[i]; other.GetReady() > s.GetReady() || s.GetReady() > s.GetFloor()+uint32(len(ids)) {
				t.Fatalf("without %v: %v, without %v: %v", some, s, more, other)
			}
		}
	})
}

// After all nodes are back, as many must be ready as before the loss.
//
// The test leaves out floors over parts of the nodes, because slots stay on the
// nodes that took them. It also leaves out shared pools, where two slots may be
// on the same node. It accepts a difference if the answer says what Roster still
// waits for.
func TestWhenEverybodyIsBackAsManyAreReadyAsBefore(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := drawCluster(t, false)
		if _, target, err := c.settled(c.Topology); err != nil || len(target.Shortages) > 0 {
			t.Skip("it was short before")
		}
		if slices.ContainsFunc(c.Topology.GetPools(), (*v1.Pool).GetShared) {
			t.Skip("a shared pool")
		}
		for _, f := range c.Floors {
			if f.GetFloor() < f.GetTarget() {
				t.Skip("what stands in may help to reach it")
			}
		}
		s := c.newLossAnalysis()
		for _, k := range drawKinds(t, s, 2) {
			result, err := c.Simulate(s.names(k.nodes), true)
			if err != nil {
				t.Fatal(err)
			}
			last := result.GetStages()[len(result.GetStages())-1]
			for i, service := range last.GetServices() {
				if len(reasons.Keys(last.GetWaiting())) == 0 && service.GetReady() != s.ready[i] && service.GetPart() == "" {
					t.Fatalf("without %v for a while: %v, before %d, of\n%s\n%v", s.names(k.nodes), service, s.ready[i], c.print(), result)
				}
			}
		}
	})
}

func TestSurvivabilityAgreesWithAFullAnalysis(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := drawCluster(t, true)
		s := c.newLossAnalysis()
		kinds := slices.Concat(s.single(), s.zones(), s.regions())
		s.examine(kinds, SurviveOptions{})
		fatal := map[v1.LossKind]bool{}
		for _, k := range kinds {
			fatal[k.kind] = fatal[k.kind] || k.fatal()
		}
		if o := c.Survivability(); o.GetAnyNode() == fatal[v1.LossKind_LOSS_KIND_NODE] || o.GetAnyZone() == fatal[v1.LossKind_LOSS_KIND_ZONE] ||
			o.GetAnyRegion() == fatal[v1.LossKind_LOSS_KIND_REGION] {
			t.Fatalf("%v, fatal are %v, of\n%s", o, fatal, c.print())
		}
	})
}

func TestTheOrderOfTheNodesTellsNothing(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := drawCluster(t, true)
		other := *c
		other.Nodes = rapid.Permutation(c.Nodes).Draw(t, "order")
		a, b := c.newLossAnalysis(), other.newLossAnalysis()
		for _, k := range drawKinds(t, a, 3) {
			if x, y := a.outcome(k.nodes), b.outcome(k.nodes); !slices.Equal(x.ready, y.ready) || !slices.Equal(x.recovered, y.recovered) {
				t.Fatalf("without %v: %v, or %v\n%s", a.names(k.nodes), x, y, c.print())
			}
		}
		if rapid.IntRange(0, 19).Draw(t, "everything") > 0 {
			return
		}
		if a, b := c.Survive(SurviveOptions{Pairs: true}), other.Survive(SurviveOptions{Pairs: true}); !proto.Equal(a, b) {
			t.Fatalf("%v\n%v\n%s", a, b, c.print())
		}
	})
}

// The test applies each fix and then simulates every loss of the same type.
func TestEveryFixThatIsNamedWorks(t *testing.T) {
	fixes := 0
	rapid.Check(t, func(t *rapid.T) {
		c := drawCluster(t, false)
		s := c.newLossAnalysis()
		kinds := drawKinds(t, s, 2)
		s.examine(kinds, SurviveOptions{})
		m := s.fixer()
		for _, k := range kinds {
			broken := slices.Concat(k.atOnce, k.after)
			found := reasons.Key(m.search(k, broken))
			if found == "" {
				continue
			}
			fixes++
			all := m.candidates(k, broken)
			fix := all[slices.IndexFunc(all, func(c candidate) bool { return reasons.Key(c.fix) == found })]
			top := proto.CloneOf(c.Topology)
			fix.change(top)
			after := *c
			after.Nodes = append(slices.Clone(c.Nodes), fix.nodes...)
			fixed, err := after.Under(top)
			if err != nil {
				t.Fatal(err)
			}
			then := fixed.newLossAnalysis()
			for _, like := range then.ofKind(k.kind) {
				result, err := fixed.Simulate(then.names(like.nodes), false)
				if err != nil {
					t.Fatal(err)
				}
				for _, key := range broken {
					i := slices.IndexFunc(result.GetLoss().GetServices(), func(l *v1.ServiceLoss) bool { return floor.Key(l.GetService(), l.GetPart()) == s.keys[key] })
					if i < 0 || voided(like, then, i) {
						continue
					}
					if l := result.GetLoss().GetServices()[i]; l.GetReady() == 0 && l.GetBefore()+l.GetFloor() > 0 && l.GetPart() == "" || l.GetRecovered() < l.GetFloor() {
						t.Fatalf("%q for %v: without %v: %v, of\n%s", found, s.names(k.nodes), then.names(like.nodes), l, fixed.print())
					}
				}
			}
		}
	})
	t.Logf("%d fixes", fixes)
}

// voided reports whether a floor no longer applies after a loss, because all
// nodes of its part are lost.
func voided(k *lossGroup, s *lossAnalysis, key int) bool { return s.outcome(k.nodes).void[key] }
