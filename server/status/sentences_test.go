package status

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"

	"roster/integration/rig/fixture"
)

const (
	safeMode = v1.StatusState_STATUS_STATE_SAFE_MODE
	frozen   = v1.StatusState_STATUS_STATE_FROZEN
)

func freezeScope(log *fixture.Log, id, scope string, lasts time.Duration) {
	log.Must(&storev1.Command{Command: &storev1.Command_CreateFreeze{CreateFreeze: &storev1.CreateFreeze{
		Freeze: &v1.Freeze{Id: id, Scope: scope, Reason: reasons.Quote("storage is moved")}, Duration: durationpb.New(lasts),
	}}})
}

func enterSafeMode(log *fixture.Log, slow bool) {
	log.Must(&storev1.Command{Command: &storev1.Command_SetNodeStates{SetNodeStates: &storev1.SetNodeStates{
		SafeMode: &storev1.SafeModeChange{SafeMode: &v1.SafeMode{
			Reason: reasons.New(reasons.ManyNodesSilent, "silent", "4", "registered", "10"), SilentNodes: []string{"n-1", "n-2"}, SilentNodeCount: 2, RegisteredNodeCount: 5, Slow: slow,
		}},
	}}})
}

func drain(log *fixture.Log, id string, within time.Duration) {
	c := &storev1.DrainNode{Id: id, Drained: true, Reason: "new kernel"}
	if within > 0 {
		c.Timeout = durationpb.New(within)
	}
	log.Must(&storev1.Command{Command: &storev1.Command_DrainNode{DrainNode: c}})
}

func report(log *fixture.Log, id string, change func(*storev1.ReportNode)) {
	n := log.Machine.State().Node(id)
	r := &storev1.ReportNode{Id: id, Instance: n.GetInstance(), ReportedGeneration: n.GetGeneration(), Reports: fixture.Reports(n)}
	change(r)
	log.Must(&storev1.Command{Command: &storev1.Command_ReportNode{ReportNode: r}})
}

func TestEachFirstWordIsTheDesigns(t *testing.T) {
	words := []string{"UNKNOWN", "OK", "DEGRADED, floors kept", "SAFE MODE", "FROZEN", "FLOOR BROKEN", "NO QUORUM, nodes keep serving"}
	if len(words) != len(v1.StatusState_name) {
		t.Fatalf("%d words for %d states", len(words), len(v1.StatusState_name))
	}
	for i, want := range words {
		if got := reasons.State(v1.StatusState(i)); got != want {
			t.Errorf("state %d is %q, not %q", i, got, want)
		}
	}
}

// Each step adds something worse, and no later step may hide it.
func TestTheWorstWordWinsInTheOrderOfTheDesign(t *testing.T) {
	leader := "m1"
	log := serving(t)
	for _, step := range []struct {
		do   func()
		want v1.StatusState
	}{
		{func() {}, ok},
		{func() { log.Apply(strings.Replace(written, "count: 2", "count: 3", 1)) }, degraded},
		{func() { enterSafeMode(log, false) }, safeMode},
		{func() { freezeScope(log, "f-1", "zone:a1", time.Hour) }, frozen},
		{func() { log.SetState("n-1", v1.NodeState_NODE_STATE_DOWN) }, broken},
		{func() { leader = "" }, noQuorum},
	} {
		step.do()
		if s := new(Cache).Compute(Input{State: log.Machine.State(), Now: time.Now(), Leader: leader, AnsweredBy: "m1"}); s.GetState() != step.want {
			t.Errorf("%v, want %v:\n%s", s.GetState(), step.want, strings.Join(reasons.Keys(s.GetSentences()), "\n"))
		}
	}
}

