package view

import (
	"slices"
	"strings"
	"testing"

	v1 "roster/proto/roster/v1"
)

func TestTheListOfNodesMarksASickService(t *testing.T) {
	a := &v1.Assignment{Service: "imap", Wanted: v1.Wanted_WANTED_SERVING, StandIn: true}
	r := &v1.ServiceReport{Service: "imap", State: v1.ServiceState_SERVICE_STATE_SERVING, CheckFailed: true}
	for state, want := range map[v1.NodeState][]string{
		v1.NodeState_NODE_STATE_UP:   {"stand-in", "sick"},
		v1.NodeState_NODE_STATE_DOWN: {"no slot"},
	} {
		n := &v1.Node{State: state, Assignments: []*v1.Assignment{a}, Reports: []*v1.ServiceReport{r}}
		if got := serviceNotes(n, a); !slices.Equal(got, want) {
			t.Errorf("%v: %q", state, got)
		}
	}
}

func TestANodeThatIsDownIsNoStandIn(t *testing.T) {
	a := &v1.Assignment{Service: "imap", Wanted: v1.Wanted_WANTED_SERVING, StandIn: true}
	n := &v1.Node{Id: "mail-1", State: v1.NodeState_NODE_STATE_DOWN, Assignments: []*v1.Assignment{a}}
	for _, look := range []Look{{}, {Width: 200}} {
		for _, got := range []string{Nodes(look, []*v1.Node{n}), Node(look, &v1.GetNodeResponse{Node: n}, nil)} {
			if strings.Contains(got, "stand-in") {
				t.Errorf("with %d columns:\n%s", look.Width, got)
			}
		}
	}
}
