package users

import (
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/internal/health"
	"roster/internal/node"
	"roster/internal/users/usergroup"
	v1 "roster/proto/roster/v1"
)

func TestAHostStaysSickWhileItsUsersLeave(t *testing.T) {
	for name, change := range map[string]func(*v1.Node){
		"its failed service was stopped": func(n *v1.Node) { n.Assignments, n.Backoffs = nil, []*v1.Backoff{{Service: "imap", Failures: 1}} },
		"it fails in a drain":            func(n *v1.Node) { n.Assignments[0].Wanted, node.Users(n).Fails = v1.Wanted_WANTED_DRAINING, true },
		"it fails after a drain":         func(n *v1.Node) { n.Assignments, node.Users(n).Fails = nil, true },
	} {
		t.Run(name, func(t *testing.T) {
			s := newSite(byName)
			change(s.Nodes[0])
			wantReasons(t, s.Findings().Outages, "USERS_OFFLINE percent=25 store=nfs (USER_HOST_FAILS")
			s.step()
			if moving := s.table("nfs").union(incoming).Len(); moving != usergroup.Count/4 {
				t.Errorf("%d groups move at once", moving)
			}
		})
	}
}

// becomesUnready gives n0 a report, at a time when its service has not been ready for a while.
func (s *site) becomesUnready(r *v1.ServiceReport, ago time.Duration) {
	s.Topology.Policy = &v1.Policy{DownAfter: durationpb.New(10 * time.Second)}
	r.Service, r.ChangeTime = "imap", timestamppb.New(s.Now)
	s.Nodes[0].Reports[0], s.Nodes[0].Assignments[0].UnreadyTime = r, timestamppb.New(s.Now.Add(-ago))
	s.settle()
}

func TestARestartMovesUsersOnlyOnceItHasFailed(t *testing.T) {
	for name, fail := range map[string]func(*site){
		"it does not greet": func(s *site) { s.report(0).Fails = true },
		"it ends again":     func(s *site) { s.Nodes[0].Reports[0].State = v1.ServiceState_SERVICE_STATE_FAILING },
		"its time is over":  func(s *site) { s.Now = s.Now.Add(node.StartDeadline) },
	} {
		t.Run(name, func(t *testing.T) {
			s := newSite(byName)
			s.becomesUnready(&v1.ServiceReport{State: v1.ServiceState_SERVICE_STATE_STARTING}, 15*time.Second)
			s.wantShares(t, 64, 64, 64, 64)
			fail(s)
			s.settle()
			s.wantShares(t, 0, 86, 85, 85)
		})
	}
}

func TestUsersMoveForAFailedCheckOnlyAfterAPeerHasPassedALaterOne(t *testing.T) {
	s := newSite(byName)
	check := &v1.Signal{Name: health.Works, Value: health.True, Passed: true}
	s.Nodes[1].Reports[0].Signals = []*v1.Signal{check}
	s.becomesUnready(&v1.ServiceReport{State: v1.ServiceState_SERVICE_STATE_SERVING, CheckFailed: true}, time.Minute)
	s.wantShares(t, 64, 64, 64, 64)
	check.KnownFailureTime = s.Nodes[0].Assignments[0].GetUnreadyTime()
	s.settle()
	s.wantShares(t, 0, 86, 85, 85)
}

func TestAWorseHostKeepsItsUsersAndGetsMoreOnlyIfNoneIsBetter(t *testing.T) {
	for name, worsen := range map[string]func(*v1.ServiceReport){
		"no result":   func(r *v1.ServiceReport) { r.Notices = []*v1.Notice{{Unknown: v1.Observed_OBSERVED_HEALTH}} },
		"certificate": func(r *v1.ServiceReport) { r.Certificate = v1.Validity_VALIDITY_NOT_YET_VALID },
	} {
		t.Run(name, func(t *testing.T) {
			s := newSite(byName)
			worsen(s.Nodes[1].Reports[0])
			s.Nodes[0].Assignments = nil
			s.settle()
			s.wantShares(t, 0, 64, 96, 96)
			wantReasons(t, s.Findings().Moves)
			s.Nodes[2].Assignments, s.Nodes[3].Assignments = nil, nil
			s.settle()
			s.wantShares(t, 0, 256, 0, 0)
		})
	}
}

func TestAStandInGetsNoShareWhileAnOwnerRestarts(t *testing.T) {
	s := newSite(byName)
	standIn := s.Nodes[3].Assignments[0]
	s.Nodes[3].Assignments, standIn.StandIn = nil, true
	s.settle()
	s.Nodes[3].Assignments = []*v1.Assignment{standIn}
	s.becomesUnready(&v1.ServiceReport{State: v1.ServiceState_SERVICE_STATE_STARTING}, 15*time.Second)
	s.wantShares(t, 86, 85, 85, 0)
	s.Nodes[0].Reports[0].State = v1.ServiceState_SERVICE_STATE_FAILING
	s.settle()
	s.wantShares(t, 0, 86, 85, 85)
}

func TestAnUnsteadyHostKeepsItsUsersOnlyWhileItsPeersLackRoom(t *testing.T) {
	s := newSite(byName)
	s.Nodes[0].Reports[0].Unsteady, s.Nodes[1].Reports[0].TooFewNodes = true, 3
	s.settle()
	s.wantShares(t, 64, 64, 64, 64)
	s.Nodes[1].Reports[0].TooFewNodes = 0
	s.settle()
	s.wantShares(t, 0, 86, 85, 85)
	s.Nodes[0].Reports[0].Unsteady = false
	s.Now = s.Now.Add(returnEvery)
	s.settle()
	s.wantShares(t, 64, 64, 64, 64)
}