func TestEachProblemIsReportedWithItsFix(t *testing.T) {
	observing := func(l *fixture.Log) {
		claims := fixture.Claims("imap")
		claims.Mode = v1.AgentMode_AGENT_MODE_OBSERVE
		l.RegisterAs("n-3", fixture.Instance("n-3"), claims)
	}
	for _, c := range []struct {
		name  string
		do    func(*fixture.Log)
		after time.Duration
		want  v1.StatusState
		first string // the beginning of the first sentence
		says  []string
		row   func(*v1.NodeStatus) bool // checks the row of n-1
	}{
		{
			"everything is frozen", func(l *fixture.Log) { freezeScope(l, "f-1", "all", 2*time.Hour) }, 10 * time.Minute, frozen,
			"FROZEN actor=roster://test/admin/ann left=1h50m scope=all until=2000-01-01T02:00:00Z (QUOTED text=storage is moved)",
			[]string{"FIX_UNFREEZE freeze=f-1 scope=all"}, (*v1.NodeStatus).GetFrozen,
		},
		{
			"the older freeze is first", func(l *fixture.Log) {
				freezeScope(l, "f-2", "pool:imap", 26*time.Hour)
				time.Sleep(time.Second)
				freezeScope(l, "f-1", "all", time.Hour)
			}, 0, frozen, "FROZEN actor=roster://test/admin/ann left=25h59m59s scope=pool:imap until=2000-01-02T02:00:00Z", []string{"scope=all until"}, nil,
		},
		{"a freeze whose time has passed", func(l *fixture.Log) { freezeScope(l, "f-1", "all", time.Hour) }, time.Hour, ok, "", nil, nil},
		{
			"one node is frozen", func(l *fixture.Log) { freezeScope(l, "f-1", "node:n-1", time.Hour) }, 0, frozen, "FROZEN actor=roster://test/admin/ann left=1h scope=node:n-1",
			nil, (*v1.NodeStatus).GetFrozen,
		},
		{
			"it holds", func(l *fixture.Log) { enterSafeMode(l, false) }, time.Minute, safeMode,
			"SAFE_MODE_ON age=1m since=2000-01-01T00:00:00Z (",
			[]string{
				"SAFE_MODE_SILENT nodes=n-1,n-2 registered=5 silent=2", "SAFE_MODE_LIMITS left=14m until=2000-01-01T00:15:00Z",
				"SAFE_MODE_ENDS percent=15", "FIX_CHECK_NETWORK address=127.0.0.1 1",
			}, nil,
		},
		{
			"it holds for long", func(l *fixture.Log) { enterSafeMode(l, true) }, time.Minute, safeMode, "SAFE_MODE_ON",
			[]string{"SAFE_MODE_LIMITS\n"}, nil,
		},
		{
			"a node is drained", func(l *fixture.Log) { drain(l, "n-1", 10*time.Minute) }, time.Minute, degraded, "",
			[]string{"NODE_DRAINING actor=roster://test/admin/ann age=1m left=9m node=n-1 serving=imap since=2000-01-01T00:00:00Z until=2000-01-01T00:10:00Z (", "FIX_UNDRAIN_NODE node=n-1"},
			func(n *v1.NodeStatus) bool { return n.GetBeingDrained() && !n.GetDrained() && !n.GetCordoned() },
		},
		{
			"a drain takes too long", func(l *fixture.Log) { drain(l, "n-1", time.Minute) }, time.Hour, degraded, "",
			[]string{"late=true node=n-1 serving=imap since=2000-01-01T00:00:00Z until=2000-01-01T00:01:00Z"}, nil,
		},
		{
			"a drained node is empty", func(l *fixture.Log) {
				l.Register("n-3", "imap")
				drain(l, "n-3", 0)
			}, 0, ok, "", []string{"NODE_DRAIN_DONE actor=roster://test/admin/ann age=1s node=n-3 since=2000-01-01T00:00:00Z ("}, nil,
		},
		{
			"an agent is ahead", func(l *fixture.Log) {
				report(l, "n-1", func(r *storev1.ReportNode) { r.Ahead = &v1.SetVersion{Epoch: 4, Generation: 77} })
			}, 0, degraded, "NODE_AHEAD nodes=n-1", []string{"FIX_ADOPT_NODE node=n-1"}, nil,
		},
		{
			"a host is frozen by its own file", func(l *fixture.Log) {
				report(l, "n-1", func(r *storev1.ReportNode) { r.HostFreeze = "disk is copied" })
			}, 0, degraded, "NODE_FROZEN_BY_HOST node=n-1 (QUOTED text=disk is copied)",
			[]string{"FIX_FREEZE_FILE nodes=n-1"}, (*v1.NodeStatus).GetFrozen,
		},
		{
			"a node observes", observing, 0, ok, "NODE_OBSERVES nodes=n-3",
			[]string{"FIX_ACTIVATE_NODE node=n-3"}, func(n *v1.NodeStatus) bool { return n.GetMode() != v1.AgentMode_AGENT_MODE_OBSERVE },
		},
		{
			"the cluster was restored", func(l *fixture.Log) {
				l.Must(&storev1.Command{Command: &storev1.Command_RaiseEpoch{RaiseEpoch: &storev1.RaiseEpoch{Epoch: 9, Reason: reasons.Quote("restored")}}})
			}, 0, degraded, "NODE_UNCONFIRMED nodes=n-1,n-2", nil, nil,
		},
		{
			"a node is down, and no other node can take its slot", func(l *fixture.Log) {
				l.Register("n-3", "jmap") // this node cannot take the slot
				l.SetState("n-1", v1.NodeState_NODE_STATE_DOWN)
			}, 48 * time.Second, broken, "NODE_DOWN nodes=n-1",
			[]string{"SLOTS_STAY_OPEN nodes=n-1"}, nil,
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				log := serving(t)
				c.do(log)
				time.Sleep(c.after)
				s := of(log.Machine.State())
				all := strings.Join(reasons.Keys(s.GetSentences()), "\n")
				if s.GetState() != c.want {
					t.Errorf("%v, want %v", s.GetState(), c.want)
				}
				if !strings.HasPrefix(all, c.first) {
					t.Errorf("it does not begin with %q", c.first)
				}
				for _, want := range c.says {
					if !strings.Contains(all, want) {
						t.Errorf("nothing says %q", want)
					}
				}
				if c.row != nil && !c.row(s.GetNodes()[0]) {
					t.Errorf("the row of n-1: %v", s.GetNodes()[0])
				}
				if t.Failed() {
					t.Log("\n" + all)
				}
			})
		})
	}
}

