package users

import (
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	v1 "roster/proto/roster/v1"
)

func TestAnUntestedFenceIsOnlyNoted(t *testing.T) {
	s := newSite(byName)
	for i := range s.Nodes {
		delete(s.report(i).GetFenceTests(), "n0")
	}
	wantReasons(t, s.Findings().Notes, "FENCE_UNTESTED nodes=n0")
	wantReasons(t, s.Findings().Faults)
	wantReasons(t, s.Stranded(s.Nodes[:1], nil))
}

func TestALossIsSurvivedWhileOneTestOfItsFencePasses(t *testing.T) {
	s := newSite(byName)
	s.report(1).FenceTests["n0"] = false
	delete(s.report(2).GetFenceTests(), "n0")
	wantReasons(t, s.Findings().Faults, "FENCE_TEST_FAILS nodes=n1 peers=n0")
	wantReasons(t, s.Stranded(s.Nodes[:1], nil))
	wantReasons(t, s.Stranded([]*v1.Node{s.Nodes[0], s.Nodes[3]}, nil), "USERS_STRANDED nodes=n0 (FENCE_TEST_FAILS nodes=n1")
}

func TestTheAgentWithTheBestTestFencesFirst(t *testing.T) {
	s := newSite(byName)
	s.report(1).FenceTests["n0"] = false
	delete(s.report(2).GetFenceTests(), "n0")
	s.lose(0)
	for _, by := range []int{3, 2, 1} {
		f := s.Tables[0].GetFence()
		if f.GetRunner() != s.Nodes[by].GetId() {
			t.Fatalf("the fence is %v, want one by n%d", f, by)
		}
		s.report(by).FenceId, s.report(by).FenceError = f.GetId(), "no answer"
		s.settle()
	}
}

func TestTheLeaderWaitsAsLongAsTheFenceMayRun(t *testing.T) {
	s := newSite(byName)
	s.report(1).FenceTimeout = durationpb.New(5 * time.Minute)
	s.lose(0)
	after := func(age time.Duration) *v1.UserTable {
		return s.Next(Fencing{Age: age, NeededForQuorum: func(*v1.Node) *v1.Reason { return nil }})
	}
	if next := after(5 * time.Minute); next != nil {
		t.Errorf("while the command may still run, the table becomes %v", next)
	}
	if lost := after(6 * time.Minute).GetHosts()[0]; lost.GetFenceFailures() != 1 || len(lost.GetOpen()) == 0 {
		t.Errorf("after the time limit, the host is %v; want a failure, and its groups still open", lost)
	}
}
