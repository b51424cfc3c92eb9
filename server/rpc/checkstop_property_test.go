package rpc

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"roster/fsm"
	"roster/fsm/placement"
	"roster/fsm/planner"
	"roster/fsm/rollout"
	"roster/integration/rig/fixture"
	"roster/internal/maintenance"
	"roster/internal/node"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/leader"
	"roster/server/leader/stop"
	"roster/server/rpc/rpcerror"
)

// knownMembers gives a maintenance the members that the other calls see.
type knownMembers struct {
	maintenanceMembers
	*fakeVoters
}

func (knownMembers) Leader() string     { return "" }
func (m knownMembers) Voters() []string { return m.voters() }
func (m knownMembers) Unavailable(ctx context.Context, ids []string) []string {
	return m.unavailable(ctx, ids)
}

// drawCluster returns a cluster with one pool for each store, in which some nodes are spare, sick,
// down or draining, and members may be silent. n-0 is up, and serves or is sick.
func drawCluster(t *testing.T, r *rapid.T) *testAPI {
	l, serving, file := serveUntil(t, r.Cleanup), map[string][]string{}, "name: t\npools:\n"
	stores := rapid.SampledFrom([][]string{{"a"}, {"a", "b"}, {""}, {node.Local}}).Draw(r, "stores")
	count := rapid.IntRange(1, 6).Draw(r, "nodes")
	for i := range count {
		id, claims, store := fmt.Sprint("n-", i), fixture.Claims("imap"), rapid.SampledFrom(stores).Draw(r, "store")
		claims.Labels, claims.Services[0].Storage, claims.Services[0].Endpoints[0].Host = map[string]string{"store": "s" + store}, store, fmt.Sprint("10.0.0.", i+1)
		if i > 0 && rapid.IntRange(0, 2).Draw(r, "header") == 0 {
			claims.Services[0].Endpoints[0].ProxyProtocol = v1.ProxyProtocol_PROXY_PROTOCOL_V2
		}
		l.log.RegisterAs(id, fixture.Instance(id), claims)
		if i == 0 || rapid.IntRange(0, 3).Draw(r, "serves") > 0 {
			serving["s"+store] = append(serving["s"+store], id)
		}
	}
	pools := slices.Sorted(maps.Keys(serving))
	for _, pool := range pools {
		file += fmt.Sprintf("  - {name: %s, services: [imap], where: {store: %[1]s}, count: %d}\n", pool, len(serving[pool]))
	}
	file += rapid.SampledFrom([]string{"", "dns: {zone: cluster.test}\n"}).Draw(r, "dns")
	l.log.Apply(file + fmt.Sprintf("services: [{name: imap, floor: %d}]\n", rapid.IntRange(0, min(3, len(serving[pools[0]]))).Draw(r, "floor")))
	for _, pool := range pools {
		l.serves("imap", pool, serving[pool]...)
	}
	l.settle()
	l.members.voting = []string{"id-1", "id-2", "id-3"}
	for i, id := range l.members.voting {
		host := fmt.Sprint("10.0.0.", i+rapid.IntRange(1, 2).Draw(r, "host"))
		l.put(&v1.Member{Id: id, Name: "m" + id, Address: fmt.Sprint(host, ":741", i), RaftAddress: fmt.Sprint(host, ":740", i)})
		if rapid.IntRange(0, 5).Draw(r, "silent") == 0 {
			l.members.silent = append(l.members.silent, id)
		}
	}
	disturb(l, "n-0", rapid.SampledFrom([]string{"", "", "sick"}).Draw(r, "own fault"))
	for i := 1; i < count; i++ {
		disturb(l, fmt.Sprint("n-", i), rapid.SampledFrom([]string{"", "", "", "down", "sick", "drain"}).Draw(r, "fault"))
	}
	return l
}

func disturb(l *testAPI, id, how string) {
	switch how {
	case "down":
		l.log.SetState(id, v1.NodeState_NODE_STATE_DOWN)
	case "drain":
		l.log.Must(fsm.Command(&storev1.DrainNode{Id: id, Drained: true}))
	case "sick":
		reports := fixture.Reports(l.node(id))
		for _, report := range reports {
			report.CheckFailed = true
		}
		l.log.Must(fsm.Command(&storev1.ReportNode{Id: id, Instance: fixture.Instance(id), ReportedGeneration: l.node(id).GetGeneration(), Reports: reports}))
	}
}

