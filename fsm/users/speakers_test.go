package users

import (
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	"roster/internal/health"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/internal/users/usergroup"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

func (s *site) wantHosts(t *testing.T, want ...string) {
	t.Helper()
	if got := slice.Map(s.Tables[0].GetHosts(), (*v1.UserHost).GetNode); !slices.Equal(got, want) {
		t.Fatalf("the hosts are %v, want %v", got, want)
	}
}

// addCopy adds a node with the record of n0.
func (s *site) addCopy(id string) *v1.Node {
	n := proto.CloneOf(s.Nodes[0])
	n.Id = id
	s.Nodes = append(s.Nodes, n)
	return n
}

// addUnplaced adds an unplaced node, and returns its report.
func (s *site) addUnplaced(id string) *v1.UserReport {
	n := s.addCopy(id)
	n.Mode, n.NeedsPool, n.Assignments[0].Pool = v1.AgentMode_AGENT_MODE_OBSERVE, true, ""
	n.Daemons[0].Users = &v1.UserReport{Store: "nfs", Ticket: id, Address: id, Guard: &v1.UserGuard{Proven: true}}
	return node.Users(n)
}

func TestANodeCannotReportForAnotherHost(t *testing.T) {
	for _, state := range []v1.NodeState{v1.NodeState_NODE_STATE_UP, v1.NodeState_NODE_STATE_DOWN} {
		s := newSite(byName)
		s.answers = true
		s.Nodes[0].State, s.Nodes[0].Address, s.Nodes[1].Address = state, "192.0.2.1", "192.0.2.1"
		s.Nodes[1].Daemons[0].Users = proto.CloneOf(s.report(0))
		s.settle()
		s.wantHosts(t, "n0", "n1", "n2", "n3")
		s.wantShares(t, 64, 64, 64, 64)
		guard := slice.Find(s.Findings().Faults, (*v1.Reason).GetCode, reasons.NoUserGuard)
		wantReasons(t, guard.GetDetails(), "USER_REPORT_IGNORED node=n0")
	}
}

func TestAHostKeepsItsGroupsUnderANewNameOnlyOnItsOwnMachine(t *testing.T) {
	const up, down = v1.NodeState_NODE_STATE_UP, v1.NodeState_NODE_STATE_DOWN
	for name, c := range map[string]struct {
		former                     v1.NodeState
		renamedTo, callsFrom, want string
	}{
		"renamed":             {down, "new", "192.0.2.1", "new"},
		"joined again":        {down, "", "192.0.2.1", "new"},
		"another machine":     {down, "", "192.0.2.9", "n0"},
		"beside a live agent": {up, "", "192.0.2.1", "n0"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSite(byName)
			s.answers = true
			s.addCopy("new").Address = c.callsFrom
			s.Nodes[0].State, s.Nodes[0].RenamedTo, s.Nodes[0].Address = c.former, c.renamedTo, "192.0.2.1"
			s.settle()
			s.wantHosts(t, c.want, "n1", "n2", "n3")
			s.wantShares(t, 64, 64, 64, 64)
		})
	}
}

func TestOnlyTheFirstOfTwoNewNodesWithOneTicketBecomesAHost(t *testing.T) {
	s := newSite(byName)
	s.addUnplaced("n4")
	s.addUnplaced("n5").Ticket = "n4"
	s.settle()
	s.wantHosts(t, "n0", "n1", "n2", "n3", "n4")
}

func TestTheHostThatTakesAnothersAddressHasTheFault(t *testing.T) {
	s := newSite(byName)
	s.report(0).Address = "n1"
	s.settle()
	wantReasons(t, s.Findings().Faults, "NO_USER_GUARD nodes=n0 (SAME_PEER_ADDRESS")
}

func TestOneReportCannotUseUpTheVersions(t *testing.T) {
	s := newSite(byName)
	s.report(0).Version = 1 << 60
	s.step()
	if got := s.Tables[0].GetVersion(); got > mostVersionsAhead {
		t.Errorf("the table has the version %d", got)
	}
}

func TestAnUnplacedNodeDoesNotTurnTheGroupsOn(t *testing.T) {
	for _, restores := range []uint64{0, 1} {
		s := newSite(v1.Grouping_GROUPING_UNSPECIFIED)
		r := s.addUnplaced("n4")
		r.Grouping, r.Owned = byDomain, usergroup.All().Bytes()
		if got := health.Groupings(s.Nodes); len(got) > 0 {
			t.Errorf("placement sees the groupings %v", got)
		}
		s.Epoch += restores
		s.settle()
		if got := s.Tables[0].GetGrouping(); got != off {
			t.Errorf("after %d restores, the grouping is %s", restores, got)
		}
	}
}

func TestAnUnplacedNodeDoesNotGetTheGroupsOfASilentHost(t *testing.T) {
	s := newSite(byName)
	s.answers = true
	r := s.addUnplaced("n4")
	r.Grouping, r.Owned = byName, s.report(0).GetOwned()
	s.lose(0)
	s.wantShares(t, 64, 64, 64, 64, 0)

	r.Owned = s.report(0).GetOwned()
	s.Epoch++
	s.settle()
	if !s.Tables[0].GetRecovering() {
		t.Error("the recovery has not waited for the silent host")
	}
}

func TestUnplacedNodesDoNotCutAHostOff(t *testing.T) {
	s := newSite(byName)
	for _, id := range []string{"n4", "n5", "n6", "n7"} {
		s.addUnplaced(id).Reaches = map[string]bool{"n0": false}
	}
	s.settle()
	s.wantShares(t, 64, 64, 64, 64, 0, 0, 0, 0)
}
