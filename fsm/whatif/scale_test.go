package whatif

import (
	"slices"
	"strings"
	"testing"
	"time"

	"roster/fsm/topology"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

const scaledPools = `name: t
pools:
  - {name: mailbox, services: [imap], scale: {metric: sessions, target: 2000, min: 1, max: 9}}
  - {name: web, services: [jmap], all: true}
services: [{name: jmap, floor: 3}]
`

func scaledTopology(t *testing.T, replacements ...string) *v1.Topology {
	t.Helper()
	top, err := topology.Parse("t.yaml", []byte(strings.NewReplacer(replacements...).Replace(scaledPools)))
	if err != nil {
		t.Fatal(err)
	}
	return top
}

func TestAPoolThatGetsScaleKeepsItsNodesAndThePlanShowsTheWorstCase(t *testing.T) {
	counted := scaledTopology(t, "scale: {metric: sessions, target: 2000, min: 1, max: 9}", "count: 4")
	c, err := Offline(topology.SampleNodes(10), counted, time.Unix(1e9, 0))
	if err != nil {
		t.Fatal(err)
	}
	plan, err := c.Plan(scaledTopology(t))
	want := []*v1.Reason{
		reasons.New(reasons.PoolScales, "pool", "mailbox", "size", "4", "most", "7", "max", "9"),
		reasons.New(reasons.PoolMayShrink, "pool", "web", "size", "6", "least", "3"),
	}
	if err != nil || len(plan.GetWaves()) > 0 || !slices.Equal(reasons.Keys(plan.GetNotices()), reasons.Keys(want)) {
		t.Errorf("%v, %v", plan, err)
	}
}

func TestSurvivesCountsTheSmallestSizeOfANewPoolAndNamesItsMin(t *testing.T) {
	c, err := Offline(topology.SampleNodes(10), nil, time.Unix(1e9, 0))
	if err != nil {
		t.Fatal(err)
	}
	unkept, err := c.BrokenPromises(scaledTopology(t, "services: [{", "survives: {nodes: 1}\nservices: [{"))
	if err != nil || len(unkept) != 1 || !slices.ContainsFunc(unkept[0].GetDetails(), func(r *v1.Reason) bool { return r.GetCode() == reasons.FixScale }) {
		t.Errorf("%v, %v", unkept, err)
	}
	// A floor raises the smallest size.
	unkept, err = c.BrokenPromises(scaledTopology(t, "services: [{", "survives: {nodes: 1}\nservices: [{name: imap, floor: 2}, {"))
	if err != nil || len(unkept) != 0 {
		t.Errorf("with a floor: %v, %v", unkept, err)
	}
}

func TestASizeInForceLeavesRoomForTheMinimumsOfANewTopology(t *testing.T) {
	c, err := Offline(topology.SampleNodes(10), scaledTopology(t), time.Unix(1e9, 0))
	if err != nil {
		t.Fatal(err)
	}
	c.Sizes = []*v1.PoolSize{{Pool: "mailbox", Size: 7}}
	after, err := c.Under(scaledTopology(t, "all: true", "all: true, min: 5"))
	if err != nil {
		t.Fatal(err)
	}
	r, err := after.Resizer()
	if err != nil || r.Now.Pools["mailbox"].Nodes != 5 || r.Now.Pools["web"].Nodes != 5 {
		t.Errorf("%+v, %v", r.Now, err)
	}
}
