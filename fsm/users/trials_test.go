package users

import (
	"testing"

	"roster/internal/users/usergroup"
	v1 "roster/proto/roster/v1"
)

var testGroups = set{}.With(3)

// withTrials returns a site in which some nodes have been drained, and are back on trial.
func withTrials(nodes ...int) *site {
	s := newSite(byName)
	s.Trials = map[string]set{}
	for _, i := range nodes {
		s.Nodes[i].Assignments[0].Wanted = v1.Wanted_WANTED_DRAINING
	}
	s.settle()
	for _, i := range nodes {
		s.Nodes[i].Assignments[0].Wanted = v1.Wanted_WANTED_SERVING
		s.Trials[s.Nodes[i].GetId()] = testGroups
	}
	s.settle()
	return s
}

func (s *site) ownedBy(i int) set { return usergroup.From(s.Tables[0].GetHosts()[i].GetOwned()) }

func TestHostsOnTrialGetTheTestAccountInTurn(t *testing.T) {
	s := withTrials(0, 1)
	if s.ownedBy(0) != testGroups || !s.ownedBy(1).Empty() {
		t.Fatalf("they own %d and %d groups", s.ownedBy(0).Len(), s.ownedBy(1).Len())
	}
	delete(s.Trials, "n0")
	if s.settle(); s.ownedBy(0).Len() != 85 || s.ownedBy(1) != testGroups {
		t.Fatalf("after the first proof, they own %d and %d groups", s.ownedBy(0).Len(), s.ownedBy(1).Len())
	}
	delete(s.Trials, "n1")
	s.settle()
	s.wantShares(t, 64, 64, 64, 64)
}

func TestAHostOnTrialGetsOnlyUsersWhoHaveNoOtherOwner(t *testing.T) {
	s := withTrials(0)
	s.Nodes[1].Assignments[0].Wanted, s.Nodes[2].Assignments[0].Wanted = v1.Wanted_WANTED_DRAINING, v1.Wanted_WANTED_DRAINING
	s.settle()
	s.wantShares(t, 1, 0, 0, 255)

	s.Nodes[3].Assignments[0].Wanted = v1.Wanted_WANTED_DRAINING
	s.Nodes[3].Settings = &v1.NodeSettings{Drain: &v1.NodeDrain{Maintenance: 1}}
	s.settle()
	s.wantShares(t, 1, 0, 0, 255)

	s.Nodes[3].Settings.Drain.OutlastsMaintenance = true // an operator drains it too
	s.settle()
	s.wantShares(t, 256, 0, 0, 0)
}

func TestATrialTakesNoGroupFromASilentHost(t *testing.T) {
	s := newSite(byName)
	s.answers = true
	s.lose(3)
	s.Trials = map[string]set{"n0": s.ownedBy(3).First(1)}
	s.settle()
	s.wantShares(t, 64, 64, 64, 64)
}

func TestAFailedHostLeavesTheTestAccountToTheNextOne(t *testing.T) {
	s := withTrials(0, 1)
	s.Nodes[0].Unproven = []*v1.Unproven{{Service: "imap", AwaitsTest: true, Failure: &v1.Reason{}}}
	if s.settle(); !s.ownedBy(0).Empty() || s.ownedBy(1) != testGroups {
		t.Errorf("they own %d and %d groups", s.ownedBy(0).Len(), s.ownedBy(1).Len())
	}
}

func TestUsersMoveSlowlyToAHostThatOnlyTheyCanProve(t *testing.T) {
	s := newSite(byName)
	s.settle()
	s.Nodes[0].Unproven = []*v1.Unproven{{Service: "imap"}}
	for _, n := range s.Nodes[1:] {
		n.Assignments[0].Wanted = v1.Wanted_WANTED_DRAINING
	}
	s.Now = s.Now.Add(returnEvery)
	table := s.table(s.Tables[0].GetStore())
	if first := table.batch(table.plan()); first.Len() != returnBatch {
		t.Errorf("%d groups move first", first.Len())
	}
	table.beginBatch(testGroups)
	if next := table.batch(table.plan()); !next.Empty() {
		t.Errorf("%d groups follow at once", next.Len())
	}
}
