package decide

import (
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"
	"pgregory.net/rapid"

	"roster/fsm"
	"roster/fsm/whatif"
	"roster/internal/render"
	"roster/internal/slice"
	"roster/internal/zone"
	v1 "roster/proto/roster/v1"
)

// drawNode returns a node with imap in any state, and with any report that its agent can send.
func drawNode(t *rapid.T, id string) *v1.Node {
	one := func(name string, n int) bool { return rapid.IntRange(1, n).Draw(t, name) == n }
	claim := &v1.ServiceClaim{Name: "imap", Endpoints: []*v1.Endpoint{{Host: id, Port: 143}}}
	r := &v1.ServiceReport{Service: "imap", State: rapid.SampledFrom([]v1.ServiceState{serving, serving, failing, starting}).Draw(t, "state")}
	a := &v1.Assignment{Service: "imap", Pool: "all", Wanted: v1.Wanted_WANTED_SERVING}
	n := &v1.Node{
		Id: id, State: v1.NodeState_NODE_STATE_UP, Capacity: 100,
		Claims: &v1.NodeClaims{Services: []*v1.ServiceClaim{claim}}, Reports: []*v1.ServiceReport{r}, Assignments: []*v1.Assignment{a},
	}
	r.CheckFailed = r.GetState() == serving && one("check fails", 2)
	if (r.GetState() != serving || r.GetCheckFailed()) && !one("never worked", 4) {
		a.UnreadyTime = timestamppb.Now()
	}
	r.Gone = r.GetState() == failing && (a.GetUnreadyTime() == nil || one("gone", 2))
	switch rapid.IntRange(0, 9).Draw(t, "otherwise") {
	case 6:
		a.Wanted = v1.Wanted_WANTED_DRAINING
	case 7:
		n.Assignments, r.State, r.Gone, r.CheckFailed = nil, stopped, false, false
	case 8:
		n.State = v1.NodeState_NODE_STATE_DOWN
	case 9:
		n.Mode, n.NeedsPool, r.State, r.Gone, r.CheckFailed = v1.AgentMode_AGENT_MODE_OBSERVE, true, serving, false, false
		a.Pool = ""
	}
	return n
}

// agentAnswer returns what the agent of a node decides after a member's acknowledgement.
func agentAnswer(n *v1.Node, rule *whatif.Traffic, now time.Time) Answer {
	asked := Request{Unplaced: n.GetNeedsPool(), Blocked: Restraint{Observe: n.GetNeedsPool()}}
	for _, a := range n.GetAssignments() {
		asked.Wanted = a.GetWanted()
	}
	s := Standing{Claim: n.GetClaims().GetServices()[0], Report: n.GetReports()[0], Confirmed: now}
	for _, refused := range rule.Refused(n, now) {
		s.Refusal = refused
	}
	return Clients(Goal{Known: true, Services: map[string]Request{"imap": asked}}, s, now)
}

// inFile returns the nodes in the lines of a rendered file that match a pattern.
func inFile(t *rapid.T, format render.Format, traffic *v1.Traffic, pattern string) []string {
	file, err := format(traffic, render.Options{AllowOneAddress: true})
	if err != nil && slices.ContainsFunc(traffic.GetBackends()[0].GetServers(), (*v1.BackendServer).GetAssigned) {
		t.Fatal(err)
	}
	return slice.Map(regexp.MustCompile(pattern).FindAllStringSubmatch(string(file.Text), -1), func(m []string) string { return m[1] })
}

func TestAllPathsNameTheSameNodes(t *testing.T) {
	template, err := render.Template("t", []byte("{{range .Backends}}{{range .Servers}}{{if .GetsClients}}{{.Node}} {{end}}{{end}}{{end}}"))
	if err != nil {
		t.Fatal(err)
	}
	rapid.Check(t, func(t *rapid.T) {
		c := whatif.Cluster{Topology: &v1.Topology{
			Pools: []*v1.Pool{{Name: "all", Services: []string{"imap"}}}, Dns: &v1.Dns{Zone: "z.test", Ttl: durationpb.New(time.Second)},
		}}
		for i := range rapid.IntRange(1, 7).Draw(t, "nodes") {
			c.Nodes = append(c.Nodes, drawNode(t, fmt.Sprint("10.0.0.", i+1)))
		}
		c.Restraints.SafeMode = rapid.SampledFrom([]*v1.SafeMode{nil, {SilentNodeCount: 3}, {FailingNodeCount: 3}}).Draw(t, "safe mode")
		rule, now := c.Traffic(nil), time.Now()
		traffic := rule.Answer()
		if len(traffic.GetBackends()) == 0 {
			t.Skip("all nodes are unplaced")
		}
		those := func(holds func(*v1.Node) bool) []string {
			return slice.Map(slice.Filter(c.Nodes, holds), (*v1.Node).GetId)
		}
		same := func(path string, got, want []string) {
			if !slices.Equal(got, want) {
				t.Fatalf("%s has %v, want %v", path, got, want)
			}
		}
		gets := func(n *v1.Node) bool { return rule.GetsClients(n, "imap") } // endpoints have this value
		heard := func(n *v1.Node) bool { return n.GetState() == v1.NodeState_NODE_STATE_UP }
		silent := func(n *v1.Node) bool {
			return slices.ContainsFunc(fsm.Endpoints(n), func(e *v1.Endpoint) bool { return e.GetVerdict() == v1.Verdict_VERDICT_SILENT })
		}

		same("a template", inFile(t, template, traffic, `(\S+) `), those(gets))
		// A balancer checks silent nodes itself.
		checked := those(func(n *v1.Node) bool { return gets(n) || silent(n) })
		same("HAProxy", inFile(t, render.Named("haproxy"), traffic, `server (\S+) .* weight [1-9]`), slices.Concat(checked, checked)) // also in the backend without checks
		same("nginx", inFile(t, render.Named("nginx"), traffic, `fail_timeout=2s; # (\S+)`), checked)
		// A name is never empty.
		published := slice.Map(zone.Build(traffic).Addresses["imap.z.test."], netip.Addr.String)
		if len(published) == 0 {
			t.Fatal("DNS has no node")
		}
		if len(those(gets)) > 0 {
			same("DNS", published, those(gets))
		}
		// A silent agent gives no answer.
		same("the port for balancers", those(func(n *v1.Node) bool { return heard(n) && agentAnswer(n, rule, now).Admission == Takes }),
			those(func(n *v1.Node) bool { return heard(n) && gets(n) }))
		// An observer has no gate, and a drain closes the ports only after drain_delay.
		gated := func(n *v1.Node) bool {
			return heard(n) && !n.GetNeedsPool() && len(n.GetAssignments()) > 0 && n.GetAssignments()[0].GetWanted() == v1.Wanted_WANTED_SERVING
		}
		same("the gate", those(func(n *v1.Node) bool { return gated(n) && agentAnswer(n, rule, now).Gate == 0 }),
			those(func(n *v1.Node) bool { return gated(n) && gets(n) }))
	})
}
