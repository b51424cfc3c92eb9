package eligible

import (
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	v1 "roster/proto/roster/v1"
)

var now = time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)

func labels(key string, values ...string) map[string]*v1.LabelValues {
	return map[string]*v1.LabelValues{key: {Values: values}}
}

// relay returns a topology with a pool for outbound mail and a pool for mailboxes.
func relay() *v1.Topology {
	return &v1.Topology{Pools: []*v1.Pool{
		{Name: "relay", Services: []string{"smtp-outbound"}, Where: labels("egress", "yes")},
		{Name: "mailbox", Services: []string{"imap"}},
	}}
}

func mayRelay() *v1.Node {
	return &v1.Node{
		Id: "node-1", Region: "eu", Zone: "1", State: v1.NodeState_NODE_STATE_UP, Labels: map[string]string{"egress": "yes"},
		Claims: &v1.NodeClaims{Services: []*v1.ServiceClaim{{Name: "smtp-outbound"}, {Name: "imap"}}},
	}
}

// Each row changes one thing. It gives the codes for the node as a member of pool relay,
// and as a stand-in.
func TestStart(t *testing.T) {
	relayOf := func(top *v1.Topology) *v1.Pool { return top.Pools[0] }
	service := func(top *v1.Topology, s *v1.Service) { s.Name = "smtp-outbound"; top.Services = []*v1.Service{s} }
	for name, row := range map[string]struct {
		change          func(top *v1.Topology, n *v1.Node)
		member, standIn Code
	}{
		"nothing":             {func(*v1.Topology, *v1.Node) {}, Yes, Yes},
		"nodes":               {func(top *v1.Topology, _ *v1.Node) { relayOf(top).Nodes = []string{"node-[2-9]"} }, NotListed, Yes},
		"exclude":             {func(top *v1.Topology, _ *v1.Node) { relayOf(top).Exclude = []string{"node-1"} }, Excluded, Yes},
		"where: a property":   {func(_ *v1.Topology, n *v1.Node) { n.Labels["egress"] = "no" }, OutsideWhere, OutsideEveryWhere},
		"where: no label":     {func(_ *v1.Topology, n *v1.Node) { n.Labels = nil }, OutsideWhere, OutsideEveryWhere},
		"where: region":       {func(top *v1.Topology, _ *v1.Node) { relayOf(top).Where = labels("region", "us") }, OutsideWhere, Yes},
		"where: zone":         {func(top *v1.Topology, _ *v1.Node) { relayOf(top).Where = labels("zone", "2") }, OutsideWhere, Yes},
		"where: id":           {func(top *v1.Topology, _ *v1.Node) { relayOf(top).Where = labels("id", "node-2") }, OutsideWhere, Yes},
		"requires a property": {func(top *v1.Topology, _ *v1.Node) { service(top, &v1.Service{Requires: labels("disk", "ssd")}) }, LacksRequired, LacksRequired},
		"requires a region":   {func(top *v1.Topology, _ *v1.Node) { service(top, &v1.Service{Requires: labels("region", "us")}) }, LacksRequired, LacksRequired},
		"claims":              {func(_ *v1.Topology, n *v1.Node) { n.Claims.Services = n.Claims.Services[1:] }, CannotRun, CannotRun},
		"cordoned":            {func(_ *v1.Topology, n *v1.Node) { n.Settings = &v1.NodeSettings{Cordoned: true} }, Cordoned, Cordoned},
		"drained":             {func(_ *v1.Topology, n *v1.Node) { n.Settings = &v1.NodeSettings{Drain: &v1.NodeDrain{}} }, Drained, Drained},
		"down":                {func(_ *v1.Topology, n *v1.Node) { n.State = v1.NodeState_NODE_STATE_DOWN }, Down, Down},
		"suspect":             {func(_ *v1.Topology, n *v1.Node) { n.State = v1.NodeState_NODE_STATE_SUSPECT }, Suspect, Suspect},
		"observes":            {func(_ *v1.Topology, n *v1.Node) { n.Mode = v1.AgentMode_AGENT_MODE_OBSERVE }, Observes, Observes},
		"the lasting one first": {func(_ *v1.Topology, n *v1.Node) {
			n.State, n.Labels["egress"] = v1.NodeState_NODE_STATE_DOWN, "no"
		}, OutsideWhere, OutsideEveryWhere},
		"it failed lately": {func(_ *v1.Topology, n *v1.Node) {
			n.Backoffs = []*v1.Backoff{{Service: "smtp-outbound", Failures: 1, LastFailureTime: timestamppb.New(now)}}
		}, FailedLately, FailedLately},
		"another service failed": {func(_ *v1.Topology, n *v1.Node) {
			n.Backoffs = []*v1.Backoff{{Service: "imap", Failures: 1, LastFailureTime: timestamppb.New(now)}}
		}, Yes, Yes},
	} {
		t.Run(name, func(t *testing.T) {
			top, n := relay(), mayRelay()
			row.change(top, n)
			rules, err := New(top, top.Pools, []*v1.Node{n}, now, nil)
			if err != nil {
				t.Fatal(err)
			}
			node := &rules.Nodes([]*v1.Node{n})[0]
			for want, ask := range map[*Code]Ask{
				&row.member:  {Node: node, Pool: rules.Pools[0]},
				&row.standIn: {Node: node, Service: rules.Services[rules.Numbers["smtp-outbound"]]},
			} {
				if got := rules.Start(ask); got != *want {
					t.Errorf("as a member: %v, code %d, want %d", ask.Pool != nil, got, *want)
				}
				why := rules.Reasons(ask)
				if (*want == Yes) != (len(why) == 0) || len(why) > 0 && why[0].Code != *want {
					t.Errorf("as a member: %v, the reasons are %v, want %d first", ask.Pool != nil, why, *want)
				}
			}
		})
	}
}

