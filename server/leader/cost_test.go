package leader

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"
	"pgregory.net/rapid"

	"roster/fsm"
	"roster/fsm/topology"
	"roster/internal/health"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// stepper runs single passes of a loop.
type stepper struct {
	*harness
	loop *Loop
}

func newStepper(t *testing.T, nodes int) *stepper {
	s := &stepper{harness: newHarness(t)}
	for i := range nodes {
		s.Register(fmt.Sprint("node-", i+1), "imap", "jmap")
	}
	s.loop = New(Config{Machine: s.Machine, Proposer: s.harness, Caller: "roster://test/member/m1", Quiet: time.Nanosecond})
	return s
}

// pass returns how many nodes one pass has looked at.
func (s *stepper) pass() int {
	before := s.loop.looked
	s.loop.updateNodeStates(s.t.Context(), s.view)
	s.loop.pass(s.t.Context(), s.view)
	return s.loop.looked - before
}

// check checks a topology as the leader does before it writes it.
func (s *stepper) check(file string) {
	s.t.Helper()
	top, err := topology.Parse("test.yaml", []byte(file))
	if err != nil {
		s.t.Fatal(err)
	}
	command := fsm.Command(&storev1.ApplyTopology{Topology: top, Source: []byte(file), AllowStop: true})
	if _, refusal := s.loop.cfg.Planner.Check(s.Machine.State(), &storev1.Envelope{Command: command}, time.Now()); refusal != nil {
		s.t.Fatal(refusal)
	}
}

// settle lets agents and the loop take turns until the order is closed.
func (s *stepper) settle() {
	s.t.Helper()
	for range 100 {
		time.Sleep(time.Second)
		s.obey()
		if s.pass(); !s.Machine.State().RolloutOrder().GetOpen() {
			s.pass()
			return
		}
	}
	s.t.Fatal("the rollout does not end")
}

const (
	unified = "name: unified\npools: [{name: all, services: [imap, jmap], all: true}]\n"
	split   = "name: split\npools: [{name: imap, services: [imap], weight: 1}, {name: jmap, services: [jmap], weight: 1}]\n"
)

func TestAnApplyIsPlacedOnceUntilItsLastWave(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newStepper(t, 20)
		for _, file := range []string{unified, split, unified} {
			before := s.loop.cfg.Planner.placements.Load()
			s.check(file)
			s.Apply(file)
			s.settle()
			if n := s.loop.cfg.Planner.placements.Load() - before; n != 1 {
				t.Errorf("%d placements for %s", n, file)
			}
		}
	})
}

func TestThePlacementOfACheckedTopologyNeverServesAnother(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newStepper(t, 4)
		s.check(unified)
		s.Apply(split)
		s.settle()
		if ready := s.ready(); ready["imap"] != 2 || ready["jmap"] != 2 {
			t.Errorf("after the competing apply: %v", ready)
		}
		// The old placement has four nodes.
		s.Register("node-5", "imap", "jmap")
		s.Apply(unified)
		s.settle()
		if ready := s.ready(); ready["imap"] != 5 || ready["jmap"] != 5 {
			t.Errorf("after a later apply of the checked topology: %v", ready)
		}
	})
}

func TestAPassLooksOnlyAtTheNodesThatChanged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newStepper(t, 50)
		s.Apply(unified)
		s.settle()
		placements := s.loop.cfg.Planner.placements.Load()
		for range 100 {
			time.Sleep(time.Second)
			s.obey()
			if n := s.pass(); n != 0 {
				t.Fatalf("nothing has changed, and a pass looked at %d nodes", n)
			}
		}
		n := s.Machine.State().Node("node-7")
		report := &storev1.ReportNode{Id: n.GetId(), Instance: n.GetInstance(), ReportedGeneration: n.GetGeneration()}
		for _, r := range n.GetReports() {
			report.Reports = append(report.Reports, proto.CloneOf(r))
		}
		report.Reports[0].Sessions = proto.Uint32(9)
		s.Must(fsm.Command(report))
		// Liveness, the checks and the placement each look at it.
		if n := s.pass(); n != 3 || s.loop.cfg.Planner.placements.Load() != placements {
			t.Errorf("after one report, a pass looked at %d nodes, or placed again", n)
		}
	})
}

