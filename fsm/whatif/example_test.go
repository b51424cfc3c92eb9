package whatif

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/fsm/topology"
	"roster/proto/enum"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// midday is the current time in the test clusters.
var midday = time.Date(2030, 1, 1, 12, 0, 0, 0, time.UTC)

func stamp(after time.Duration) *timestamppb.Timestamp { return timestamppb.New(midday.Add(after)) }

// example returns a cluster of the example nodes, on which the rollout of an
// example topology is complete.
func example(t testing.TB, name string) *Cluster {
	t.Helper()
	src, _ := topology.Example(name)
	return offline(t, string(src), topology.ExampleNodes())
}

func offline(t testing.TB, source string, list []byte) *Cluster {
	t.Helper()
	top, err := topology.Parse("topology.yaml", []byte(source))
	if err != nil {
		t.Fatal(err)
	}
	nodes, err := topology.ParseNodes("nodes.yaml", list)
	if err != nil {
		t.Fatal(err)
	}
	c, err := Offline(nodes, topology.Effective(top), midday)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// lost formats losses as text, each with its fixes.
func lost(losses []*v1.Loss) []string {
	var out []string
	for _, l := range losses {
		kind := enum.Word(l.GetKind())
		out = append(out, fmt.Sprintf("%s %s: %s", kind, strings.Join(l.GetLost(), " "), strings.Join(reasons.Keys(l.GetFixes()), "; ")))
	}
	return out
}

func TestTheGeographicExampleSurvivesAnyNodeButNotBothNodesOfAService(t *testing.T) {
	r := example(t, "geographic").Survive(SurviveOptions{Pairs: true})
	want := []string{
		"nodes node-1 node-4: FIX_ADD_POOL place=region=a|b services=imap shared=true yaml={name: imap-elsewhere, services: [imap], count: 1, where: {region: c}, shared: true}",
		"nodes node-4 node-9: FIX_ADD_POOL place=region=b|c services=jmap shared=true yaml={name: jmap-elsewhere, services: [jmap], count: 1, where: {region: a}, shared: true}",
		"nodes node-7 node-8: FIX_ADD_POOL place=region=c services=webdav shared=true yaml={name: webdav-elsewhere, services: [webdav], count: 1, where: {region: [a, b]}, shared: true}",
		// Both webdav nodes are in zone c1.
		"zone c1: FIX_SPREAD labels=zone pool=c-files",
		"region c: FIX_ADD_POOL place=region=c services=webdav shared=true yaml={name: webdav-elsewhere, services: [webdav], count: 1, where: {region: [a, b]}, shared: true}",
	}
	if got := lost(r.GetFatalAtOnce()); !slices.Equal(got, want) {
		t.Errorf("fatal at once:\n%s", strings.Join(got, "\n"))
	}
	if len(r.GetFatal()) > 0 {
		t.Errorf("fatal: %v", r.GetFatal())
	}
	// 10 nodes, 45 pairs, 6 zones and 3 regions. The cluster has no members, so no
	// loss of members is listed.
	if len(r.GetLosses()) != 10+45+6+3 || !slices.Equal(reasons.Keys(r.GetLeftOut()), []string{reasons.StoresLeftOut}) {
		t.Errorf("%d losses, left out: %v", len(r.GetLosses()), r.GetLeftOut())
	}
	for _, l := range r.GetLosses() {
		if l.GetKind() == v1.LossKind_LOSS_KIND_REGION && l.GetLost()[0] == "c" {
			readyCounts := ""
			for _, s := range l.GetServices() {
				readyCounts += fmt.Sprintf("%s %d %d %d, ", s.GetService(), s.GetReady(), s.GetRecovered(), s.GetFloor())
			}
			if readyCounts != "imap 2 2 1, jmap 1 1 1, smtp-inbound 2 2 1, smtp-outbound 2 2 1, webdav 0 1 1, " {
				t.Errorf("without region c: %s", readyCounts)
			}
		}
	}
}

func TestTheGeographicExampleCountsReadyNodesBeforeAndAfterEachFailover(t *testing.T) {
	type counts struct{ ready, recovered uint32 }
	got := map[string][]counts{}
	for _, l := range example(t, "geographic").Survive(SurviveOptions{Pairs: true}).GetLosses() {
		name := nameOf(l.GetKind().String(), l.GetLost())
		for _, s := range l.GetServices() {
			got[name] = append(got[name], counts{s.GetReady(), s.GetRecovered()})
		}
	}
	// The services are imap, jmap, smtp-inbound, smtp-outbound and webdav.
	for name, want := range map[string][]counts{
		"node-1":        {{1, 1}, {2, 2}, {3, 3}, {3, 3}, {2, 2}},
		"node-4":        {{1, 1}, {1, 1}, {3, 3}, {3, 3}, {2, 2}},
		"node-7":        {{2, 2}, {2, 2}, {3, 3}, {3, 3}, {1, 1}},
		"node-1 node-4": {{0, 1}, {1, 1}, {3, 3}, {3, 3}, {2, 2}},
		"node-4 node-9": {{1, 1}, {0, 1}, {3, 3}, {3, 3}, {2, 2}},
		"node-7 node-8": {{2, 2}, {2, 2}, {3, 3}, {3, 3}, {0, 1}},
		"zone c1":       {{2, 2}, {2, 2}, {3, 3}, {3, 3}, {0, 1}},
		"zone c2":       {{2, 2}, {1, 1}, {2, 2}, {2, 2}, {2, 2}},
		"region a":      {{1, 1}, {2, 2}, {1, 1}, {3, 3}, {2, 2}},
		"region b":      {{1, 1}, {1, 1}, {3, 3}, {1, 1}, {2, 2}},
		"region c":      {{2, 2}, {1, 1}, {2, 2}, {2, 2}, {0, 1}},
	} {
		if !slices.Equal(got[name], want) {
			t.Errorf("without %s: got %v, want %v", name, got[name], want)
		}
	}
}

// If the existing nodes cannot share a pool, the fix must propose a new node.
func TestWhereNothingCanBeSharedAFixNamesOneMoreNode(t *testing.T) {
	c := offline(t, "name: files\npools:\n  - {name: files, services: [webdav], count: 2}\n", []byte(`
- {id: "node-[1-2]", services: [webdav]}
- {id: node-3, services: [imap]}
`))
	want := []string{"nodes node-1 node-2: FIX_ADD_NODE node=node-1 (FIX_COUNT before=2 count=3 pool=files)"}
	if got := lost(c.Survive(SurviveOptions{Pairs: true}).GetFatalAtOnce()); !slices.Equal(got, want) {
		t.Errorf("%v", got)
	}
}

func TestAPoolIsEnlargedWhereNodesAreFree(t *testing.T) {
	c := offline(t, "name: files\npools:\n  - {name: files, services: [webdav], count: 2}\n", []byte(`[{id: "node-[1-4]"}]`))
	want := []string{"nodes node-1 node-2: FIX_COUNT before=2 count=3 pool=files"}
	if got := lost(c.Survive(SurviveOptions{Pairs: true}).GetFatalAtOnce()); !slices.Equal(got, want) {
		t.Errorf("%v", got)
	}
}

func TestNoFixLeavesAnotherPoolShort(t *testing.T) {
	c := offline(t, "name: both\npools:\n  - {name: files, services: [webdav], count: 2, priority: 1}\n  - {name: mail, services: [imap], count: 2}\n", []byte(`[{id: "node-[1-4]"}]`))
	want := []string{
		"nodes node-1 node-2: FIX_ADD_POOL services=webdav shared=true yaml={name: webdav-elsewhere, services: [webdav], count: 1, exclude: [node-1, node-2], shared: true}",
		"nodes node-3 node-4: FIX_ADD_POOL services=imap shared=true yaml={name: imap-elsewhere, services: [imap], count: 1, exclude: [node-3, node-4], shared: true}",
	}
	if got := lost(c.Survive(SurviveOptions{Pairs: true}).GetFatalAtOnce()); !slices.Equal(got, want) {
		t.Errorf("%s", strings.Join(got, "\n"))
	}
}

func TestAFixProposesAutomaticRepair(t *testing.T) {
	c := offline(t, `name: files
pools:
  - {name: files, services: [webdav], count: 2}
services:
  - {name: webdav, floor: 2}
policy: {repair: "off"}
`, []byte(`[{id: "node-[1-4]"}]`))
	r := c.Survive(SurviveOptions{})
	want := []string{"node node-1: FIX_REPAIR_AUTO", "node node-2: FIX_REPAIR_AUTO"}
	if got := lost(r.GetFatal()); !slices.Equal(got, want) || len(r.GetFatalAtOnce()) > 0 {
		t.Errorf("%v", got)
	}
}

// Only node-2 could take over webdav. Starting it there would restart the only
// imap.
func TestAStartThatAFloorHoldsUpIsNotTakenAsDone(t *testing.T) {
	c := offline(t, "name: x\npools:\n  - {name: files, services: [webdav], count: 1, where: {id: node-1}}\n  - {name: mail, services: [imap], count: 1, where: {id: node-2}}\n", []byte(`
- {id: node-1, services: [webdav]}
- {id: node-2, services: [imap, webdav], daemons: {daemon: [imap, webdav]}}
`))
	r := c.Survive(SurviveOptions{})
	if got := lost(r.GetFatal()); len(got) != 2 || !strings.HasPrefix(got[0], "node node-1: ") || r.GetFatal()[0].GetServices()[1].GetRecovered() != 0 {
		t.Errorf("%v", r.GetFatal())
	}
	if result, err := c.Simulate([]string{"node-1"}, false); err != nil ||
		!slices.Contains(reasons.Keys(result.GetStages()[1].GetWaiting()), "FLOOR_BLOCKS_MOVE action=start floor=1 node=node-2 ready=1 restarts=imap service=webdav") {
		t.Errorf("%v, %v", result, err)
	}
}

func TestTheUnifiedExampleSurvivesAnyTwoNodes(t *testing.T) {
	r := example(t, "unified").Survive(SurviveOptions{Pairs: true})
	if len(r.GetFatalAtOnce()) > 0 || len(r.GetFatal()) > 0 || len(r.GetLosses()) != 64 {
		t.Errorf("%v, %v of %d", lost(r.GetFatalAtOnce()), lost(r.GetFatal()), len(r.GetLosses()))
	}
}

func TestEachNumberOfMembersIsALoss(t *testing.T) {
	c := example(t, "unified")
	for i := range 5 {
		c.Members = append(c.Members, &v1.Member{Id: fmt.Sprint(i), Name: fmt.Sprintf("m%d", i+1), Voter: i < 4})
	}
	var got []string
	for _, l := range c.Survive(SurviveOptions{}).GetLosses() {
		if l.GetKind() == v1.LossKind_LOSS_KIND_MEMBERS {
			got = append(got, fmt.Sprintf("%d of %d kinds, quorum %v, imap %d", len(l.GetLost()), l.GetAlike(), l.GetQuorum(), l.GetServices()[0].GetRecovered()))
		}
	}
	// The cluster has four voters, so three must answer. The member without a vote
	// does not count.
	want := []string{"1 of 4 kinds, quorum true, imap 10", "2 of 6 kinds, quorum false, imap 10", "3 of 4 kinds, quorum false, imap 10", "4 of 1 kinds, quorum false, imap 10"}
	if !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}
	promised := &v1.Survives{Members: 1}
	if n, unkept := LossOfMembers(c.Members, promised); n != 1 || unkept != nil {
		t.Errorf("%d may be lost, %v", n, unkept)
	}
	c.Members[0].State = v1.MemberState_MEMBER_STATE_SILENT
	if n, unkept := LossOfMembers(c.Members, promised); n != 0 || unkept == nil {
		t.Errorf("one is silent already: %d may be lost, %v", n, unkept)
	}
}

