package users

import (
	"testing"

	v1 "roster/proto/roster/v1"
)

func TestAHostThatHasGivenUpItsGroupsGetsNoneAndNoFence(t *testing.T) {
	s := newSite(byName)
	s.report(0).GaveUp = true
	s.settle()
	s.wantShares(t, 0, 86, 85, 85)
	if s.lose(0); s.Tables[0].GetFence() != nil {
		t.Errorf("it is fenced: %v", s.Tables[0].GetFence())
	}
	s.Nodes[0].State, s.report(0).Ticket, s.report(0).GaveUp = v1.NodeState_NODE_STATE_UP, "next boot", false
	s.settle()
	s.wantShares(t, 64, 64, 64, 64)
}

func TestAHostThatHasGivenUpGetsNoGroupsWhenTheyAreTurnedOff(t *testing.T) {
	s := newSite(byName)
	s.report(0).GaveUp = true
	s.Topology, s.Revision = poolWith(v1.Grouping_GROUPING_OFF), 2
	s.settle()
	s.wantShares(t, 0, 256, 256, 256)
}
