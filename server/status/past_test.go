package status

import (
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/integration/rig/fixture"
	v1 "roster/proto/roster/v1"
)

// The answer about a moment is the status that was shown then, and the changes lead from
// one to the next.
func TestAPastStatusIsTheStatusOfThen(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log := fixture.New(t)
		for _, id := range []string{"n-1", "n-2", "n-3"} {
			log.Register(id, "imap")
		}
		var shown []*v1.Status
		step := func(do func()) {
			time.Sleep(time.Minute)
			do()
			shown = append(shown, new(Cache).Compute(Input{State: log.Machine.State(), Now: time.Now(), Leader: "m1"}))
		}
		move := func(action v1.Action, ids ...string) func() {
			return func() {
				for _, id := range ids {
					log.Move(id, action, "imap", "test", "imap")
					log.Obey(id)
				}
			}
		}
		step(func() { log.Apply(written) })
		step(move(v1.Action_ACTION_START, "n-1", "n-2"))
		step(func() { log.SetState("n-1", v1.NodeState_NODE_STATE_DOWN) })
		step(move(v1.Action_ACTION_START, "n-3"))
		step(func() { log.SetState("n-1", v1.NodeState_NODE_STATE_UP); log.Obey("n-1") })
		step(move(v1.Action_ACTION_DRAIN, "n-3"))
		step(func() { log.Remove("n-3") })

		state, now := log.Machine.State(), time.Now().Add(time.Hour)
		next := Past(state, &v1.GetPastStatusRequest{Time: shown[0].GetTime()}, now)
		for i, was := range shown {
			have := next
			if !proto.Equal(have.GetStatus(), pastOf(was)) {
				t.Errorf("step %d: it showed\n%v\nand this is computed:\n%v", i, pastOf(was), have.GetStatus())
			}
			if len(have.GetChanges()) == 0 || !have.GetChanges()[0].GetTime().AsTime().Equal(was.GetTime().AsTime()) {
				t.Errorf("step %d was caused by %v", i, have.GetChanges())
			}
			next = Past(state, &v1.GetPastStatusRequest{Time: have.GetNextChangeTime()}, now)
			if i > 0 && !have.GetPreviousChangeTime().AsTime().Equal(shown[i-1].GetTime().AsTime()) {
				t.Errorf("before step %d, the last change was at %v", i, have.GetPreviousChangeTime().AsTime())
			}
		}
		if now := Past(state, &v1.GetPastStatusRequest{}, now); now.GetNextChangeTime() != nil || len(now.GetChangeTimes()) != len(shown)+1 {
			t.Errorf("after %d steps: %v", len(shown), now)
		}
	})
}

// pastOf returns the fields of a status that GetPastStatus has too.
func pastOf(s *v1.Status) *v1.Status {
	past := &v1.Status{Cluster: s.GetCluster(), Time: s.GetTime(), Topology: s.GetTopology(), Services: s.GetServices()}
	for _, service := range past.GetServices() {
		service.Slots = nil
	}
	for _, n := range s.GetNodes() {
		past.Nodes = append(past.Nodes, &v1.NodeStatus{
			Id: n.GetId(), Region: n.GetRegion(), Zone: n.GetZone(), State: n.GetState(), Services: n.GetServices(), Draining: n.GetDraining(), StandIns: n.GetStandIns(),
		})
	}
	return past
}

func TestOfManyChangesOnlySomeTimesAreListed(t *testing.T) {
	began := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	var times []*timestamppb.Timestamp
	for i := range 10 * mostChangeTimes {
		times = append(times, timestamppb.New(began.Add(time.Duration(i)*time.Second)))
	}
	if have := thinned(times, 10*time.Second); len(have) != mostChangeTimes || !have[0].AsTime().Equal(began) {
		t.Errorf("%d times are left, the first is %v", len(have), have[0].AsTime())
	}
}
