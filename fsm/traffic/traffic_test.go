package traffic

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/fsm/effect"
	"roster/fsm/floor"
	"roster/internal/health"
	"roster/internal/node"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

var began = time.Unix(1000, 0)

// nodesOf returns a node for each word. A word is a state, and may end with @STORE.
func nodesOf(words string) (nodes []*v1.Node) {
	for i, word := range strings.Fields(words) {
		state, store, _ := strings.Cut(word, "@")
		a := &v1.Assignment{Service: "imap", Wanted: v1.Wanted_WANTED_SERVING, UnreadyTime: timestamppb.New(began)}
		r := &v1.ServiceReport{Service: "imap", State: v1.ServiceState_SERVICE_STATE_SERVING, CheckFailed: state == "sick"}
		n := &v1.Node{
			Id: fmt.Sprint(i), State: v1.NodeState_NODE_STATE_UP, Assignments: []*v1.Assignment{a}, Reports: []*v1.ServiceReport{r},
			Claims: &v1.NodeClaims{Services: []*v1.ServiceClaim{{Name: "imap", Storage: store}}},
		}
		switch state {
		case "failing", "dead", "retried", "broken":
			r.State, r.Gone = v1.ServiceState_SERVICE_STATE_FAILING, state == "dead"
		case "starting", "crashed", "restarts":
			r.State = v1.ServiceState_SERVICE_STATE_STARTING
		case "free":
			n.Assignments = nil
		case "draining":
			a.Wanted = v1.Wanted_WANTED_DRAINING
		case "drains-sick":
			a.Wanted, a.ChangeTime, r.State, r.CheckFailed = v1.Wanted_WANTED_DRAINING, timestamppb.New(began), v1.ServiceState_SERVICE_STATE_DRAINING, true
		case "down", "replaced":
			n.State, a.StandIn = v1.NodeState_NODE_STATE_DOWN, state == "replaced"
		case "unplaced":
			n.NeedsPool, n.Mode = true, v1.AgentMode_AGENT_MODE_OBSERVE
		}
		switch state {
		case "ready", "unplaced", "starting", "broken", "born-sick": // they are ready, or never were
			a.UnreadyTime, r.CheckFailed = nil, state == "born-sick"
		case "retried":
			r.RetryTime = timestamppb.New(began)
		case "restarts":
			a.RestartTime = a.GetUnreadyTime()
		}
		nodes = append(nodes, n)
	}
	return nodes
}

func TestWhoGetsClients(t *testing.T) {
	silence, checks := &v1.SafeMode{SilentNodeCount: 3}, &v1.SafeMode{SilentNodeCount: 1, FailingNodeCount: 3}
	lastCheck := &v1.SafeMode{SilentNodeCount: 1, FailingNodeCount: 1, CausedByChecks: true}
	for _, c := range []struct {
		words string
		mode  *v1.SafeMode
		// want has + for a node with clients, - for one that must refuse them, and . for the others.
		want string
	}{
		{"ready starting draining free", nil, "+..."},
		{"sick ready", nil, "-+"},
		{"failing ready ready", nil, "-++"},
		{"sick", nil, "+"},
		{"sick draining", nil, "+."},
		{"sick failing ready", nil, "+++"},
		{"sick sick ready ready", nil, "--++"},
		{"sick ready down", nil, "-+."},
		{"sick ready replaced", nil, "-+."},
		{"sick@a ready@a sick@b", nil, "-++"},
		{"sick@local ready@local", nil, "++"},
		// Only doubt fails open.
		{"dead dead ready", nil, "--+"},
		{"retried broken sick", nil, "--+"},
		// A peer that is gone says nothing about a check.
		{"sick ready dead", nil, "-+-"},
		{"sick ready crashed", nil, "-+."},
		// A start that never worked and a planned restart do not count for the half.
		{"sick ready broken broken starting", nil, "-+--."},
		{"sick ready born-sick", nil, "-+-"},
		{"sick ready restarts", nil, "-+."},
		{"sick sick ready born-sick", nil, "+++-"},
		{"born-sick born-sick", nil, "++"},
		// Safe mode leaves the half alone.
		{"sick sick sick ready ready ready ready", checks, "---++++"},
		{"sick ready ready down", silence, "-+++"},
		{"down ready", checks, ".+"},
		{"down ready", nil, ".+"},
		{"down ready", &v1.SafeMode{SilentNodeCount: 3, Slow: true}, ".+"},
		{"down ready", lastCheck, ".+"},
		{"down sick", nil, "++"},
		{"replaced sick", nil, ".+"},
		{"down dead", nil, "+-"},
		{"unplaced sick", nil, ".+"},
	} {
		nodes, got := nodesOf(c.words), ""
		rule := New(Cluster{Nodes: nodes, SafeMode: c.mode})
		for _, n := range nodes {
			got += map[[2]bool]string{{true, false}: "+", {false, true}: "-", {}: "."}[[2]bool{rule.GetsClients(n, "imap"), len(rule.Refused(n, began)) > 0}]
		}
		if got != c.want {
			t.Errorf("%s, safe mode %v: %s, want %s", c.words, c.mode, got, c.want)
		}
	}
}

