package health

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/internal/node"
	"roster/internal/slice"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

var drainedAt = time.Unix(1000, 0)

// nodesOf returns a node that serves imap for each word. A word has properties joined by "+", and may
// end with @STORE.
func nodesOf(words string) (nodes []*v1.Node) {
	for i, word := range strings.Fields(words) {
		properties, store, _ := strings.Cut(word, "@")
		a := &v1.Assignment{Service: "imap", Wanted: v1.Wanted_WANTED_SERVING}
		check := &v1.Signal{Name: Works, Value: True, Passed: true}
		r := &v1.ServiceReport{Service: "imap", State: v1.ServiceState_SERVICE_STATE_SERVING, Signals: []*v1.Signal{check}}
		n := &v1.Node{
			Id: fmt.Sprint(i), State: v1.NodeState_NODE_STATE_UP, Assignments: []*v1.Assignment{a}, Reports: []*v1.ServiceReport{r},
			Claims: &v1.NodeClaims{Services: []*v1.ServiceClaim{{Name: "imap", Storage: store}}},
		}
		for property := range strings.SplitSeq(properties, "+") {
			map[string]func(){
				"good":         func() {},
				"no-check":     func() { r.Signals = nil },
				"part":         func() { check.Name = PartSignal("lookup") },
				"not-tried":    func() { check.Value, check.Passed, check.Detail = NotApplicable, false, "a rate limit" },
				"added":        func() { check.Added = true },
				"unknown":      func() { check.Value = NoResult },
				"never-passed": func() { check.Value, check.Passed = False, false },
				"sick":         func() { check.Value, r.CheckFailed, a.UnreadyTime = False, true, timestamppb.New(drainedAt) },
				"expired":      func() { r.Certificate = v1.Validity_VALIDITY_EXPIRED },
				"unchecked":    func() { r.Unchecked = true },
				"suspect":      func() { n.State = v1.NodeState_NODE_STATE_SUSPECT },
				"down":         func() { n.State = v1.NodeState_NODE_STATE_DOWN },
				"idle":         func() { n.Assignments, r.State = nil, v1.ServiceState_SERVICE_STATE_STOPPED },
				"unplaced":     func() { n.NeedsPool, n.Mode = true, v1.AgentMode_AGENT_MODE_OBSERVE },
				"new":          func() { a.ChangeTime = timestamppb.New(drainedAt) },
			}[property]()
		}
		nodes = append(nodes, n)
	}
	return nodes
}

func TestWhoMayLeave(t *testing.T) {
	for _, c := range []struct {
		nodes string // the first one is drained
		floor uint32
		want  []HoldKind
	}{
		{"good good", 1, nil},
		{"good no-check", 1, nil},
		{"good good", 2, []HoldKind{BelowFloor}},
		{"good good unknown", 2, []HoldKind{WorseForFloor}},
		{"unknown good expired", 2, []HoldKind{WorseForFloor}},
		{"unknown good unknown", 2, nil},
		{"never-passed never-passed", 1, nil},
		{"expired expired", 1, nil},
		{"good unknown good+new", 2, nil},
		{"good unknown+new good+new", 2, []HoldKind{WorseForFloor}},
		{"good@a unknown@a good@b", 1, []HoldKind{WorseForStore}},
		{"good@a good@b", 1, []HoldKind{LastOfStore}},
		{"good@a good", 1, nil},
		{"good@local good@local", 1, []HoldKind{LastOfStore}},
		{"unknown suspect", 0, []HoldKind{LastOfStore}},
		{"unchecked unchecked", 1, []HoldKind{FirstCheck}},
		{"good good sick sick", 1, []HoldKind{WorseForStore}},
		{"sick good", 2, nil},
		{"sick down", 1, []HoldKind{LastOfStore}},
		{"down sick", 1, nil},
	} {
		nodes := nodesOf(c.nodes)
		nodes[0].Settings = &v1.NodeSettings{Drain: &v1.NodeDrain{CreateTime: timestamppb.New(drainedAt)}}
		cluster := Cluster{
			Nodes: nodes, Floors: map[string]*storev1.FloorInForce{"imap": {Floor: c.floor}},
			FloorsOf: func(_ *v1.Node, service string) []string { return []string{service} },
		}
		d, first := cluster.Departure("imap"), func(n *v1.Node) bool { return n == nodes[0] }
		for way, holds := range map[string][]Hold{"alone": d.Holds(nodes[0]), "again": d.Holds(nodes[0]), "together": cluster.HoldsTogether(first)} {
			if got := slice.Map(holds, func(h Hold) HoldKind { return h.Kind }); !slices.Equal(got, c.want) {
				t.Errorf("%s with floor %d, %s: %v, want %v", c.nodes, c.floor, way, holds, c.want)
			}
		}
	}
}

func TestACheckCountsOnceItHasPassedInTheGroup(t *testing.T) {
	for other, want := range map[string]Grade{
		"good@a": Impaired, "sick@a": Impaired, "down@a": Impaired, "idle@a": Impaired, "sick+no-check@a": Impaired,
		"never-passed@a": Unknown, "no-check@a": Unknown, "good@b": Unknown, "unplaced@a": Unknown,
	} {
		nodes := nodesOf("never-passed@a " + other)
		r := nodes[0].GetReports()[0]
		r.Signals[0].PassedElsewhere = true // only members may say that
		Complete(r, nodes[0], func() Passes { return FindPasses(nodes) })
		if got := Of(nodes[0], "imap").Grade; got != want || node.Serves(r) != (want == Unknown) {
			t.Errorf("beside %s: %v with %v", other, got, r)
		}
		if passes := FindPasses(nodes[:1]); len(passes.ever) > 0 {
			t.Errorf("beside %s, its own report proves %v", other, passes)
		}
	}
}

func TestTheManualHasEverySignalWithItsGrade(t *testing.T) {
	page, err := os.ReadFile("../../docs/reference/health.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range signals {
		if row := "(?m)^\\| `" + s.name + "` \\|[^|]+\\| `" + s.ifFalse.String() + "`"; !regexp.MustCompile(row).Match(page) {
			t.Errorf("no row matches %s", row)
		}
	}
}
