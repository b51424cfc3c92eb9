package users

import (
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/internal/health"
	v1 "roster/proto/roster/v1"
)

// failCheck lets the check of a host fail for a minute.
func (s *site) failCheck(i int, onlyHeld bool) {
	n := s.Nodes[i]
	n.Assignments[0].UnreadyTime = timestamppb.New(s.Now.Add(-time.Minute))
	n.Reports[0].CheckFailed, n.Reports[0].Notices = true, nil
	if onlyHeld {
		n.Reports[0].Notices = []*v1.Notice{{Code: health.WarnFlaps}}
	}
}

func TestAHeldHostKeepsItsUsersUntilItFailsAgain(t *testing.T) {
	s := newSite(byName)
	s.failCheck(0, true)
	s.settle()
	wantReasons(t, s.Findings().Outages)
	s.wantShares(t, 64, 64, 64, 64)
	s.failCheck(0, false)
	s.settle()
	s.wantShares(t, 0, 86, 85, 85)
	s.failCheck(0, true)
	s.settle()
	s.wantShares(t, 0, 86, 85, 85)
}

func TestASafeModeOfChecksBarsNoFence(t *testing.T) {
	s := newSite(byName)
	s.SafeMode = &v1.SafeMode{CausedByChecks: true}
	s.lose(0)
	f := s.Tables[0].GetFence()
	if f.GetNode() != "n0" {
		t.Fatalf("the fence is %v", f)
	}
	s.report(1).FenceId = f.GetId()
	s.settle()
	s.wantShares(t, 0, 86, 85, 85)
}