func TestMailboxesThatNobodyServesAreNamed(t *testing.T) {
	for name, leave := range map[string]func(*fixture.Log){
		"down": func(l *fixture.Log) { l.SetState("n-1", v1.NodeState_NODE_STATE_DOWN) },
		"drained": func(l *fixture.Log) {
			drain(l, "n-1", 0)
			l.Move("n-1", v1.Action_ACTION_DRAIN, "imap", "test", "imap")
			l.Move("n-1", v1.Action_ACTION_STOP, "imap", "test", "imap")
			l.Obey("n-1")
		},
	} {
		log := fixture.New(t)
		claims := fixture.Claims("imap")
		claims.Services[0].Storage = "local"
		log.RegisterAs("n-1", "i-1", claims)
		log.Apply(written)
		log.Move("n-1", v1.Action_ACTION_START, "imap", "test", "imap")
		log.Obey("n-1")
		if all := strings.Join(reasons.Keys(of(log.Machine.State()).GetSentences()), "\n"); strings.Contains(all, reasons.MailboxesAway) {
			t.Errorf("n-1 serves: %s", all)
		}
		leave(log)
		all := strings.Join(reasons.Keys(of(log.Machine.State()).GetSentences()), "\n")
		if !strings.Contains(all, "MAILBOXES_AWAY node=n-1 services=imap") || strings.Contains(all, reasons.SlotAtStake) {
			t.Errorf("n-1 is %s: %s", name, all)
		}
	}
}

func TestASlotNamesTheRepairPolicy(t *testing.T) {
	for repair, want := range map[string]string{
		"auto":    "SLOT_AT_STAKE left=5m nodes=n-1 pools=imap until=",
		"approve": "(POLICY_NEEDS_APPROVAL policy=repair)",
		`"off"`:   "(POLICY_OFF policy=repair)",
	} {
		log := serving(t)
		log.Register("n-3", "imap") // it can take the slot
		log.Apply(written + "policy: {repair: " + repair + "}\n")
		log.SetState("n-1", v1.NodeState_NODE_STATE_DOWN)
		if all := strings.Join(reasons.Keys(of(log.Machine.State()).GetSentences()), "\n"); !strings.Contains(all, want) {
			t.Errorf("repair %s: nothing says %q:\n%s", repair, want, all)
		}
	}
}

// No other node can run imap. So nobody is promised a replacement, and the slot stays open
// also after replace_after.
func TestASlotThatNoOtherNodeCanTakeStaysOpen(t *testing.T) {
	log := serving(t)
	log.SetState("n-1", v1.NodeState_NODE_STATE_DOWN)
	state := log.Machine.State()
	for _, later := range []time.Duration{0, time.Hour} {
		s := new(Cache).Compute(Input{State: state, Now: state.Node("n-1").GetStateChangeTime().AsTime().Add(later), Leader: "m1", AnsweredBy: "m1"})
		all := strings.Join(reasons.Keys(s.GetSentences()), "\n")
		if !strings.Contains(all, "SLOTS_STAY_OPEN nodes=n-1") || strings.Contains(all, reasons.SlotAtStake) {
			t.Errorf("%s after the loss:\n%s", later, all)
		}
	}
}

