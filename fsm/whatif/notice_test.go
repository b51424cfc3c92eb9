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

func TestAPlanTellsWhatIsUnknownAndWhatEnds(t *testing.T) {
	now := time.Unix(1893412800, 0)
	var nodes []*v1.Node
	for _, id := range []string{"node-1", "node-2", "node-3"} {
		nodes = append(nodes, &v1.Node{
			Id: id, Region: "a", Zone: "a1", Capacity: 100, Settings: &v1.NodeSettings{},
			Claims: &v1.NodeClaims{Services: []*v1.ServiceClaim{{Name: "imap"}, {Name: "webdav"}}},
		})
	}
	pool := func(service string) *v1.Pool {
		return &v1.Pool{Name: service, Services: []string{service}, Size: &v1.Pool_Count{Count: 1}}
	}
	c, err := Offline(nodes, nil, now)
	if err != nil {
		t.Fatal(err)
	}
	if c, err = c.Under(&v1.Topology{Name: "t", Pools: []*v1.Pool{pool("imap"), pool("webdav")}}); err != nil {
		t.Fatal(err)
	}
	next := pool("imap")
	next.Size = &v1.Pool_Count{Count: 2}
	next.Nodes, next.Exclude, next.Spread = []string{"node-[1-9]", "node-33"}, []string{"node-44"}, []string{"rack"}
	plan, err := c.Plan(&v1.Topology{Name: "t", Pools: []*v1.Pool{next}})
	if err != nil {
		t.Fatal(err)
	}
	var short []string
	for _, s := range plan.GetShortages() {
		if s.GetPool() != "" {
			short = append(short, reasons.Key(s.GetReason()))
		}
	}
	if got, want := strings.Join(short, "\n"), "NODES_NOT_REGISTERED key=nodes nodes=node-33 pool=imap similar=node-3"; got != want {
		t.Errorf("short: %s, not %s", got, want)
	}
	result := strings.Join(reasons.Keys(plan.GetNotices()), "\n")
	for _, want := range []string{
		"NODES_NOT_REGISTERED key=exclude nodes=node-44 pool=imap",
		"SPREAD_LABEL_MISSING label=rack pool=imap",
		"SERVICE_ENDS service=webdav",
	} {
		if !strings.Contains(result, want) {
			t.Errorf("%q is not result:\n%s", want, result)
		}
	}
}

func TestAPoolInAZoneThatSeveralRegionsHaveIsNoticed(t *testing.T) {
	c := offline(t, "name: x\npools:\n  - {name: x, services: [imap], all: true}\n", []byte(`
- {id: eu-1, region: eu, zone: "1"}
- {id: us-1, region: us, zone: "1"}
- {id: us-2, region: us, zone: "2"}
`))
	for where, want := range map[string]bool{`{zone: "1"}`: true, `{zone: "2"}`: false, `{region: us, zone: "1"}`: false} {
		top, err := topology.Parse("t", []byte("name: x\npools:\n  - {name: x, services: [imap], all: true, where: "+where+"}\n"))
		if err != nil {
			t.Fatal(err)
		}
		plan, err := c.Plan(top)
		if err != nil {
			t.Fatal(err)
		}
		noticed := slices.ContainsFunc(plan.GetNotices(), func(r *v1.Reason) bool { return r.GetCode() == reasons.ZoneInSeveralRegions })
		if noticed != want {
			t.Errorf("where %s: %v", where, reasons.Texts(plan.GetNotices()))
		}
	}
}
