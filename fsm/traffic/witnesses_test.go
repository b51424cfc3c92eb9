package traffic

import (
	"slices"
	"strings"
	"testing"

	v1 "roster/proto/roster/v1"
)

func TestWhatOtherNodesFindDecidesAboutASilentOne(t *testing.T) {
	const up, suspect, down = v1.NodeState_NODE_STATE_UP, v1.NodeState_NODE_STATE_SUSPECT, v1.NodeState_NODE_STATE_DOWN
	safeMode := &v1.SafeMode{SilentNodeCount: 3}
	for _, c := range []struct {
		// The first node has the state. The others have tested its port, and found these answers.
		words   string
		state   v1.NodeState
		answers []bool
		mode    *v1.SafeMode
		// want has + for a node with clients.
		want string
	}{
		{"ready ready", suspect, nil, nil, "++"},
		{"ready ready", suspect, []bool{false}, nil, ".+"},
		{"ready ready", up, []bool{false}, nil, "++"},
		{"ready ready", down, []bool{true}, nil, "++"},
		{"ready ready ready", down, []bool{false, true}, nil, "+++"},
		{"ready ready", down, nil, safeMode, "++"},
		{"ready ready", down, []bool{false}, safeMode, ".+"},
		{"sick ready", down, []bool{true}, nil, ".+"},
		// A sick peer gets the clients only if the silent node may be dead.
		{"ready sick", down, []bool{true}, nil, "+."},
		{"ready sick", suspect, []bool{false}, nil, ".+"},
		{"ready sick", down, nil, nil, "++"},
		// No service closes as a whole, and the result of a silent witness may be old.
		{"ready free", down, []bool{false}, nil, "+."},
		{"ready down ready", down, []bool{false}, safeMode, "+++"},
	} {
		nodes, got := nodesOf(c.words), ""
		nodes[0].State = c.state
		for i, answers := range c.answers {
			nodes[i+1].Reports[0].PortTests = []*v1.PortTest{{Node: "0", Answers: answers}}
		}
		rule := New(Cluster{Nodes: nodes, SafeMode: c.mode})
		for _, n := range nodes {
			got += map[bool]string{true: "+", false: "."}[rule.GetsClients(n, "imap")]
		}
		if refused := rule.Refused(nodes[1], began); len(refused) > 0 {
			t.Errorf("%+v: the second node refuses %v", c, refused)
		}
		if got != c.want {
			t.Errorf("%+v: %s", c, got)
		}
	}
}

func TestBalancersKeepAnUnreachedNodeForTheirOwnCheck(t *testing.T) {
	nodes := nodesOf("ready ready")
	nodes[0].State, nodes[1].Reports[0].PortTests = v1.NodeState_NODE_STATE_SUSPECT, []*v1.PortTest{{Node: "0"}}
	if got := New(Cluster{Nodes: nodes}).Answer().GetBackends()[0].GetServers()[0]; got.GetVerdict() != v1.Verdict_VERDICT_SILENT {
		t.Error(got)
	}
}

func TestAWitnessWithAResultStaysOneWhileItsNodeIsSilent(t *testing.T) {
	nodes := nodesOf(strings.Repeat("ready ", 20))
	nodes[0].Claims.Services[0].Endpoints = []*v1.Endpoint{{Host: "mail.test", Port: 143}}
	earlier := nodes[2] // it was the next node, before another one joined
	earlier.Reports[0].PortTests = []*v1.PortTest{{Node: "0"}}
	for state, want := range map[v1.NodeState]bool{v1.NodeState_NODE_STATE_DOWN: true, v1.NodeState_NODE_STATE_UP: false} {
		if nodes[0].State = state; slices.Contains(ChooseWitnesses(nodes).Of["0"], earlier.GetId()) != want {
			t.Errorf("%v: it is a witness: %t", state, !want)
		}
	}
}

func TestEachNodeHasUpToFourWitnessesAndTestsAsManyPorts(t *testing.T) {
	for size := 1; size <= 40; size++ {
		nodes := nodesOf(strings.Repeat("ready ", size))
		for _, n := range nodes {
			n.Claims.Services[0].Endpoints = []*v1.Endpoint{{Host: "mail.test", Port: 143}}
		}
		chosen, want := ChooseWitnesses(nodes), min(4, size-1)
		for _, n := range nodes {
			witnesses := slices.Compact(slices.Sorted(slices.Values(chosen.Of[n.GetId()])))
			if len(witnesses) != want || slices.Contains(witnesses, n.GetId()) || len(chosen.Ports[n.GetId()]) != want {
				t.Errorf("node %s of %d has the witnesses %v", n.GetId(), size, witnesses)
			}
		}
	}
}

func TestASpareTestsThePortThatNeedsNoHeaderAndIsNotOnLoopback(t *testing.T) {
	nodes := nodesOf("ready free")
	nodes[0].Address, nodes[0].Claims.Services[0].Endpoints = "192.0.2.1", []*v1.Endpoint{
		{Host: "127.0.0.1", Port: 1}, {Host: "192.0.2.1", Port: 2, ProxyProtocol: v1.ProxyProtocol_PROXY_PROTOCOL_V2}, {Host: "192.0.2.1", Port: 3},
	}
	chosen := ChooseWitnesses(nodes)
	if got := chosen.Ports["1"]; len(got) != 1 || got[0].GetEndpoint().GetPort() != 3 || len(chosen.Ports["0"]) > 0 {
		t.Error(got)
	}
}
