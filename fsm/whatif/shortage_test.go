package whatif_test

import (
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/fsm/topology"
	"roster/fsm/whatif"
	"roster/internal/explain"
	v1 "roster/proto/roster/v1"
)

func TestTheFixOfAShortageEndsItsCause(t *testing.T) {
	now := time.Unix(1e9, 0)
	down := func(n *v1.Node) { n.State = v1.NodeState_NODE_STATE_DOWN }
	backoff := func(n *v1.Node) {
		n.Backoffs = []*v1.Backoff{{Service: "imap", Failures: 1, LastFailureTime: timestamppb.New(now)}}
	}
	for name, c := range map[string]struct {
		size   string
		change func(*v1.Node)
		fix    string
	}{
		"dead nodes":            {"count: 5", down, "bring back"},
		"a backoff":             {"count: 4", backoff, "`roster node retry node-"},
		"a backoff and a share": {"weight: 1", backoff, "`roster node retry "},
		"two shares":            {"weight: 4}, {name: web, services: [jmap], weight: 1", backoff, "`roster node retry "},
		"too large anyway":      {"count: 6", down, "add nodes"},
	} {
		top, err := topology.Parse("t", []byte("{name: t, pools: [{name: mail, services: [imap], "+c.size+"}]}"))
		if err != nil {
			t.Fatal(err)
		}
		cluster := &whatif.Cluster{Nodes: topology.SampleNodes(5), Now: now}
		for _, n := range cluster.Nodes {
			n.State = v1.NodeState_NODE_STATE_UP
		}
		c.change(cluster.Nodes[0])
		c.change(cluster.Nodes[1])
		plan, err := cluster.Plan(top)
		if got := explain.ShortageFix(plan); err != nil || !strings.Contains(got, c.fix) {
			t.Errorf("%s: the fix is %q (%v)", name, got, err)
		}
		if blamesTheFile := len(explain.ShortageConflicts(plan)) > 0; blamesTheFile != (c.fix == "add nodes") {
			t.Errorf("%s: the conflicts are %v", name, plan.GetConflicts())
		}
	}
}
