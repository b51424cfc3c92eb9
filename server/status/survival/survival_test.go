package survival

import (
	"context"
	"log/slog"
	"strconv"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"roster/fsm"
	"roster/fsm/planner"
	"roster/integration/rig/await"
	"roster/integration/rig/fixture"
	"roster/internal/health"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

func TestMain(m *testing.M) { await.NoLeaks(m) }

const file = "name: o\npools:\n  - {name: imap, services: [imap], count: 2}\n"

// testCache is a Cache with a fixture, in virtual time.
type testCache struct {
	*fixture.Log
	*Cache
	computations atomic.Int32
	// takes is how long one computation takes.
	takes time.Duration
}

func withCache(t *testing.T, f func(*testCache)) {
	synctest.Test(t, func(t *testing.T) {
		s := &testCache{Log: fixture.New(t)}
		for _, id := range []string{"n-1", "n-2", "n-3"} {
			s.Register(id, "imap")
		}
		s.Apply(file)
		for _, id := range []string{"n-1", "n-2"} {
			s.Move(id, v1.Action_ACTION_START, "imap", "test", "imap")
			s.Obey(id)
		}
		s.Cache = New(s.Machine, func(state *fsm.State) *v1.Survival {
			s.computations.Add(1)
			time.Sleep(s.takes)
			return planner.Cluster(state, state.Effective(), time.Now()).Survivability()
		}, slog.New(slog.DiscardHandler))
		ctx, cancel := context.WithCancel(t.Context())
		done := make(chan error, 1)
		go func() { done <- s.Run(ctx) }()
		f(s)
		cancel()
		<-done
		synctest.Wait()
		time.Sleep(s.takes) // a computation that has begun still ends
	})
}

func (s *testCache) of() *v1.Survival { return s.Of(s.Machine.State()) }

func (s *testCache) label(value string) {
	s.Must(&storev1.Command{Command: &storev1.Command_UpdateNode{UpdateNode: &storev1.UpdateNode{Id: "n-3", SetLabels: map[string]string{"rack": value}}}})
}

// after waits for d in virtual time.
func after(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

func TestWhatWouldBeSurvivedIsKnownOnceNothingHasChangedForAWhile(t *testing.T) {
	withCache(t, func(s *testCache) {
		if s.of() != nil {
			t.Error("it is known at once")
		}
		for i := range 10 {
			after(3 * time.Second)
			s.label(strconv.Itoa(i))
		}
		if n := s.computations.Load(); n != 0 || s.of() != nil {
			t.Errorf("while it changes, it was looked at %d times, and is %v", n, s.of())
		}
		after(15 * time.Second)
		if got := s.of(); !got.GetAnyNode() || s.computations.Load() != 1 {
			t.Errorf("afterwards: %v, looked at %d times", got, s.computations.Load())
		}
		after(time.Hour)
		if n := s.computations.Load(); n != 1 {
			t.Errorf("nothing changes, and it was looked at %d times", n)
		}
	})
}

func TestAnOutdatedAnswerIsNotReturned(t *testing.T) {
	withCache(t, func(s *testCache) {
		after(time.Minute)
		known := s.Machine.State()
		for name, change := range map[string]func(){
			"a node is down":   func() { s.SetState("n-1", v1.NodeState_NODE_STATE_DOWN) },
			"a service fails":  func() { s.report("n-2", v1.ServiceState_SERVICE_STATE_FAILING) },
			"another topology": func() { s.Apply("# other\n" + file + "survives: {nodes: 1}\n") },
			"another label":    func() { s.label("r9") },
		} {
			if s.of() == nil {
				t.Fatalf("before %s it is not known", name)
			}
			change()
			if s.of() != nil {
				t.Errorf("%s, and what was true before is reported", name)
			}
			after(time.Minute)
		}
		if s.Of(known) != nil {
			t.Error("of a state of long ago, what is true now is reported")
		}
	})
}

func (s *testCache) report(id string, state v1.ServiceState) {
	n := s.Machine.State().Node(id)
	s.Must(&storev1.Command{Command: &storev1.Command_ReportNode{ReportNode: &storev1.ReportNode{
		Id: id, Instance: n.GetInstance(), ReportedGeneration: n.GetGeneration(), Reports: []*v1.ServiceReport{{Service: "imap", State: state}},
	}}})
}

// Changes that the answer does not depend on must not discard it.
func TestIrrelevantChangesKeepTheAnswer(t *testing.T) {
	withCache(t, func(s *testCache) {
		after(time.Minute)
		s.SetState("n-1", v1.NodeState_NODE_STATE_SUSPECT)
		s.Must(&storev1.Command{Command: &storev1.Command_PutMember{PutMember: &storev1.PutMember{
			Member: &v1.Member{Id: "m1", Name: "alpha", Address: "127.0.0.1:1", RaftAddress: "127.0.0.1:2", MaxSchema: fsm.Schema},
		}}})
		after(time.Minute)
		looks := s.computations.Load()
		s.SetState("n-1", v1.NodeState_NODE_STATE_UP)
		if s.of() == nil {
			t.Error("a node was suspect for a moment, and nothing is known any more")
		}
		after(time.Minute)
		if s.computations.Load() != looks {
			t.Errorf("looked at %d times more", s.computations.Load()-looks)
		}
	})
}

func TestASlowComputationIsRare(t *testing.T) {
	withCache(t, func(s *testCache) {
		s.takes = 10 * time.Second
		const minutes = 30
		for i := range minutes * 4 {
			s.label(strconv.Itoa(i))
			after(15 * time.Second)
		}
		if n := s.computations.Load(); n < minutes/3 || n > minutes*6/10+1 {
			t.Errorf("in %d minutes it was looked at %d times, for 10 s each", minutes, n)
		}
	})
}

func TestAComputationThatPanicsEndsNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log := fixture.New(t)
		log.Register("n-1", "imap")
		log.Apply(file)
		o := New(log.Machine, func(*fsm.State) *v1.Survival { panic("oh") }, slog.New(slog.DiscardHandler))
		ctx, cancel := context.WithCancel(t.Context())
		done := make(chan error, 1)
		go func() { done <- o.Run(ctx) }()
		after(time.Minute)
		if got := o.Of(log.Machine.State()); got != nil {
			t.Errorf("got %v", got)
		}
		cancel()
		if err := <-done; ctx.Err() == nil || err == nil {
			t.Errorf("%v", err)
		}
	})
}

func TestANewGradeOfASpareOutdatesTheAnswer(t *testing.T) {
	withCache(t, func(s *testCache) {
		after(time.Minute)
		fails := &v1.Signal{Name: health.IdleCheck, Value: health.False, Passed: true}
		s.Must(fsm.Command(&storev1.ReportNode{
			Id: "n-3", Instance: fixture.Instance("n-3"), ReportedGeneration: s.Machine.State().Node("n-3").GetGeneration(),
			Reports: []*v1.ServiceReport{{Service: "imap", State: v1.ServiceState_SERVICE_STATE_STOPPED, Signals: []*v1.Signal{fails}}},
		}))
		if s.of() != nil {
			t.Error("the answer still relies on the spare")
		}
	})
}
