package whatif

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"roster/fsm/topology"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// Three nodes must serve pop3, but only two can. Its floor is therefore not in
// force, but the service can still be lost.
func TestAServiceIsLostWhoseFloorWasNeverReached(t *testing.T) {
	c := offline(t, `name: never
pools:
  - {name: pop, services: [pop3], weight: 1, where: {zone: c1}}
services:
  - {name: pop3, floor: 3}
survives: {nodes: 2, zones: 1}
`, []byte(`
- {id: "node-[1-3]", zone: a1}
- {id: "node-[7-8]", zone: c1}
`))
	r := c.Survive(SurviveOptions{Pairs: true})
	var got []string
	for _, l := range r.GetFatalAtOnce() {
		s := l.GetServices()[0]
		got = append(got, fmt.Sprintf("%s: %d, %d, %d, floor %d", strings.Join(l.GetLost(), " "), s.GetBefore(), s.GetReady(), s.GetRecovered(), s.GetFloor()))
	}
	if want := []string{"node-7 node-8: 2, 0, 0, floor 0", "c1: 2, 0, 0, floor 0"}; !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}
	if unkept := reasons.Keys(r.GetUnkept()); len(unkept) != 2 || !strings.HasPrefix(unkept[1], "PROMISE_BROKEN count=1 promise=zones (LOSS_NOT_SURVIVED place=zone=c1 (SERVICE_LOST services=pop3)") {
		t.Errorf("%q", unkept)
	}
	if unkept, err := c.BrokenPromises(c.Topology); err != nil || !slices.Equal(reasons.Keys(unkept), reasons.Keys(r.GetUnkept())) {
		t.Errorf("%q, %v", unkept, err)
	}
	if o := c.Survivability(); !o.GetAnyNode() || o.GetAnyZone() {
		t.Errorf("%v", o)
	}
}

func TestALossInAPartOfTheNodesNamesThePartApart(t *testing.T) {
	c := offline(t, `name: parts
pools:
  - {name: mail, services: [imap], all: true}
services:
  - {name: imap, floor: 1, floors: [{min: 1, per: zone}]}
`, topology.ExampleNodes())
	result, err := c.Simulate([]string{"zone:a1"}, false)
	if err != nil {
		t.Fatal(err)
	}
	all := c.Survive(SurviveOptions{}).GetLosses()
	for _, services := range [][]string{partsOf(all[0]), partsOf(result.GetLoss()), partsOf(result.GetStages()[1])} {
		if !slices.Equal(services[:3], []string{"imap", "imap region=a,zone=a1", "imap region=a,zone=a2"}) {
			t.Errorf("%q", services)
		}
	}
}

func partsOf(of interface{ GetServices() []*v1.ServiceLoss }) []string {
	var parts []string
	for _, s := range of.GetServices() {
		parts = append(parts, strings.TrimSpace(s.GetService()+" "+s.GetPart()))
	}
	return parts
}

// `roster dev` uses shorter durations than a topology file may contain. A fix
// must be found all the same.
func TestAFixIsNamedWhereNodesAreDownSooner(t *testing.T) {
	c := offline(t, "name: files\npools:\n  - {name: files, services: [webdav], count: 2}\n", []byte(`[{id: "node-[1-4]"}]`))
	c.Topology = proto.CloneOf(c.Topology)
	c.Topology.Policy.DownAfter = durationpb.New(2 * time.Second)
	if topology.Validate(c.Topology) == nil {
		t.Fatal("a file may ask for it")
	}
	want := []string{"nodes node-1 node-2: FIX_COUNT before=2 count=3 pool=files"}
	if got := lost(c.Survive(SurviveOptions{Pairs: true}).GetFatalAtOnce()); !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}
}

// A node that is only down need not be bought.
func TestTheFirstFixIsToStartWhatIsDown(t *testing.T) {
	c := offline(t, "name: two\npools:\n  - {name: mail, services: [imap], all: true}\n", []byte(`[{id: "node-[1-2]"}]`))
	c.Nodes[1] = proto.CloneOf(c.Nodes[1])
	c.Nodes[1].State = v1.NodeState_NODE_STATE_DOWN
	got := lost(c.Survive(SurviveOptions{}).GetFatalAtOnce())
	if len(got) != 1 || !strings.HasPrefix(got[0], "node node-1: FIX_START_NODES nodes=node-2") {
		t.Errorf("%q", got)
	}
}

func TestOneMoreNodeIsEnoughForAPoolOfAll(t *testing.T) {
	c := offline(t, "name: two\npools:\n  - {name: mail, services: [imap, jmap], all: true}\n", []byte(`[{id: "node-[1-2]"}]`))
	want := []string{"nodes node-1 node-2: FIX_ADD_NODE node=node-1"}
	if got := lost(c.Survive(SurviveOptions{Pairs: true}).GetFatalAtOnce()); !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}
}

func TestWhatIsLostSaysOfWhatKindItIs(t *testing.T) {
	c := example(t, "geographic")
	for fail, want := range map[string]string{
		"node-3,node:node-1":              "NODES node-1 node-3",
		"zone:a1":                         "ZONE a1",
		"zone:c1,zone:a1":                 "UNSPECIFIED zone:a1 zone:c1",
		"node-3,zone:c1,region:b,zone:c1": "UNSPECIFIED region:b zone:c1 node:node-3",
	} {
		result, err := c.Simulate(strings.Split(fail, ","), false)
		if err != nil {
			t.Fatal(err)
		}
		if got := result.GetLoss().GetKind().String()[10:] + " " + strings.Join(result.GetLoss().GetLost(), " "); got != want {
			t.Errorf("%s: %s, want %s", fail, got, want)
		}
	}
}

// In an offline cluster, no service really started. Explain must therefore not
// say since when it serves.
func TestHypotheticalAssignmentsHaveNoChangeTime(t *testing.T) {
	r, err := example(t, "geographic").Explain("imap", "node-1")
	if err != nil || reasons.Key(r.GetPresent()) != "SERVICE_ON_NODE node=node-1 pool=a-imap service=imap state=serving wanted=serving" {
		t.Errorf("%v, %v", r, err)
	}
}