func TestSurvivabilityCoversAnyNodeZoneOrRegion(t *testing.T) {
	o := example(t, "geographic").Survivability()
	want := []string{"LOSS_NOT_SURVIVED place=zone=c1 (SERVICE_LOST services=webdav)", "LOSS_NOT_SURVIVED place=region=c (SERVICE_LOST services=webdav)"}
	if !o.GetAnyNode() || o.GetAnyZone() || o.GetAnyRegion() || !slices.Equal(reasons.Keys(o.GetFatal()), want) {
		t.Errorf("%v", o)
	}
	nowhere := offline(t, "name: x\npools:\n  - {name: x, services: [imap], count: 1}\n", []byte(`[{id: "node-[1-2]"}]`)).Survivability()
	if nowhere.GetAnyNode() || nowhere.GetAnyZone() || nowhere.GetAnyRegion() {
		t.Errorf("one node, and no places: %v", nowhere)
	}
}

func TestPromisesAreCheckedAsIfTheTopologyWereSettled(t *testing.T) {
	for name, want := range map[string]string{
		"":           "",
		"nodes: 1":   "",
		"nodes: 2":   "PROMISE_BROKEN count=2 more=2 promise=nodes (LOSS_NOT_SURVIVED nodes=node-1,node-4 (SERVICE_LOST services=imap); FIX_ADD_POOL place=region=a|b services=imap shared=true yaml={name: imap-elsewhere, services: [imap], count: 1, where: {region: c}, shared: true})",
		"zones: 1":   "PROMISE_BROKEN count=1 promise=zones (LOSS_NOT_SURVIVED place=zone=c1 (SERVICE_LOST services=webdav); FIX_SPREAD labels=zone pool=c-files)",
		"regions: 1": "PROMISE_BROKEN count=1 promise=regions (LOSS_NOT_SURVIVED place=region=c (SERVICE_LOST services=webdav); FIX_ADD_POOL place=region=c services=webdav shared=true yaml={name: webdav-elsewhere, services: [webdav], count: 1, where: {region: [a, b]}, shared: true})",
		"members: 1": "PROMISE_MEMBERS_BROKEN answering=2 count=1 needed=2 size=3 voters=2",
	} {
		src, _ := topology.Example("geographic")
		top, err := topology.Parse("t", append(src, []byte("survives: {"+name+"}\n")...))
		if err != nil {
			t.Fatal(err)
		}
		// The cluster runs another topology now.
		c := example(t, "unified")
		c.Members = []*v1.Member{{Id: "1", Name: "m1", Voter: true}, {Id: "2", Name: "m2", Voter: true}}
		before := proto.CloneOf(&v1.ListNodesResponse{Nodes: c.Nodes})
		unkept, err := c.BrokenPromises(top)
		if got := strings.Join(reasons.Keys(unkept), "\n"); err != nil || got != want {
			t.Errorf("%s: %q, %v", name, got, err)
		}
		plan, err := c.Plan(top)
		if err != nil || !slices.Equal(reasons.Keys(plan.GetUnkept()), reasons.Keys(unkept)) {
			t.Errorf("%s: planned with %q, %v", name, reasons.Keys(plan.GetUnkept()), err)
		}
		if !proto.Equal(before, &v1.ListNodesResponse{Nodes: c.Nodes}) {
			t.Errorf("%s: a record was changed", name)
		}
	}
}

