package planner_test

import (
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/fsm"
	"roster/fsm/placement"
	"roster/fsm/planner"
	"roster/fsm/rollout"
	"roster/fsm/topology"
	"roster/fsm/whatif"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

var began = time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)

// member is a state machine to which the tests apply commands.
type member struct {
	*fsm.Machine
	t     *testing.T
	index uint64
}

func newMember(t *testing.T) *member {
	m := &member{Machine: fsm.New(), t: t}
	m.do(&storev1.Command{Command: &storev1.Command_InitCluster{InitCluster: &storev1.InitCluster{Cluster: &v1.Cluster{Id: "c", Name: "c"}}}})
	return m
}

func (m *member) do(c *storev1.Command) {
	m.t.Helper()
	m.index++
	entry, err := fsm.EncodeEntry([]*storev1.Envelope{{
		Schema: fsm.Schema, ClusterId: "c", Caller: "ann", Time: timestamppb.New(began.Add(time.Duration(m.index) * time.Second)), Command: c,
	}})
	if err != nil {
		m.t.Fatal(err)
	}
	results, err := m.Apply(m.index, entry)
	if err != nil || results[0].GetRefusal() != nil || len(results[0].GetParts()) > 0 {
		m.t.Fatalf("%v: %v, %v", c, results, err)
	}
}

func (m *member) now() time.Time { return began.Add(time.Duration(m.index) * time.Second) }

func (m *member) cluster() (*v1.Topology, placement.View) {
	s := m.State()
	return s.Effective(), planner.Cluster(s, s.Effective(), m.now()).Placement(s.Effective())
}

func (m *member) register(id string) {
	m.t.Helper()
	claims := &v1.NodeClaims{Region: "a", Zone: "a1", Services: []*v1.ServiceClaim{{Name: "imap"}, {Name: "jmap"}}}
	m.do(&storev1.Command{Command: &storev1.Command_RegisterNode{RegisterNode: &storev1.RegisterNode{Id: id, Instance: "i-" + id, Claims: claims}}})
}

func (m *member) apply(file string) {
	m.t.Helper()
	top, err := topology.Parse("test.yaml", []byte(file))
	if err != nil {
		m.t.Fatal(err)
	}
	m.do(&storev1.Command{Command: &storev1.Command_ApplyTopology{ApplyTopology: &storev1.ApplyTopology{Topology: top, Source: []byte(file)}}})
}

// move makes moves on one node, and then reports that all its services serve.
func (m *member) move(moves ...*v1.Move) {
	m.t.Helper()
	n := m.State().Node(moves[0].GetNode())
	m.do(&storev1.Command{Command: &storev1.Command_MoveAssignments{MoveAssignments: &storev1.MoveAssignments{
		TopologyRevision: m.State().Topology().GetRevision(),
		Nodes:            []*storev1.NodeMoves{{Basis: &storev1.NodeBasis{Node: n.GetId(), Generation: n.GetGeneration(), State: n.GetState()}, Moves: moves}},
	}}})
	n = m.State().Node(n.GetId())
	report := &storev1.ReportNode{Id: n.GetId(), Instance: n.GetInstance(), ReportedGeneration: n.GetGeneration()}
	for _, a := range n.GetAssignments() {
		report.Reports = append(report.Reports, &v1.ServiceReport{Service: a.GetService(), State: v1.ServiceState_SERVICE_STATE_SERVING})
	}
	m.do(&storev1.Command{Command: &storev1.Command_ReportNode{ReportNode: report}})
}

// settle closes the rollout.
func (m *member) settle() {
	m.t.Helper()
	m.do(&storev1.Command{Command: &storev1.Command_SettleRollout{SettleRollout: &storev1.SettleRollout{
		Revision: m.State().Topology().GetRevision(), Order: m.State().RolloutOrder().GetOrder(),
	}}})
}

func start(node, service string) *v1.Move {
	return &v1.Move{Node: node, Service: service, Pool: "all", Action: v1.Action_ACTION_START, Cause: v1.Cause_CAUSE_REBALANCE}
}

