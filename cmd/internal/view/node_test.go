package view

import (
	"slices"
	"testing"

	v1 "roster/proto/roster/v1"
)

func TestTheListOfNodesMarksASickService(t *testing.T) {
	a := &v1.Assignment{Service: "imap", Wanted: v1.Wanted_WANTED_SERVING, StandIn: true}
	r := &v1.ServiceReport{Service: "imap", State: v1.ServiceState_SERVICE_STATE_SERVING, CheckFailed: true}
	for state, want := range map[v1.NodeState][]string{
		v1.NodeState_NODE_STATE_UP:   {"stand-in", "sick"},
		v1.NodeState_NODE_STATE_DOWN: {"stand-in"},
	} {
		n := &v1.Node{State: state, Assignments: []*v1.Assignment{a}, Reports: []*v1.ServiceReport{r}}
		if got := serviceNotes(Look{Width: 80}, n, a); !slices.Equal(got, want) {
			t.Errorf("%v: %q", state, got)
		}
	}
}