func TestAPromiseThatIsInForceIsHeldAgainstWhatIsTrueNow(t *testing.T) {
	c := example(t, "geographic")
	c.Topology = proto.CloneOf(c.Topology)
	c.Topology.Survives = &v1.Survives{Regions: 1, Nodes: 1}
	for _, unkept := range [][]string{reasons.Keys(c.Survive(SurviveOptions{}).GetUnkept()), reasons.Keys(c.Survivability().GetUnkept())} {
		if len(unkept) != 1 || !strings.HasPrefix(unkept[0], "PROMISE_BROKEN count=1 promise=regions (LOSS_NOT_SURVIVED place=region=c (SERVICE_LOST services=webdav)") {
			t.Errorf("%q", unkept)
		}
	}
}

func TestAPromiseAboutPlacesThatNobodyNamesIsNotKept(t *testing.T) {
	c := offline(t, "name: x\npools:\n  - {name: x, services: [imap], all: true}\nsurvives: {zones: 1, regions: 1}\n", []byte(`[{id: "node-[1-3]"}]`))
	want := []string{"PROMISE_WITHOUT_PLACES count=1 label=zone promise=zones", "PROMISE_WITHOUT_PLACES count=1 label=region promise=regions"}
	if unkept, err := c.BrokenPromises(c.Topology); err != nil || !slices.Equal(reasons.Keys(unkept), want) {
		t.Errorf("%v, %v", unkept, err)
	}
}