func TestANodeThatHasJustReturnedGetsClientsUntilItsReportIfNoneIsReady(t *testing.T) {
	for states, want := range map[string]bool{"ready down": true, "ready ready": false} {
		nodes := nodesOf(states)
		returned := nodes[0]
		returned.StateChangeTime, returned.Assignments[0].UnreadyTime = timestamppb.New(began), timestamppb.New(began)
		returned.Reports = effect.MarkStarting(returned.GetReports(), func(string) bool { return true }, began)
		if got := New(Cluster{Nodes: nodes}).GetsClients(returned, "imap"); got != want {
			t.Errorf("%s: it gets clients: %t", states, got)
		}
		returned.Reports[0].ChangeTime = timestamppb.New(began.Add(-time.Second))
		if New(Cluster{Nodes: nodes}).GetsClients(returned, "imap") {
			t.Errorf("%s: it gets clients, although its agent reports a start", states)
		}
	}
}

func TestSafeModeGivesNoClientsBackToANodeThatWasDownBefore(t *testing.T) {
	mode := &v1.SafeMode{SilentNodeCount: 3, StartTime: timestamppb.New(began)}
	for _, c := range []struct {
		wentDown time.Duration
		want     bool
	}{
		{-time.Minute, false},
		{0, true},
		{time.Minute, true},
	} {
		nodes := nodesOf("down ready")
		nodes[0].StateChangeTime = timestamppb.New(began.Add(c.wentDown))
		if got := New(Cluster{Nodes: nodes, SafeMode: mode}).GetsClients(nodes[0], "imap"); got != c.want {
			t.Errorf("%+v: it gets clients: %v", c, got)
		}
	}
}

func TestPlannedWorkLeavesTheNodesThatKeepSickOnesClosed(t *testing.T) {
	for words, want := range map[string]int{ // how many nodes may go
		"ready ready dead dead":          2,
		"ready ready sick sick":          0,
		"ready ready sick sick sick":     0,
		"ready ready ready sick":         2,
		"ready ready ready sick dead":    2,
		"ready ready born-sick":          1,
		"ready@a ready@a sick@b ready@b": 2,
	} {
		nodes := nodesOf(words)
		peers, got := health.Cluster{Nodes: nodes, FloorsOf: floor.Parts{}.Keys}.Departure("imap"), 0
		forSick := func(h health.Hold) bool { return h.Why.GetCode() == reasons.SickNodesNeedIt }
		for ; node.CountsForFloor(nodes[got], "imap") && !slices.ContainsFunc(peers.Holds(nodes[got]), forSick); got++ {
			peers.Leave(nodes[got])
		}
		if got != want {
			t.Errorf("%s: %d may go, want %d", words, got, want)
		}
	}
}

func TestOnlyAFreezeWithoutRestartsKeepsClientsOnASickNode(t *testing.T) {
	nodes := nodesOf("sick ready")
	for _, keeps := range []bool{false, true} {
		freezes := []*v1.Freeze{{Scope: "node:0", NoRestart: keeps}}
		rule := New(Cluster{Nodes: nodes, Freezes: freezes})
		if s, refused := rule.Answer().GetBackends()[0].GetServers()[0], rule.Refused(nodes[0], began); s.GetGetsClients() != keeps || (len(refused) == 0) != keeps {
			t.Errorf("with no_restart %v: %+v, refused %v", keeps, s, refused)
		}
	}
}

func TestSessionsEndOnlyAfterDownAfterAndWhileOthersCanTakeThem(t *testing.T) {
	for _, c := range []struct {
		words string
		age   time.Duration
		want  bool
	}{{"sick ready", 59 * time.Second, false}, {"sick ready", time.Minute, true}, {"dead sick sick ready", time.Minute, false},
		{"drains-sick ready", time.Minute, true}, {"drains-sick ready", time.Second, false}} {
		nodes := nodesOf(c.words)
		rule := New(Cluster{Nodes: nodes, Topology: &v1.Topology{Policy: &v1.Policy{DownAfter: durationpb.New(time.Minute)}}})
		if got := rule.Refused(nodes[0], began.Add(c.age)); got[0].GetEndSessions() != c.want {
			t.Errorf("%+v: %v", c, got)
		} else if agentCounts := got[0].GetEndAfterDuration().AsDuration() == time.Minute; agentCounts == strings.HasPrefix(c.words, "dead") {
			t.Errorf("%+v: the agent is told %v", c, got)
		}
	}
}

