package view

import (
	"slices"
	"testing"

	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

func TestTheListOfNodesShowsAServiceThatStaysStopped(t *testing.T) {
	for reported, want := range map[uint64][]string{1: nil, 2: {reasons.WordStopped}} {
		a := &v1.Assignment{Service: "imap", Wanted: v1.Wanted_WANTED_SERVING}
		n := &v1.Node{
			State: v1.NodeState_NODE_STATE_UP, HostFreeze: "a freeze file", Generation: 2, ReportedGeneration: reported,
			Assignments: []*v1.Assignment{a}, Reports: []*v1.ServiceReport{{Service: "imap", State: v1.ServiceState_SERVICE_STATE_STOPPED}},
		}
		if got := serviceNotes(n, a); !slices.Equal(got, want) {
			t.Errorf("after a report of generation %d, the notes are %q, want %q", reported, got, want)
		}
	}
}
