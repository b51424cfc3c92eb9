package users

import (
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"roster/fsm/fence"
	"roster/internal/slice"
	"roster/internal/users/usergroup"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// The first and the last of these accounts have one home.
var accounts = []string{"ann@example.org", "bob@example.org", "carl", "probe383@example.org"}

func hashesOf(names ...string) usergroup.Tests {
	return usergroup.TestsOf(slice.Map(names, func(name string) string { return usergroup.Hash(byName, name) }))
}

// ask lets a verifier have some accounts.
func (s *site) ask(names ...string) {
	s.Tests = map[string]Tests{"nfs": {Accounts: hashesOf(names...), Tested: map[string]time.Time{}, Failing: map[string]bool{}}}
}

func withTestAccount() *site {
	s := newSite(byName)
	s.ask(accounts[0])
	s.settle()
	return s
}

// tester returns the number of the host that owns the test group, or -1.
func (s *site) tester() int {
	return slices.IndexFunc(s.Tables[0].GetHosts(), func(h *v1.UserHost) bool { return usergroup.From(h.GetOwned()).Has(usergroup.Test) })
}

// endRound notes a round at the present owner, and takes the first step of the next visit.
func (s *site) endRound() bool {
	tests := s.Tests["nfs"]
	s.Now = s.Now.Add(time.Minute)
	tests.Tested[s.Nodes[s.tester()].GetId()], tests.MayMove = s.Now, true
	s.Tests["nfs"] = tests
	began := s.step()
	tests.MayMove = false
	s.Tests["nfs"] = tests
	return began
}

// visitNext makes a whole visit, and returns its number of writes.
func (s *site) visitNext() (writes int) {
	for goesOn := s.endRound(); goesOn; goesOn = s.step() {
		writes++
	}
	return writes
}

func TestTheTestGroupVisitsEachOwnerAndMovesNoUser(t *testing.T) {
	s := withTestAccount()
	before, visited := s.Tables[0], map[int]bool{}
	for range s.Nodes {
		visited[s.tester()] = true
		if writes := s.visitNext(); writes != 3 {
			t.Errorf("a visit takes %d writes", writes)
		}
		for i, h := range before.GetHosts() {
			if s.ownedBy(i).OfUsers() != usergroup.From(h.GetOwned()).OfUsers() {
				t.Fatalf("the users of n%d have changed", i)
			}
		}
	}
	if p := s.Places(accounts[0])[0]; len(visited) != len(s.Nodes) || p.GetGroup() != "test" || p.GetNode() != s.Nodes[s.tester()].GetId() {
		t.Errorf("it has visited %v, and its place is %v", visited, p)
	}
}

func TestAVisitShowsInNoFindingAndDelaysNoDrain(t *testing.T) {
	s := withTestAccount()
	s.endRound()
	s.step()
	f := s.Findings()
	wantReasons(t, slices.Concat(f.Outages, f.Faults, f.Moves, f.Notes))
	old := slices.IndexFunc(s.Tables[0].GetHosts(), func(h *v1.UserHost) bool { return usergroup.From(h.GetOpen()).Has(usergroup.Test) })
	s.report(old).Open = s.ownedBy(old).Or(testGroup).Bytes()
	s.Nodes[3].Assignments[0].Wanted = v1.Wanted_WANTED_DRAINING
	if s.step(); len(s.Tables[0].GetMoving()) == 0 {
		t.Error("the drain waits")
	}
}

func TestFailingOwnersGetEverySecondVisit(t *testing.T) {
	s := withTestAccount()
	broken := s.tester()
	s.Tests["nfs"].Failing[s.Nodes[broken].GetId()] = true
	visited := map[int]bool{}
	for i := range 6 {
		if s.visitNext(); (s.tester() == broken) != (i%2 == 1) {
			t.Fatalf("visit %d is at n%d", i, s.tester())
		}
		visited[s.tester()] = true
	}
	if len(visited) != len(s.Nodes) {
		t.Errorf("it has visited %v", visited)
	}
}

func TestAVisitIsCalledOffIfAProcessStays(t *testing.T) {
	s := withTestAccount()
	busy := s.tester()
	for s.endRound(); s.Tables[0].GetTests().GetVisiting(); s.Now = s.Now.Add(time.Second) {
		s.report(busy).Open = s.ownedBy(busy).Or(testGroup).Bytes()
		s.step()
	}
	if s.tester() != busy {
		t.Fatalf("the test group is on host %d", s.tester())
	}
	wantReasons(t, s.Findings().Notes, reasons.OwnersUntested+" cause=busy")
	s.visitNext()
	wantReasons(t, s.Findings().Notes)
}

func TestATrialTakesOnlyTheTestGroupAndHoldsVisits(t *testing.T) {
	s := withTestAccount()
	s.Nodes[0].Assignments[0].Wanted = v1.Wanted_WANTED_DRAINING
	s.settle()
	s.Nodes[0].Assignments[0].Wanted, s.Trials = v1.Wanted_WANTED_SERVING, map[string]set{"n0": testGroup}
	s.settle()
	if s.visitNext(); s.ownedBy(0) != testGroup {
		t.Errorf("the host on trial owns %x", s.ownedBy(0))
	}
}

func TestAFailedTrialGetsEverySecondVisit(t *testing.T) {
	s := withTestAccount()
	s.Nodes[0].Assignments[0].Wanted = v1.Wanted_WANTED_DRAINING
	s.settle()
	s.Nodes[0].Assignments[0].Wanted, s.Trials = v1.Wanted_WANTED_SERVING, map[string]set{"n0": testGroup}
	s.settle()
	s.Nodes[0].Unproven = []*v1.Unproven{{Service: "imap", AwaitsTest: true, Failure: &v1.Reason{}}}
	s.Tests["nfs"].Failing["n0"], s.Tests["nfs"].Failing["n1"] = true, true
	visited := map[int]bool{}
	for i := range 6 {
		if s.visitNext(); (s.tester() == 0) != (i%2 == 1) {
			t.Fatalf("visit %d is at n%d", i, s.tester())
		}
		visited[s.tester()] = true
	}
	if len(visited) != len(s.Nodes) || s.ownedBy(0) != testGroup {
		t.Errorf("it has visited %v, and the host on trial owns %x", visited, s.ownedBy(0))
	}
}

func TestTheTestGroupLeavesAHostLikeAnyOther(t *testing.T) {
	s := withTestAccount()
	drained := s.tester()
	s.Nodes[drained].Assignments[0].Wanted = v1.Wanted_WANTED_DRAINING
	if s.settle(); s.tester() == drained || s.tester() < 0 {
		t.Fatalf("after a drain, it is on host %d", s.tester())
	}
	lost := s.tester()
	if s.lose(lost); s.tester() != lost {
		t.Fatalf("without a fence, it is on host %d", s.tester())
	}
	s.Tables, _ = fence.Confirm(s.Tables, s.Nodes, s.Nodes[lost].GetId())
	if s.settle(); s.tester() == lost || s.tester() < 0 {
		t.Errorf("after the fence, it is on host %d", s.tester())
	}
}

func TestAllNamesOfAnAccountEnterAndLeave(t *testing.T) {
	s := newSite(byName)
	s.ask(accounts...)
	s.settle()
	for range accounts {
		s.visitNext()
	}
	if got := usergroup.TestsIn(s.Tables[0]); got != hashesOf(accounts...) {
		t.Fatalf("the test group has %q", got)
	}
	s.ask()
	if s.settle(); s.Tables[0].GetTests() != nil || s.tester() >= 0 {
		t.Errorf("without a verifier, the table is %v", s.Tables[0])
	}
	s.wantShares(t, 64, 64, 64, 64)
}

func TestAHostThatCannotSeparateEndsTheTestGroup(t *testing.T) {
	for cause, change := range map[string]func(*site, int){
		"agent":  func(s *site, i int) { s.Nodes[i].AgentCapability = separatingAgent - 1 },
		"config": func(s *site, i int) { s.report(i).Guard.SeparatesTests = false },
	} {
		s := withTestAccount()
		home := s.tester()
		s.visitNext()
		change(s, home)
		for s.step() {
			hasHome := s.ownedBy(home).Has(usergroup.Of(byName, accounts[0]))
			if cause == "agent" && hasHome && usergroup.TestsIn(s.Tables[0]) != "" {
				t.Fatal("an old agent owns the home of a test account")
			}
		}
		s.wantShares(t, 64, 64, 64, 64)
		wantReasons(t, s.Findings().Notes, reasons.OwnersUntested+" cause="+cause)
		if s.tester() >= 0 {
			t.Errorf("%s: host %d has the test group", cause, s.tester())
		}
	}
}

func TestARecoveryKeepsTheTestGroupWhereItIs(t *testing.T) {
	s := newSite(byName)
	old := s.Tables
	s.ask(accounts[0])
	s.settle()
	s.visitNext()
	before := s.Tables[0]
	s.Tables, s.Epoch = old, 2
	s.settle()
	for i, h := range before.GetHosts() {
		if s.ownedBy(i) != usergroup.From(h.GetOwned()) {
			t.Errorf("n%d owns other groups", i)
		}
	}
}

// agentModel follows tables late, skips some, and ends processes when it likes.
type agentModel struct {
	tests       usergroup.Tests
	owned, open set
	// processes has the accounts that it has open.
	processes map[string]bool
}

func (a *agentModel) follow(t *v1.UserTable, r *v1.UserReport) {
	r.Epoch, r.Version = t.GetEpoch(), t.GetVersion()
	if !t.GetRecovering() {
		tests := usergroup.TestsIn(t)
		a.owned = usergroup.From(slice.Find(t.GetHosts(), (*v1.UserHost).GetTicket, r.GetTicket()).GetOwned())
		a.open, a.tests = tests.Convert(a.open.Or(a.owned), a.tests), tests
	}
	left := a.open.Without(a.owned)
	a.open = a.owned
	for _, name := range accounts {
		group := a.tests.Of(byName, name)
		a.processes[name] = a.processes[name] || a.owned.Has(group)
		if a.processes[name] && left.Has(group) {
			a.open = a.open.With(group)
		}
	}
	r.TestAccounts, r.Owned, r.Open = a.tests.Hashes(), a.owned.Bytes(), a.open.Bytes()
}

func TestNoAccountIsOpenOnTwoHostsWhileTheNamesChange(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := newSite(byName)
		snapshot := s.Tables
		var agents []*agentModel
		for i := range s.Nodes {
			agents = append(agents, &agentModel{processes: map[string]bool{}})
			agents[i].follow(s.Tables[0], s.report(i))
		}
		s.ask(accounts[0])
		for range 150 {
			switch n := rapid.IntRange(0, 39).Draw(t, "event"); {
			case n < 2:
				s.ask(rapid.SliceOf(rapid.SampledFrom(accounts)).Draw(t, "accounts")...)
			case n == 2:
				snapshot = s.Tables
			case n == 3:
				s.Tables, s.Epoch = snapshot, s.Epoch+1
			case n == 4:
				a := s.Nodes[0].Assignments[0]
				a.Wanted = v1.Wanted_WANTED_SERVING + v1.Wanted_WANTED_DRAINING - a.GetWanted()
			}
			tests := s.Tests["nfs"]
			tests.MayMove, s.Now = true, s.Now.Add(4*time.Second)
			s.Tests["nfs"] = tests
			if next := s.Next(Fencing{}); next != nil {
				s.Tables = []*v1.UserTable{next}
			}
			for i, a := range agents {
				if rapid.IntRange(0, 3).Draw(t, "follows") > 0 {
					a.follow(s.Tables[0], s.report(i))
				}
				if rapid.IntRange(0, 3).Draw(t, "processes end") == 0 {
					for name := range a.processes {
						a.processes[name] = a.owned.Has(a.tests.Of(byName, name))
					}
				}
			}
			for _, name := range accounts {
				if len(slice.Filter(agents, func(a *agentModel) bool { return a.processes[name] })) > 1 {
					t.Fatalf("%s is open on two hosts: %v", name, s.Tables[0])
				}
			}
		}
	})
}

func TestAMoveNotesItsOriginAndItsCause(t *testing.T) {
	s := newSite(byName)
	for _, c := range []struct {
		wanted v1.Wanted
		cause  string
	}{{v1.Wanted_WANTED_DRAINING, usergroup.CauseDrain}, {v1.Wanted_WANTED_SERVING, usergroup.CauseShares}} {
		s.Nodes[0].Assignments[0].Wanted = c.wanted
		s.step()
		moves := s.Tables[0].GetMoves()
		if len(moves) == 0 || moves[0].GetCause() != c.cause || (moves[0].GetFromNode() == "n0") != (c.cause == usergroup.CauseDrain) {
			t.Errorf("the moves are %v, want the cause %s", moves, c.cause)
		}
		if s.settle(); len(s.Tables[0].GetMoves()) > 0 {
			t.Errorf("%v are left", s.Tables[0].GetMoves())
		}
	}
}