// asking returns a cluster that serves imap on two nodes. A third node is idle, and
// should get imap next if the policy allows it.
func asking(t *testing.T, policy string) *member {
	m := newMember(t)
	m.apply("name: t\npolicy: {repair: " + policy + ", rebalance: " + policy + "}\npools:\n  - {name: all, services: [imap], all: true}\n")
	m.register("n-1")
	m.register("n-2")
	m.move(start("n-1", "imap"))
	m.move(start("n-2", "imap"))
	m.settle()
	m.register("n-3")
	return m
}

func TestWhatRosterWouldDoIsProposedWithWhatWasDecidedOfIt(t *testing.T) {
	m := asking(t, "approve")
	proposed := func(state v1.PlanState) *v1.ProposedPlan {
		t.Helper()
		plans := planner.Proposed(m.State(), m.now())
		if len(plans) != 1 || plans[0].GetState() != state || plans[0].GetCause() != v1.Cause_CAUSE_REBALANCE {
			t.Fatalf("proposed: %v, want one that is %v", plans, state)
		}
		return plans[0]
	}
	p := proposed(v1.PlanState_PLAN_STATE_PENDING)
	moves := rollout.PlanMoves(p.GetPlan())
	if len(moves) != 1 || moves[0].GetNode() != "n-3" || p.GetPlan().GetRevision() != 1 || p.GetPlan().GetBasis() == "" {
		t.Fatalf("plan: %v", p)
	}
	decision := &v1.Approval{Id: p.GetId(), Cause: p.GetCause(), Moves: moves, Rejected: true, Reason: reasons.Quote("not now")}
	decide := func() {
		m.do(&storev1.Command{Command: &storev1.Command_DecidePlan{DecidePlan: &storev1.DecidePlan{Approval: proto.CloneOf(decision)}}})
	}
	decide()
	if p := proposed(v1.PlanState_PLAN_STATE_REJECTED); p.GetActor() != "ann" || reasons.Key(p.GetReason()) != reasons.Key(reasons.Quote("not now")) {
		t.Fatalf("after a rejection: %v", p)
	}
	decision.Rejected = false
	decide()
	proposed(v1.PlanState_PLAN_STATE_APPROVED)
	m.move(moves...)
	if len(m.State().Approvals()) != 0 || len(planner.Proposed(m.State(), m.now())) != 0 {
		t.Fatal("it is done, and still proposed")
	}
}

func TestNothingIsProposedWhereRosterDecidesOrAnOrderIsOpen(t *testing.T) {
	if m := asking(t, "auto"); len(planner.Proposed(m.State(), m.now())) != 0 {
		t.Error("under auto something is proposed")
	}
	m := asking(t, "off")
	if plans := planner.Proposed(m.State(), m.now()); len(plans) != 1 || plans[0].GetState() != v1.PlanState_PLAN_STATE_OFF {
		t.Errorf("under off: %v", plans)
	}
	m = asking(t, "approve")
	m.do(&storev1.Command{Command: &storev1.Command_DrainNode{DrainNode: &storev1.DrainNode{Id: "n-2", Drained: true}}})
	for _, p := range planner.Proposed(m.State(), m.now()) {
		if p.GetCause() == v1.Cause_CAUSE_REBALANCE {
			t.Errorf("while an order is carried out: %v", p)
		}
	}
	if m := newMember(t); len(planner.Proposed(m.State(), m.now())) != 0 {
		t.Error("without a topology something is proposed")
	}
}

func TestAnAbortIsPlacedByTheSlotsThatTheRolloutBeganWith(t *testing.T) {
	m := asking(t, "auto")
	if _, seen := m.cluster(); seen.Prefer != nil {
		t.Error("slots are preferred before anything is aborted")
	}
	m.apply("name: u\npools:\n  - {name: all, services: [imap, jmap], all: true}\n")
	m.do(&storev1.Command{Command: &storev1.Command_AbortRollout{AbortRollout: &storev1.AbortRollout{}}})
	if _, seen := m.cluster(); len(seen.Prefer) != 2 {
		t.Errorf("placed by slots %v", seen.Prefer)
	}
	s := m.State()
	other := topology.Effective(s.Revision(2).GetTopology())
	if seen := planner.Cluster(s, s.Effective(), m.now()).Placement(other); seen.Prefer != nil {
		t.Error("another topology is planned by the old slots")
	}
	m.settle()
	if _, seen := m.cluster(); seen.Prefer != nil {
		t.Error("the old slots are preferred for ever")
	}
}