func TestALargeWaveIsWrittenInSeveralCommands(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newStepper(t, nodesPerCommand+1)
		s.Apply(unified)
		time.Sleep(time.Second)
		s.obey()
		before := len(s.Commands())
		s.pass()
		var sizes []int
		for _, c := range s.Commands()[before:] {
			sizes = append(sizes, len(c.GetMoveAssignments().GetNodes()))
		}
		slices.Sort(sizes)
		if s.obey(); !slices.Equal(sizes, []int{1, nodesPerCommand}) || s.ready()["jmap"] != nodesPerCommand+1 {
			t.Errorf("commands of %v nodes, and then %v are ready", sizes, s.ready())
		}
	})
}

func TestTheDoubtfulNodesGiveTheSameChangesAsAllNodes(t *testing.T) {
	ids := []string{"node-1", "node-2", "node-3"}
	rapid.Check(t, func(r *rapid.T) {
		steps := rapid.SliceOfN(rapid.IntRange(0, 6*len(ids)-1), 1, 60).Draw(r, "steps")
		var failure string
		synctest.Test(t, func(t *testing.T) {
			s := newStepper(t, len(ids))
			all := NewLiveness(DefaultHeartbeat, time.Now())
			for _, step := range steps {
				id, kind := ids[step%len(ids)], step/len(ids)
				for _, view := range []*Liveness{s.view, all} {
					switch kind {
					case 0, 1, 2:
						view.Heard([]string{"m1", "m1", "m2"}[kind], Seen{Node: id, Instance: s.Machine.State().Node(id).GetInstance(), Heard: time.Now(), Unrecorded: kind == 1})
					case 3:
						view.Ended("m1", id)
					case 4:
						view.endAll("m2")
					}
				}
				if kind == 5 {
					time.Sleep(time.Duration(1+2*(step%len(ids))) * time.Second)
				}
				state, now := s.Machine.State(), time.Now()
				few, _ := s.view.doubtful(state, now)
				got, want := s.view.Transitions(few, defaultDown, now), all.Transitions(state.Nodes(), defaultDown, now)
				unheard := func(n *v1.Node) bool {
					return !slices.Contains(few, n) && !all.HeardRecently(n.GetId(), n.GetInstance(), now)
				}
				if !slices.EqualFunc(got, want, equal) || len(s.view.Silent(few, now)) != len(all.Silent(state.Nodes(), now)) || slices.ContainsFunc(state.Nodes(), unheard) {
					failure = fmt.Sprintf("the doubtful nodes %v change as %v, all nodes as %v", few, got, want)
					return
				}
				if len(want) > 0 {
					s.Must(fsm.Command(&storev1.SetNodeStates{Changes: want}))
				}
			}
		})
		if failure != "" {
			r.Fatal(failure)
		}
	})
}

func TestAPlacementNoticesEachFieldOfAReportUnlessItIsListed(t *testing.T) {
	unread := []string{"unplaced", "standby", "unchecked", "sessions", "detail", "diagnosis", "pid", "queued_messages", "queue_kept", "retry_time", "refuses_clients", "daemon_stopped", "port_tests", "checked_work_time"}
	read := map[string]*v1.ServiceReport{
		"service": {Service: "imap"}, "state": {State: v1.ServiceState_SERVICE_STATE_FAILING}, "change_time": {ChangeTime: timestamppb.Now()},
		"check_failed_long": {CheckFailedLong: true},
		"check_failed":      {CheckFailed: true}, "port_closed": {PortClosed: true}, "gone": {Gone: true}, "certificate": {Certificate: v1.Validity_VALIDITY_EXPIRED},
	}
	read["signals"] = &v1.ServiceReport{Signals: []*v1.Signal{{Name: health.IdleCheck, Value: health.False, Passed: true}}}
	read["unsteady"], read["too_few_nodes"] = &v1.ServiceReport{Unsteady: true}, &v1.ServiceReport{TooFewNodes: 1}
	read["start_duration"] = &v1.ServiceReport{StartDuration: durationpb.New(time.Minute)}
	read["notices"] = &v1.ServiceReport{Notices: []*v1.Notice{{Unknown: v1.Observed_OBSERVED_HEALTH}}}
	with := func(r *v1.ServiceReport) *v1.Node {
		return &v1.Node{Claims: &v1.NodeClaims{Services: []*v1.ServiceClaim{{}}}, Reports: []*v1.ServiceReport{r}}
	}
	ignores := func(r *v1.ServiceReport) bool { return sameHealth(nil, r) && ofGrades(with(nil), with(r)) != newTarget }
	fields := (&v1.ServiceReport{}).ProtoReflect().Descriptor().Fields()
	for i := range fields.Len() {
		if name := string(fields.Get(i).Name()); !slices.Contains(unread, name) && ignores(read[name]) {
			t.Errorf("sameHealth ignores %s; fix: compare it there, or list it here if placement does not read it", name)
		}
	}
}