// empties reports whether the rollout stops the service of a node. A plan would assume consent to break floors.
func empties(l *testAPI, node string) bool {
	state := l.log.Machine.State()
	cluster := planner.Cluster(state, state.Effective(), state.Time())
	target, err := placement.Place(cluster.Placement(cluster.Topology))
	l.must(err)
	plan, _ := rollout.Forward(cluster.Rollout(cluster.Topology, target))
	return slices.ContainsFunc(rollout.PlanMoves(plan), func(m *v1.Move) bool { return m.GetNode() == node && m.GetAction() == v1.Action_ACTION_STOP })
}

// objects reports whether the answer to a drain says that the node may not stop.
func objects(drain *v1.DrainNodeResponse) bool {
	return len(stop.Only(slices.Concat(drain.GetWarnings(), drain.GetNotices()), reasons.DrainWaits, reasons.StopUnderFloor, reasons.StopBreaksQuorum)) > 0
}

// The page sends the same request as `ok-to-stop --drain`. A grant asks what the plan asks.
func TestAllWhoAskWhetherANodeMayStopGetTheSameAnswer(t *testing.T) {
	said := map[bool]int{}
	rapid.Check(t, func(r *rapid.T) {
		l, ctx, node := drawCluster(t, r), t.Context(), []string{"n-0"}
		state := l.log.Machine.State()
		now, err := l.nodes().CheckStop(ctx, &v1.CheckStopRequest{Nodes: node})
		l.must(err)
		drained, err := l.nodes().CheckStop(ctx, &v1.CheckStopRequest{Nodes: node, Drain: true})
		l.must(err)
		yes, why := drained.GetOk(), reasons.Keys(drained.GetReasons())
		said[yes]++
		alone := !slices.ContainsFunc(state.Nodes(), func(n *v1.Node) bool { return n.GetSettings().GetDrain() != nil })
		if now.GetOk() && alone && !yes {
			r.Fatalf("it may stop at once, but not after a drain: %v", why)
		}

		settings, _ := maintenance.Settings(&v1.MaintenanceSettings{Work: maintenance.Command})
		plan := leader.PlanMaintenance(ctx, state, state.Effective(), knownMembers{fakeVoters: l.members}, nil, []*v1.Node{l.node("n-0")}, settings, state.Time())
		if against := plan.GetObstacles(); len(against) == 0 != yes {
			r.Fatalf("ok-to-stop says %v %v, and a maintenance %v", yes, why, reasons.Keys(against))
		}

		drain, err := l.nodes().DrainNode(ctx, &v1.DrainNodeRequest{RequestId: l.RequestID(), Id: "n-0"})
		if err != nil && !rpcerror.Is(err, rpcerror.NeedsAllowStop) {
			r.Fatal(err)
		}
		waits := len(stop.Only(drain.GetWarnings(), reasons.DrainWaits)) > 0
		if (err != nil || objects(drain)) == yes {
			r.Fatalf("ok-to-stop says %v %v, and a drain %v %v", yes, why, drain, err)
		}
		if err == nil && alone && empties(l, "n-0") == waits {
			r.Fatalf("the drain waits: %v %v, but the rollout differs", waits, why)
		}
	})
	if t.Logf("yes %d times, and no %d times", said[true], said[false]); said[true] == 0 || said[false] == 0 {
		t.Error("the property saw only one answer")
	}
}

func TestAMemberOnAGrantedHostIsNotCalledSilent(t *testing.T) {
	l := threeByThree(t)
	state := l.log.Machine.State()
	granted := &v1.Maintenance{State: maintenance.Running, Nodes: []*v1.MaintenanceNode{{Node: "n-2", Phase: maintenance.Working, Members: []string{"id-2"}}}}
	answer, err := stop.Site{
		Cluster: planner.Cluster(state, state.Effective(), state.Time()), Maintenance: granted, Voters: l.members.voting,
		Unavailable: func() []string { return nil }, On: func(...*v1.Node) []string { return []string{"id-1"} },
	}.Check(stop.Question{Nodes: []string{"n-1"}})
	l.must(err)
	if got, want := reasons.Keys(answer.Against), "STOP_BREAKS_QUORUM answering=1 granted=m2 members=m1 needed=2 spare=true voters=3"; !slices.Equal(got, []string{want}) {
		t.Errorf("%v", got)
	}
}

