package whatif

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/fsm/effect"
	"roster/fsm/placement"
	"roster/fsm/rollout"
	"roster/internal/health"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/enum"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// The service of the table. It sends mail, so every signal can apply.
const sending = "smtp-outbound"

// answers has a column for each question about health. Node B has a signal, and its peer A is good.
type answers struct {
	grade health.Grade
	// preferred means that B stays if the pool shrinks to one node. It does between equal nodes.
	preferred, getsClients, aMayLeave, replaced, canaryPasses, survivesA bool
}

// signalCase gives node B one value of one signal.
type signalCase func(b *v1.Node, r *v1.ServiceReport)

func reported(s *v1.Signal) signalCase {
	return func(_ *v1.Node, r *v1.ServiceReport) { r.Signals = []*v1.Signal{proto.CloneOf(s)} }
}

func inState(state v1.NodeState) signalCase {
	return func(b *v1.Node, _ *v1.ServiceReport) { b.State = state }
}

func withReport(fields *v1.ServiceReport) signalCase {
	return func(_ *v1.Node, r *v1.ServiceReport) { proto.Merge(r, fields) }
}

func withNotice(code string) signalCase {
	return withReport(&v1.ServiceReport{Notices: []*v1.Notice{{Unknown: v1.Observed_OBSERVED_HEALTH, Code: code}}})
}

func sendsAs(s *v1.Sender) signalCase {
	s.Domains = []string{"example.org"}
	return func(b *v1.Node, _ *v1.ServiceReport) { b.Daemons = []*v1.DaemonReport{{Sender: s}} }
}

func withGuard(fault string) signalCase {
	users := &v1.UserReport{Grouping: v1.Grouping_GROUPING_BY_NAME, Guard: &v1.UserGuard{Fault: fault}}
	return func(b *v1.Node, _ *v1.ServiceReport) { b.Daemons = []*v1.DaemonReport{{Users: users}} }
}