func TestASlotThatCannotBeGivenAwaySaysWhatForbidsIt(t *testing.T) {
	for name, c := range map[string]struct {
		given func(*fixture.Log)
		want  string
	}{
		"safe mode that also repairs": {func(l *fixture.Log) { enterSafeMode(l, true) }, ""},
		"a frozen cluster":            {func(l *fixture.Log) { freezeScope(l, "f-1", "all", time.Hour) }, "(FROZEN "},
		"a frozen pool":               {func(l *fixture.Log) { freezeScope(l, "f-1", "pool:imap", time.Hour) }, "(FROZEN "},
		"a freeze that ends before":   {func(l *fixture.Log) { freezeScope(l, "f-1", "all", time.Minute) }, ""},
		"the lost node is frozen":     {func(l *fixture.Log) { freezeScope(l, "f-1", "node:n-1", time.Hour) }, ""},
	} {
		log := serving(t)
		log.Register("n-3", "imap") // it can take the slot
		log.SetState("n-1", v1.NodeState_NODE_STATE_DOWN)
		c.given(log)
		var slot string
		for _, r := range of(log.Machine.State()).GetSentences() {
			for _, key := range reasons.Keys(r.GetDetails()) {
				if strings.HasPrefix(key, "SLOT_AT_STAKE ") {
					slot = key
				}
			}
		}
		if slot == "" || !strings.Contains(slot, c.want) || c.want == "" && strings.Contains(slot, "(") {
			t.Errorf("%s: %q, want %q", name, slot, c.want)
		}
	}
}

// At the beginning of safe mode, status gives one time at which repairs begin, and no
// command for nodes that have failed: perhaps only the network has.
func TestSafeModeSaysOnceWhenRepairsBegin(t *testing.T) {
	log := serving(t)
	log.SetState("n-1", v1.NodeState_NODE_STATE_DOWN)
	enterSafeMode(log, false)
	s := of(log.Machine.State())
	all := strings.Join(reasons.Keys(s.GetSentences()), "\n")
	says(t, s, "SAFE_MODE_LIMITS left=", "NODE_DOWN nodes=n-1", "FIX_CHECK_NETWORK ")
	for _, not := range []string{"SLOT_AT_STAKE", "FIX_REMOVE_NODE", "FIX_START_AGENTS", "FIX_EXIT_SAFE_MODE"} {
		if strings.Contains(all, not) {
			t.Errorf("%s is reported in\n%s", not, all)
		}
	}
}

// The leader's clock is ahead of the answering member's.
func TestWhatTheLeaderHasSeenPassIsPast(t *testing.T) {
	log := serving(t)
	freezeScope(log, "f-1", "all", time.Hour)
	log.Ahead(2 * time.Hour)
	log.Register("n-9", "jmap")
	if s := of(log.Machine.State()); len(s.GetFreezes()) != 0 || s.GetState() != ok {
		t.Errorf("%v: %v", s.GetState(), reasons.Keys(s.GetSentences()))
	}
}

func TestAClusterIsSettledOnceNothingMovesAndNothingIsAboutTo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log := serving(t)
		check := func(what string, want bool) {
			t.Helper()
			if s := of(log.Machine.State()); s.GetSettled() != want {
				t.Errorf("%s: settled is %v:\n%s", what, s.GetSettled(), strings.Join(reasons.Keys(s.GetSentences()), "\n"))
			}
		}
		check("everything serves", true)
		enterSafeMode(log, false)
		check("it holds, and nothing is to be done", true)
		freezeScope(log, "f-1", "all", time.Hour)
		check("it is frozen, and nothing is to be done", true)
		log.Apply(strings.Replace(written, "floor: 2", "floor: 1", 1))
		drain(log, "n-2", 0)
		check("a drain that a freeze keeps from beginning", false)
		log.Must(&storev1.Command{Command: &storev1.Command_DrainNode{DrainNode: &storev1.DrainNode{Id: "n-2"}}})
		check("the drain was called off", true)
		log.SetState("n-1", v1.NodeState_NODE_STATE_DOWN)
		check("a node is down, and its slot is at stake", false)
		time.Sleep(6 * time.Minute)
		check("a node is lost for good, and nobody can take its place", true)
		log.Apply(written)
		log.SetState("n-2", v1.NodeState_NODE_STATE_DOWN)
		time.Sleep(6 * time.Minute)
		check("a floor is broken, and nobody can fix it", false)
	})
}