func TestACommandThatOutlivesAnAbortStillCounts(t *testing.T) {
	l := threeByThree(t)
	state := l.log.Machine.State()
	cluster := planner.Cluster(state, state.Effective(), state.Time())
	aborted := &v1.Maintenance{
		State: v1.MaintenanceState_MAINTENANCE_STATE_ABORTED, Settings: byCommand,
		Nodes: []*v1.MaintenanceNode{{Node: "n-2", Phase: maintenance.Working, Members: []string{"id-2"}}},
	}
	for _, drain := range []*v1.NodeDrain{{Maintenance: 1}, nil} {
		n := node.Copy(l.node("n-2"))
		n.Settings = &v1.NodeSettings{Drain: drain}
		cluster.Nodes = []*v1.Node{l.node("n-1"), n}
		site := stop.Site{
			Cluster: cluster, Maintenance: aborted, Voters: l.members.voting,
			Unavailable: func() []string { return nil }, On: func(...*v1.Node) []string { return []string{"id-1"} },
		}
		other, err := site.Check(stop.Question{Nodes: []string{"n-1"}})
		l.must(err)
		own, err := site.Check(stop.Question{Nodes: []string{"n-2"}})
		l.must(err)
		if open := drain != nil; len(stop.Only(other.Against, reasons.StopBreaksQuorum)) > 0 != open || len(stop.Only(own.Warnings, reasons.CommandMayRun)) > 0 != open {
			t.Errorf("with the drain %v: against another host %v, and warnings %v", drain, reasons.Keys(other.Against), reasons.Keys(own.Warnings))
		}
	}
}

func TestTheLastNodeThatDNSCanPublishStays(t *testing.T) {
	for dns, stays := range map[string]bool{"": false, "dns: {zone: cluster.test}": true} {
		l := serve(t)
		for i, header := range []v1.ProxyProtocol{v1.ProxyProtocol_PROXY_PROTOCOL_UNSPECIFIED, v1.ProxyProtocol_PROXY_PROTOCOL_V2} {
			id, claims := fmt.Sprint("n-", i), fixture.Claims("imap")
			claims.Services[0].Endpoints[0].Host, claims.Services[0].Endpoints[0].ProxyProtocol = fmt.Sprint("10.0.0.", i+1), header
			l.log.RegisterAs(id, fixture.Instance(id), claims)
		}
		l.log.Apply("name: t\npools: [{name: p, services: [imap], all: true}]\nservices: [{name: imap, floor: 1}]\n" + dns)
		l.serves("imap", "p", "n-0", "n-1")
		l.settle()
		answer, err := l.nodes().CheckStop(t.Context(), &v1.CheckStopRequest{Nodes: []string{"n-0"}})
		l.must(err)
		if named := len(stop.Only(answer.GetReasons(), reasons.LastNodeInDNS)) > 0; answer.GetOk() == stays || named != stays {
			t.Errorf("with %q, the answer is %v", dns, answer)
		}
		disturb(l, "n-0", "drain")
		if empties(l, "n-0") == stays {
			t.Errorf("with %q, the rollout keeps the node: %t", dns, !stays)
		}
	}
}

func TestADrainDoesNotWaitForAnOutageThatIsAccepted(t *testing.T) {
	rapid.Check(t, func(r *rapid.T) {
		l := drawCluster(t, r)
		drain, err := l.nodes().DrainNode(t.Context(), &v1.DrainNodeRequest{RequestId: l.RequestID(), Id: "n-0", AllowStop: true})
		l.must(err)
		for _, wait := range stop.Only(drain.GetWarnings(), reasons.DrainWaits) {
			if len(stop.Outages(wait.GetDetails())) > 0 {
				r.Fatal(wait)
			}
		}
	})
}