func TestEveryDeciderFollowsTheGradeOfEverySignal(t *testing.T) {
	const yes, no = true, false
	const failing, expired = v1.ServiceState_SERVICE_STATE_FAILING, v1.Validity_VALIDITY_EXPIRED
	refused := []*v1.SenderFault{{Check: v1.SenderCheck_SENDER_CHECK_PTR}}
	var (
		good    = answers{health.Good, yes, yes, yes, no, yes, yes}
		unknown = answers{health.Unknown, no, yes, no, no, no, no}
		avoided = answers{health.Impaired, no, yes, no, no, no, no}
		sick    = answers{health.Impaired, no, no, no, yes, no, no}
		gone    = answers{health.Gone, no, no, no, yes, no, no}
	)
	for _, row := range []struct {
		signal string
		value  v1.SignalValue
		note   string
		give   signalCase
		want   answers
	}{
		{health.Heard, health.True, "", inState(v1.NodeState_NODE_STATE_UP), good},
		{health.Heard, health.NoResult, "", inState(v1.NodeState_NODE_STATE_SUSPECT), answers{health.Unknown, yes, yes, no, no, no, no}},
		{health.Heard, health.False, "", inState(v1.NodeState_NODE_STATE_DOWN), gone},
		{health.Listens, health.True, "", withReport(&v1.ServiceReport{}), good},
		{health.Listens, health.False, "", withReport(&v1.ServiceReport{State: failing, Gone: true}), gone},
		{health.Answers, health.True, "", withReport(&v1.ServiceReport{}), good},
		{health.Answers, health.False, "", withReport(&v1.ServiceReport{State: failing}), sick},
		{health.Works, health.NotApplicable, "", withReport(&v1.ServiceReport{}), good},
		{health.Works, health.True, "", reported(&v1.Signal{Name: health.Works, Value: health.True, Passed: true}), good},
		{health.Works, health.NoResult, "", reported(&v1.Signal{Name: health.Works, Value: health.NoResult}), unknown},
		{health.Works, health.NoResult, "only flags", withNotice(""), unknown},
		{health.Works, health.NoResult, "agent restarted", withReport(&v1.ServiceReport{Unchecked: true}), answers{health.Unknown, yes, yes, no, no, yes, yes}},
		{health.Works, health.False, "", withReport(&v1.ServiceReport{CheckFailed: true}), sick},
		{health.Works, health.False, "passed only on A", reported(&v1.Signal{Name: health.Works, Value: health.False, Config: "b"}), sick},
		{health.Works, health.False, "passed only on A, only flags", withNotice(reasons.CheckNeverPassed), sick},
		{health.Works, health.False, "edited like A", reported(&v1.Signal{Name: health.Works, Value: health.False, Config: "a", Edited: true}), sick},
		{health.Works, health.False, "edited alone", reported(&v1.Signal{Name: health.Works, Value: health.False, Config: "b", Edited: true}), unknown},
		{health.Works, health.NoResult, "a part fails that A does not try", reported(&v1.Signal{Name: health.PartSignal("queue"), Value: health.False, Passed: true}), unknown},
		{health.Steady, health.False, "", withReport(&v1.ServiceReport{Unsteady: true}), answers{health.Unsteady, no, no, no, no, no, no}},
		{health.Space, health.False, "", reported(&v1.Signal{Name: health.Space, Value: health.False}), avoided},
		{health.IdleCheck, health.True, "", reported(&v1.Signal{Name: health.IdleCheck, Value: health.True, Passed: true}), good},
		{health.IdleCheck, health.NoResult, "", reported(&v1.Signal{Name: health.IdleCheck, Value: health.NoResult, Passed: true}), unknown},
		{health.IdleCheck, health.False, "", reported(&v1.Signal{Name: health.IdleCheck, Value: health.False, Passed: true}), avoided},
		{health.IdleCheck, health.False, "passed nowhere", reported(&v1.Signal{Name: health.IdleCheck, Value: health.False}), good},
		{health.Certificate, health.True, "", withReport(&v1.ServiceReport{Certificate: v1.Validity_VALIDITY_VALID}), good},
		{health.Certificate, health.False, "", withReport(&v1.ServiceReport{Certificate: expired}), answers{health.Impaired, no, no, no, no, no, no}},
		{health.Sender, health.NotApplicable, "", sendsAs(&v1.Sender{Unknown: "private address"}), good},
		{health.Sender, health.True, "", sendsAs(&v1.Sender{}), good},
		{health.Sender, health.NoResult, "", sendsAs(&v1.Sender{Addresses: []string{"192.0.2.1"}, Unknown: "no answer"}), unknown},
		{health.Sender, health.False, "", sendsAs(&v1.Sender{Faults: refused}), avoided},
		{health.Guard, health.True, "", withGuard(""), good},
		{health.Guard, health.False, "its agent may not stop it", withGuard("missing"), avoided},
	} {
		t.Run(fmt.Sprint(row.signal, " ", enum.Word(row.value), " ", row.note), func(t *testing.T) {
			shown := health.Describe(peersWith(t, row.give, 2).Nodes[0], sending).GetSignals()
			if got := slice.Find(shown, (*v1.Signal).GetName, row.signal).GetValue(); got != row.value {
				t.Errorf("the signal is %v", got)
			}
			if got := ask(t, row.give); got != row.want {
				t.Errorf("\n got %+v\nwant %+v", got, row.want)
			}
		})
	}
}

// peersWith returns a cluster in which B is n-1, and A is n-2. A third node is a spare.
func peersWith(t *testing.T, give signalCase, nodes int) *Cluster {
	const file = "name: x\npools: [{name: out, services: [smtp-outbound], count: 2}]\nservices: [{name: smtp-outbound, floor: 1}]\n"
	c := offline(t, file, fmt.Appendf(nil, `[{id: "n-[1-%d]"}]`, nodes))
	before := c.Nodes[0]
	b, a := proto.CloneOf(before), proto.CloneOf(c.Nodes[1])
	c.Nodes[0], c.Nodes[1] = b, a
	node.Report(a, sending).Certificate = v1.Validity_VALIDITY_VALID
	node.Report(a, sending).Signals = []*v1.Signal{
		{Name: health.Works, Value: health.True, Passed: true, Config: "a", KnownFailureTime: timestamppb.New(c.Now)},
	}
	r := node.Report(b, sending)
	r.ChangeTime = timestamppb.New(c.Now)
	give(b, r)
	health.Complete(r, b, func() health.Passes { return health.FindPasses(c.Nodes) })
	effect.Follow(before, b, c.Now)
	return c
}

func targetOf(t *testing.T, c *Cluster, top *v1.Topology) *placement.Target {
	target, err := c.place(top)
	if err != nil {
		t.Fatal(err)
	}
	return target
}