// Each node has a different rack label, so no two nodes are in the same class.
func TestOfTooManyKindsTheHarmlessAreLeftOut(t *testing.T) {
	var list strings.Builder
	for i := range 70 {
		fmt.Fprintf(&list, "- {id: node-%d, labels: {rack: r%d}}\n", i, i)
	}
	r := offline(t, "name: x\npools:\n  - {name: imap, services: [imap], count: 2, where: {rack: [r1, r2, r3]}}\n  - {name: rest, services: [jmap], all: true, spread: [rack]}\n",
		[]byte(list.String())).Survive(SurviveOptions{Pairs: true})
	pairs := 0
	for _, l := range r.GetLosses() {
		if l.GetKind() == v1.LossKind_LOSS_KIND_NODES {
			pairs++
		}
	}
	if pairs+2414 != 70*69/2 || !slices.Equal(reasons.Keys(r.GetLeftOut()), []string{"HARMLESS_LOSSES_LEFT_OUT count=2414"}) || len(r.GetFatalAtOnce()) != 1 {
		t.Errorf("%d pairs, left out %v, %v", pairs, r.GetLeftOut(), lost(r.GetFatalAtOnce()))
	}
}

func TestNoPromiseIsBrokenBeforeANodeRegisters(t *testing.T) {
	c := &Cluster{Now: midday}
	unkept, err := c.BrokenPromises(&v1.Topology{Survives: &v1.Survives{Nodes: 1, Zones: 1}})
	if err != nil || len(unkept) > 0 {
		t.Errorf("%v, %v", unkept, err)
	}
}