func TestASickDrainIsNotRefusedWhileMostNodesAreSick(t *testing.T) {
	nodes := nodesOf("drains-sick sick sick ready")
	if got := New(Cluster{Nodes: nodes}).Refused(nodes[0], began.Add(time.Minute)); len(got) > 0 {
		t.Error(got)
	}
}

func TestWeightsFollowCapacityWithinAStoreAndALimit(t *testing.T) {
	for _, c := range []struct {
		capacities, want []uint32
		odd              string
	}{
		{[]uint32{1, 250, 1000, 5}, []uint32{1, 25, 100, 100}, ""},
		{[]uint32{100, 100, 1000, 16000}, []uint32{10, 10, 100, 100}, ""},
		{[]uint32{100, 16000, 100, 100}, []uint32{10, 100, 10, 100}, "1"},
	} {
		nodes := nodesOf("ready@a ready@a ready@a ready@b")
		for i, n := range nodes {
			n.Capacity = c.capacities[i]
		}
		rule := New(Cluster{Nodes: nodes})
		for i, n := range nodes {
			if got := rule.Weight(n, "imap", 0); got != c.want[i] {
				t.Errorf("%v: node %d has weight %d, want %d", c.capacities, i, got, c.want[i])
			}
		}
		if got := oddNodes(rule, reasons.OddCapacity); got != c.odd {
			t.Errorf("%v: odd nodes are %q", c.capacities, got)
		}
	}
}

func TestNeitherLoadNorALaterDrainMovesAClientThatMustStayOnItsNode(t *testing.T) {
	for service, want := range map[string]uint32{"jmap": 40, "exchange": 100} {
		nodes := nodesOf("ready ready")
		for _, n := range nodes {
			n.Claims.Services[0].Name, n.Assignments[0].Service, n.Reports[0].Service = service, service, service
		}
		if got := New(Cluster{Nodes: nodes}).Weight(nodes[0], service, 40); got != want {
			t.Errorf("%s has the weight %d, want %d", service, got, want)
		}
		leaves := func(id, _ string) bool { return id == nodes[0].GetId() }
		if got := New(Cluster{Nodes: nodes, Leaves: leaves}).Weight(nodes[0], service, 0); (got == 100) != (service == "exchange") {
			t.Errorf("%s has the weight %d before a drain", service, got)
		}
	}
}

func oddNodes(rule *Rule, code string) (ids string) {
	for _, r := range rule.Odd() {
		if r.GetCode() == code {
			ids += r.GetArgs()["node"]
		}
	}
	return ids
}

func TestTheNodesWithTheRarerProxySettingAreNamed(t *testing.T) {
	for headers, want := range []string{"", "0", "01", "3", ""} {
		nodes := nodesOf("ready ready ready ready")
		for _, n := range nodes[:headers] {
			n.Claims.Services[0].Endpoints = []*v1.Endpoint{{ProxyProtocol: v1.ProxyProtocol_PROXY_PROTOCOL_V1}}
		}
		if got := oddNodes(New(Cluster{Nodes: nodes}), reasons.OddProxy); got != want {
			t.Errorf("%d of four take a header: %q are named, want %q", headers, got, want)
		}
	}
}

func TestOnlyNodesOfTheSameStoreHearOfAFailedCheck(t *testing.T) {
	nodes := nodesOf("sick@a ready@a ready@b")
	if rule := New(Cluster{Nodes: nodes}); rule.FailedChecks(nodes[1]) != 1 || rule.FailedChecks(nodes[2]) != 0 {
		t.Errorf("counts %v", rule.Peers)
	}
}

func TestSessionsEndOnlyAfterAPeerHasPassedALaterCheck(t *testing.T) {
	for known, want := range map[time.Duration]bool{-time.Second: false, 0: true} {
		nodes := nodesOf("sick ready")
		nodes[1].Reports[0].Signals = []*v1.Signal{{Name: health.Works, Value: health.True, Passed: true, KnownFailureTime: timestamppb.New(began.Add(known))}}
		topology := &v1.Topology{Policy: &v1.Policy{DownAfter: durationpb.New(time.Minute)}}
		got := New(Cluster{Nodes: nodes, Topology: topology}).Refused(nodes[0], began.Add(time.Hour))
		if len(got) != 1 || got[0].GetEndSessions() != want || (got[0].GetEndAfterDuration() != nil) != want {
			t.Errorf("the peer knew a failure at %s: %v", known, got)
		}
	}
}

func TestASickNodeThatStaysOpenHasTheLowestWeight(t *testing.T) {
	for words, want := range map[string]uint32{"sick sick ready": 1, "sick sick sick": 100} {
		nodes := nodesOf(words)
		if got := New(Cluster{Nodes: nodes}).Weight(nodes[0], "imap", 0); got != want {
			t.Errorf("%s: %d, want %d", words, got, want)
		}
	}
}