// ask gives the questions to the real deciders.
func ask(t *testing.T, give signalCase) (got answers) {
	c := peersWith(t, give, 2)
	b := c.Nodes[0]
	got.grade, got.getsClients = health.Of(b, sending).Grade, c.Traffic(nil).GetsClients(b, sending)

	smaller := proto.CloneOf(c.Topology)
	smaller.Pools[0].Size = &v1.Pool_Count{Count: 1}
	got.preferred = targetOf(t, c, smaller).Slots[0].GetNode() == "n-1"

	check, err := CheckStop(c.Nodes, c.Floors, []string{"n-2"}, false)
	if got.aMayLeave = check.OK; err != nil || drains(t, c, "n-2") != check.OK {
		t.Errorf("the rollout disagrees with the check of a stop: %v, %v", check, err)
	}

	later := peersWith(t, give, 3).later(time.Hour)
	got.replaced = targetOf(t, later, later.Topology).Wanted(later.Topology)["n-3"] != nil
	endsSessions := slices.ContainsFunc(c.Traffic(nil).Refused(b, later.Now), (*v1.RefusedService).GetEndSessions)
	if node.Live(b) && endsSessions != got.replaced {
		t.Errorf("its sessions end: %v", endsSessions)
	}

	baked := c.later(time.Hour).Rollout(c.Topology, targetOf(t, c, c.Topology))
	baked.Restraints.Canary = &v1.Canary{Nodes: []string{"n-1"}, StartTime: timestamppb.New(c.Now), HealthyTime: timestamppb.New(c.Now)}
	got.canaryPasses = rollout.EvaluateCanary(baked).GetPassed()

	isA := func(l *v1.Loss) bool { return slices.Equal(l.GetLost(), []string{"n-2"}) }
	got.survivesA = !slices.ContainsFunc(c.Survive(SurviveOptions{}).GetFatal(), isA)
	sameClass := c.rules().key(b) == c.rules().key(peersWith(t, withReport(&v1.ServiceReport{}), 2).Nodes[0])
	if sameClass && !got.survivesA {
		t.Error("survive takes it for a good node in a large cluster")
	}
	return got
}

// drains reports whether the leader would begin an ordered drain of a node now.
func drains(t *testing.T, c *Cluster, id string) bool {
	then, err := c.WithDrains([]string{id}, nil)
	if err != nil {
		t.Fatal(err)
	}
	view := then.Rollout(then.Topology, targetOf(t, then, then.Topology))
	view.Heard = func(string) bool { return true }
	return slices.ContainsFunc(rollout.Next(view).Moves, func(m *v1.Move) bool { return m.GetNode() == id })
}

func TestACanaryPassesWithAFaultFromBeforeItsRollout(t *testing.T) {
	c := peersWith(t, withNotice(""), 2)
	for began, passes := range map[time.Duration]bool{0: false, time.Second: true} {
		view, at := c.later(time.Hour).Rollout(c.Topology, targetOf(t, c, c.Topology)), timestamppb.New(c.Now.Add(began))
		view.Restraints.Canary = &v1.Canary{Nodes: []string{"n-1"}, StartTime: at, HealthyTime: at}
		got := rollout.EvaluateCanary(view)
		if got.GetPassed() != passes || !passes && got.GetFailure().GetCode() != reasons.ServiceHasGrade {
			t.Errorf("it began %s after the fault: %v", began, got)
		}
		cause := slice.Find(rollout.Next(view).Waiting, (*v1.Reason).GetCode, reasons.ServiceHasGrade)
		if passes != (cause == nil) {
			t.Errorf("it began %s after the fault, and waits for %v", began, cause)
		}
	}
}

func TestAnImpairedSpareIsTheLastChoiceAndSurvivesNoLoss(t *testing.T) {
	const file = "name: x\npools: [{name: read, services: [imap], count: 1}]\n"
	for spares, want := range map[string]string{"n-[1-2]": "n-2", "n-[1-3]": "n-3"} {
		c := offline(t, file, fmt.Appendf(nil, `[{id: %q}]`, spares))
		c.Nodes[1] = proto.CloneOf(c.Nodes[1])
		c.Nodes[1].Reports = []*v1.ServiceReport{{
			Service: "imap", State: v1.ServiceState_SERVICE_STATE_STOPPED, Signals: []*v1.Signal{{Name: health.IdleCheck, Value: health.False, Passed: true}},
		}}
		larger := proto.CloneOf(c.Topology)
		larger.Pools[0].Size = &v1.Pool_Count{Count: 2}
		if stands, joins := standIn(t, c), targetOf(t, c, larger).Slots[1].GetNode(); stands != want || joins != want {
			t.Errorf("%s: %q stands in, and %q gets a new slot", spares, stands, joins)
		}
		if fatal := c.Survive(SurviveOptions{}).GetFatal(); (len(fatal) > 0) != (want == "n-2") {
			t.Errorf("%s: fatal are %v", spares, lost(fatal))
		}
	}
}
