package status

import (
	"slices"
	"strings"
	"testing"

	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/status/problems"
)

func TestStatusNamesPushShardsWithSeveralProcessesOrNone(t *testing.T) {
	type change = func(*v1.Node)
	node := func(id string, total uint32, shards []uint32, changes ...change) *v1.Node {
		n := &v1.Node{Id: id, State: v1.NodeState_NODE_STATE_UP, Daemons: []*v1.DaemonReport{{
			Name: "stalwart", Running: true, StoreUse: &v1.StoreUse{Store: "sql"}, Push: &v1.PushShards{Total: total, Shards: shards},
		}}}
		for _, c := range changes {
			c(n)
		}
		return n
	}
	lists := func(daemon string, state v1.ServiceState) change {
		return func(n *v1.Node) {
			n.Claims = &v1.NodeClaims{Services: []*v1.ServiceClaim{{Name: "push", Daemon: daemon}}}
			n.Reports = []*v1.ServiceReport{{Service: "push", State: state}}
		}
	}
	listed, starts := lists("stalwart", v1.ServiceState_SERVICE_STATE_STOPPED), lists("stalwart", v1.ServiceState_SERVICE_STATE_STARTING)
	sends := func(n *v1.Node) {
		lists("stalwart", v1.ServiceState_SERVICE_STATE_SERVING)(n)
		n.Claims.Services[0].Task, n.Assignments = true, []*v1.Assignment{{Service: "push", Wanted: v1.Wanted_WANTED_SERVING}}
	}
	down := func(n *v1.Node) { n.State = v1.NodeState_NODE_STATE_DOWN }
	old := func(n *v1.Node) { n.Daemons[0].Push.NeedsRestart = true }
	unknown := func(n *v1.Node) { n.Daemons[0].Push = nil }
	otherStore := func(n *v1.Node) { n.Daemons[0].StoreUse.Store = "other" }
	one, two, both := []uint32{1}, []uint32{2}, []uint32{1, 2}
	for name, c := range map[string]struct {
		nodes []*v1.Node
		want  []string
		fails bool
	}{
		"one node":                {nodes: []*v1.Node{node("a", 1, one)}},
		"no shards":               {nodes: []*v1.Node{node("a", 1, one), node("b", 1, one)}, want: []string{"PUSH_REPEATED 1 a,b"}},
		"two stores":              {nodes: []*v1.Node{node("a", 1, one), node("b", 1, one, otherStore)}},
		"by hand":                 {nodes: []*v1.Node{node("a", 2, one), node("b", 2, two), node("c", 2, nil)}},
		"by hand, one is lost":    {nodes: []*v1.Node{node("a", 2, one), node("b", 2, two, down)}, want: []string{"PUSH_MISSING 2"}},
		"by hand, both faults":    {nodes: []*v1.Node{node("a", 2, one), node("b", 2, one)}, want: []string{"PUSH_MISSING 2", "PUSH_REPEATED 1 a,b"}},
		"an older agent":          {nodes: []*v1.Node{node("a", 2, one), node("b", 0, nil, unknown)}, want: []string{"PUSH_MISSING 2 b"}},
		"only older agents":       {nodes: []*v1.Node{node("a", 0, nil, unknown), node("b", 0, nil, unknown)}},
		"a huge total":            {nodes: []*v1.Node{node("a", 1<<32-1, one)}, want: []string{"PUSH_MISSING 2,3,4,5,6,7,8,9,10,11"}},
		"the service":             {nodes: []*v1.Node{node("a", 2, both, listed), node("b", 2, nil, listed)}},
		"the service is lost":     {nodes: []*v1.Node{node("a", 2, both, listed, down), node("b", 2, nil, listed)}, want: []string{"PUSH_MISSING 1,2"}, fails: true},
		"the service starts":      {nodes: []*v1.Node{node("a", 2, nil, starts), node("b", 2, nil, listed)}},
		"the service has started": {nodes: []*v1.Node{node("a", 2, nil, sends), node("b", 2, nil, listed)}},
		"more shards than it has": {nodes: []*v1.Node{node("a", 3, both, sends)}, want: []string{"PUSH_MISSING 3"}, fails: true},
		"an old process":          {nodes: []*v1.Node{node("a", 2, []uint32{1, 2, 1}, listed, old), node("b", 2, nil, listed)}, want: []string{"PUSH_REPEATED 1 a a"}},
		"an own service":          {nodes: []*v1.Node{node("a", 2, one, lists("own", v1.ServiceState_SERVICE_STATE_STARTING))}, want: []string{"PUSH_MISSING 2"}},
	} {
		found := problems.Link(pushProblems(c.nodes))
		all, fails := found.Sentences(), found.State() != ok
		var got []string
		for _, r := range all {
			a := r.GetArgs()
			got = append(got, strings.Join(strings.Fields(strings.Join([]string{r.GetCode(), a["shard"], a["shards"], a["nodes"], a["old"], a["unknown"]}, " ")), " "))
			t.Log(reasons.Text(r))
		}
		if !slices.Equal(got, c.want) || fails != c.fails {
			t.Errorf("%s: %q, fails %v; want %q, fails %v", name, got, fails, c.want, c.fails)
		}
	}
}