// The plan for the rest of a rollout must show the drain time that really applies.
func TestWhatIsLeftOfARolloutSaysHowLongARemovedServiceDrains(t *testing.T) {
	m := newMember(t)
	m.apply("name: t\npools:\n  - {name: all, services: [imap, jmap], all: true}\nservices:\n  - {name: jmap, drain_timeout: 7m}\n")
	m.register("n-1")
	m.register("n-2")
	m.move(start("n-1", "imap"), start("n-1", "jmap"))
	m.move(start("n-2", "imap"), start("n-2", "jmap"))
	m.apply("name: u\npools:\n  - {name: all, services: [imap], all: true}\n")
	s := m.State()
	plan, err := planner.Cluster(s, s.Effective(), m.now()).Plan(nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, move := range rollout.PlanMoves(plan) {
		if move.GetAction() == v1.Action_ACTION_DRAIN && move.GetTimeout().AsDuration() != 7*time.Minute+5*time.Second {
			t.Errorf("%s on %s drains for %s", move.GetService(), move.GetNode(), move.GetTimeout().AsDuration())
		}
	}
}

// `topology plan --nodes` works without a member. It must still list the same needed
// options as an apply.
func TestAPlanNeedsTheSameConsentOnlineAndOffline(t *testing.T) {
	const begin = "name: t\npools:\n  - {name: imap, services: [imap], count: 2}\n  - {name: jmap, services: [jmap], count: 1}\n"
	m := newMember(t)
	m.apply(begin)
	for id, service := range map[string]string{"n-1": "imap", "n-2": "imap", "n-3": "jmap"} {
		m.register(id)
		m.move(&v1.Move{Node: id, Service: service, Pool: service, Action: v1.Action_ACTION_START, Cause: v1.Cause_CAUSE_REBALANCE})
	}
	m.settle()
	s := m.State()
	online := planner.Cluster(s, s.Effective(), m.now())
	var bare []*v1.Node
	for _, n := range online.Nodes {
		bare = append(bare, &v1.Node{Id: n.GetId(), Claims: n.GetClaims()})
	}
	offline, err := whatif.Offline(bare, s.Effective(), m.now())
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		file  string
		needs []string
	}{
		{begin, nil},
		{begin + "# a comment\n", nil},
		{"name: t\npools:\n  - {name: imap, services: [imap], count: 3}\n", []string{whatif.NeedAllowEnd}},
		{"name: t\npools:\n  - {name: imap, services: [imap], count: 1}\n  - {name: jmap, services: [jmap], count: 1}\n", []string{whatif.NeedAllowStop}},
		{"name: t\npools:\n  - {name: imap, services: [imap], count: 3}\n  - {name: jmap, services: [jmap], count: 1}\n", []string{whatif.NeedAllowShortage}},
		{"name: t\npools:\n  - {name: other, services: [jmap], count: 4}\n", []string{whatif.NeedAllowShortage, whatif.NeedAllowEnd}},
	} {
		top, err := topology.Parse("test.yaml", []byte(c.file))
		if err != nil {
			t.Fatal(err)
		}
		for where, cluster := range map[string]*whatif.Cluster{"online": online, "offline": offline} {
			plan, err := cluster.Plan(top)
			if err != nil {
				t.Fatal(err)
			}
			if !slices.Equal(plan.GetNeeds(), c.needs) {
				t.Errorf("%s, the plan of\n%sneeds %v, not %v", where, c.file, plan.GetNeeds(), c.needs)
			}
		}
	}
}