func TestAStandInMatchesOneOfThePools(t *testing.T) {
	top, n := relay(), mayRelay()
	n.Labels = map[string]string{"disk": "ssd"}
	top.Pools = append(top.Pools, &v1.Pool{Name: "spool", Services: []string{"smtp-outbound"}, Where: labels("disk", "ssd")})
	rules, err := New(top, top.Pools, []*v1.Node{n}, now, nil)
	if err != nil {
		t.Fatal(err)
	}
	ask := Ask{Node: &rules.Nodes([]*v1.Node{n})[0], Service: rules.Services[0]}
	if got := rules.Start(ask); got != Yes {
		t.Errorf("code %d, and it matches pool spool", got)
	}
	ask.MayNotStandIn = true
	if got := rules.Start(ask); got != KeptByPool {
		t.Errorf("code %d, and its pool keeps it", got)
	}
}

// Only nodes that have the mailboxes may serve them, even while those nodes are down.
func TestMailboxesBindAServiceToTheirNodes(t *testing.T) {
	top := relay()
	holder, other := mayRelay(), mayRelay()
	holder.Id, holder.State, holder.LocalData = "node-2", v1.NodeState_NODE_STATE_DOWN, []string{"imap"}
	for _, nodes := range [][]*v1.Node{{other}, {other, holder}} {
		rules, err := New(top, top.Pools, nodes, now, nil)
		if err != nil {
			t.Fatal(err)
		}
		want := Yes
		if len(nodes) > 1 {
			want = DataElsewhere
		}
		ask := Ask{Node: &rules.Nodes(nodes)[0], Pool: rules.Pools[1]}
		if got := rules.Start(ask); got != want {
			t.Errorf("with %d nodes: code %d, want %d", len(nodes), got, want)
		}
	}
}

// Each condition on a node belongs to either OperatorOrStateBlocks or AgentBlocks, and never to both.
func TestEachNodeConditionIsAboutStateOrAgent(t *testing.T) {
	for name, change := range map[string]func(n *v1.Node){
		"well":     func(*v1.Node) {},
		"ahead":    func(n *v1.Node) { n.Ahead = &v1.SetVersion{Epoch: 2} },
		"restored": func(n *v1.Node) { n.Unconfirmed = true },
		"host":     func(n *v1.Node) { n.HostFreeze = "by hand" },
		"cordoned": func(n *v1.Node) { n.Settings = &v1.NodeSettings{Cordoned: true} },
	} {
		n := mayRelay()
		change(n)
		codes := []Code{OperatorOrStateBlocks(n), AgentBlocks(n)}
		if got := OnNode(n); !slices.Contains(codes, got) || got != Yes && !slices.Contains(codes, Yes) {
			t.Errorf("%s: %d is not one of %v", name, got, codes)
		}
	}
}

func TestEachCodeHasOneCheckOfItsKind(t *testing.T) {
	for code := Yes + 1; code <= FailedLately; code++ {
		c := conditions[code]
		ok := c.ofRecord == nil && (c.ofNode == nil) != (c.ofService == nil)
		if code >= Drained && code < Frozen {
			ok = c.ofRecord != nil && c.ofNode == nil && c.ofService == nil
		}
		if !ok || c.reason == "" {
			t.Errorf("code %d (%s) needs a reason and one check; ofRecord is for the codes from Drained up to Frozen", code, code)
		}
	}
}