func TestWithoutATopologyNothingIsLost(t *testing.T) {
	c := &Cluster{Now: midday, Nodes: []*v1.Node{{Id: "node-1", State: v1.NodeState_NODE_STATE_UP}}}
	if r := c.Survive(SurviveOptions{Pairs: true}); len(r.GetLosses()) != 1 || len(r.GetFatalAtOnce())+len(r.GetFatal()) > 0 {
		t.Errorf("%v", r)
	}
	if r, err := c.Simulate([]string{"node-1"}, true); err != nil || len(r.GetLoss().GetServices()) > 0 || len(r.GetStages()) != 4 {
		t.Errorf("%v, %v", r, err)
	}
}

func TestOfManyNodesWhatNoRuleTellsApartIsListedOnce(t *testing.T) {
	c := offline(t, "name: big\npools:\n  - {name: imap, services: [imap], count: 2}\n  - {name: rest, services: [jmap], all: true}\n", []byte(`
- {id: "node-[1-60]", region: a, zone: a1}
- {id: "node-[61-70]", region: a, zone: a2}
`))
	r := c.Survive(SurviveOptions{Pairs: true})
	var got []string
	for _, l := range r.GetLosses() {
		got = append(got, fmt.Sprintf("%s %v %d", l.GetKind().String()[10:], l.GetLost(), l.GetAlike()))
	}
	want := []string{
		"NODE [node-1] 2", "NODE [node-3] 58", "NODE [node-61] 10",
		"NODES [node-1 node-2] 1", "NODES [node-1 node-3] 116", "NODES [node-1 node-61] 20", "NODES [node-3 node-4] 1653", "NODES [node-3 node-61] 580", "NODES [node-61 node-62] 45",
		"ZONE [a1] 1", "ZONE [a2] 1", "REGION [a] 1",
	}
	if !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}
	if got := lost(r.GetFatalAtOnce()); len(got) != 3 || !strings.HasPrefix(got[0], "nodes node-1 node-2: FIX_COUNT before=2 count=3 pool=imap") {
		t.Errorf("%q", got)
	}
}

func TestFatalLossesAreListedOneByOneUpToAThousand(t *testing.T) {
	for n, want := range map[int][2]int{
		64:   {64, 1}, // in a cluster this small, every pair is listed: 2,016 of them
		400:  {1, 1},  // all 80,200 pairs are in one group and are listed once
		1001: {1, 0},
	} {
		c := offline(t, fmt.Sprintf("name: x\npools:\n  - {name: all, services: [imap], all: true}\nservices:\n  - {name: imap, floor: %d}\n", n),
			[]byte(fmt.Sprintf("- {id: \"node-[1-%d]\"}\n", n)))
		r := c.Survive(SurviveOptions{Pairs: true})
		var got [2]int
		for _, l := range r.GetFatal() {
			got[l.GetKind()-v1.LossKind_LOSS_KIND_NODE]++
		}
		if n == 64 {
			want = [2]int{64, 2016}
		}
		if got != want || (len(r.GetLeftOut()) != 0) != (n > maxPaired) {
			t.Errorf("%d nodes: %v are fatal, want %v; left out: %v", n, got, want, r.GetLeftOut())
		}
	}
	// 20 of the 65 nodes have imap, and no rule distinguishes them. Each loss of one
	// is listed as fatal.
	c := offline(t, "name: x\npools:\n  - {name: few, services: [imap], count: 20}\n  - {name: rest, services: [jmap], all: true}\nservices:\n  - {name: imap, floor: 20}\n",
		[]byte(`- {id: "node-[1-20]", services: [imap]}
- {id: "node-[21-65]", services: [jmap]}
`))
	if r := c.Survive(SurviveOptions{}); len(r.GetFatal()) != 20 || len(r.GetLosses()) != 2 || r.GetFatal()[19].GetAlike() != 20 {
		t.Errorf("%d fatal, %d losses", len(r.GetFatal()), len(r.GetLosses()))
	}
}
