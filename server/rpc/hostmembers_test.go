package rpc

import (
	"slices"
	"testing"

	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

func TestAddressesFindTheMemberWhereNoAgentReportsIt(t *testing.T) {
	l := serve(t)
	l.put(
		&v1.Member{Id: "id-1", Name: "m1", Address: "10.0.0.1:7401", RaftAddress: "10.1.0.1:7400"},
		&v1.Member{Id: "id-2", Name: "m2", Address: "[fd00::2]:7401", RaftAddress: "[fd00::2]:7400"},
		&v1.Member{Id: "id-3", Name: "m3", Address: "127.0.0.1:7401", RaftAddress: "127.0.0.1:7400"},
	)
	state := l.log.Machine.State()
	at := func(host string) *v1.NodeClaims {
		return &v1.NodeClaims{Services: []*v1.ServiceClaim{{Name: "imap", Endpoints: []*v1.Endpoint{{Host: host}}}}}
	}
	const up, down = v1.NodeState_NODE_STATE_UP, v1.NodeState_NODE_STATE_DOWN
	for name, c := range map[string]struct {
		node *v1.Node
		want []string
	}{
		"a lost agent that called from the member's address": {&v1.Node{State: down, Address: "10.1.0.1"}, []string{"m1"}},
		"a lost agent with another spelling":                 {&v1.Node{State: down, Claims: at("FD00:0::2")}, []string{"m2"}},
		"a lost agent on loopback":                           {&v1.Node{State: down, Address: "127.0.0.1"}, nil},
		"a lost agent elsewhere":                             {&v1.Node{State: down, Address: "10.0.0.7", Claims: at("10.0.0.7")}, nil},
		"an agent that reports none":                         {&v1.Node{State: up, Address: "10.0.0.1"}, nil},
		"an agent that ended before the member came":         {&v1.Node{State: down, Address: "10.0.0.1"}, []string{"m1"}},
		"the last report of an agent that ended":             {&v1.Node{State: down, HostMembers: []string{"id-2"}}, []string{"m2"}},
	} {
		if got := slice.Map(membersOn(t.Context(), state, c.node), memberName); !slices.Equal(got, c.want) {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}
