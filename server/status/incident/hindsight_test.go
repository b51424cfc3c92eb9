package incident

import (
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/fsm"
	"roster/internal/explain"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// goSilent makes a node that serves imap suspect. It was last heard some time ago.
func (n *night) goSilent(id string, ago time.Duration) {
	n.records = map[string]*v1.Node{id: {
		Id: id, State: v1.NodeState_NODE_STATE_SUSPECT, Process: "first", BootId: "first",
		Assignments: []*v1.Assignment{{Service: "imap", Wanted: v1.Wanted_WANTED_SERVING}},
		Reports:     []*v1.ServiceReport{{Service: "imap", State: v1.ServiceState_SERVICE_STATE_SERVING, Pid: 7}},
	}}
	why := reasons.New(reasons.HeartbeatsMissed, "duration", reasons.Duration(ago))
	n.tracker.Learn([]*v1.Event{{Time: timestamppb.New(n.now), Kind: fsm.EventNodeSuspect, Node: id, Before: "up", Reason: why}})
}

func (n *night) comeBack(id string, change func(*v1.Node)) {
	back := proto.CloneOf(n.records[id])
	back.State = v1.NodeState_NODE_STATE_UP
	change(back)
	n.records[id] = back
}

// last returns the newest incident, and its timeline.
func (n *night) last() (*v1.Incident, []*v1.IncidentStep) {
	events := slices.Clone(n.events)
	slices.Reverse(events)
	steps, _ := Timeline(In(events)[0], events)
	return In(events)[0], steps
}

func (n *night) expectLength(t *testing.T, effect string, want time.Duration) {
	t.Helper()
	i, _ := n.last()
	var got time.Duration
	for _, p := range i.GetPeriods() {
		if length, _ := explain.Length(p, n.now); p.GetEffect().GetCode() == effect {
			got += length
		}
	}
	if got != want {
		t.Errorf("%s lasts %s, not %s, in %v", effect, got, want, i)
	}
}

func suspect(nodes string) *v1.Finding {
	return finding(reasons.NodeSuspect, nodes, reasons.EffectUnknown)
}

func failedCheck(nodes, message string) *v1.Finding {
	f := storeOutage(nodes)
	f.Cause.Args["check"] = "true"
	reasons.With(f.GetCause(), reasons.Quote(message))
	return f
}

func TestTheEffectOfALostHostBeginsWhenItWasLastHeard(t *testing.T) {
	for atDown, want := range map[string]struct {
		effect string
		lasts  time.Duration
	}{
		reasons.EffectServed: {reasons.EffectMayFail, 10 * time.Second},
		reasons.UsersOffline: {reasons.UsersOffline, 24 * time.Second},
	} {
		n := newNight()
		n.goSilent("a", 4*time.Second)
		n.pass(6*time.Second, suspect("a"))
		n.pass(14*time.Second, finding(reasons.NodeDown, "a", atDown))
		n.pass(time.Minute)
		n.expect(t, "a NODE_DOWN "+want.effect+" 1 24s")
		n.expectLength(t, want.effect, want.lasts)
	}
}

func TestASilenceHarmedNobodyIfOnlyTheAgentRestarted(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*v1.Node)
		effect string
	}{
		"the agent":       {func(n *v1.Node) { n.Process = "second" }, reasons.EffectNone},
		"also the daemon": {func(n *v1.Node) { n.Process, n.Reports[0].Pid = "second", 8 }, reasons.EffectMayFail},
		"the host":        {func(n *v1.Node) { n.Process, n.BootId = "second", "second" }, reasons.EffectMayFail},
		"nothing":         {func(*v1.Node) {}, reasons.EffectMayFail},
	} {
		t.Run(name, func(t *testing.T) {
			n := newNight()
			n.goSilent("a", 0)
			n.pass(10*time.Second, suspect("a"))
			n.pass(3*time.Second, down("a"))
			n.comeBack("a", c.change)
			n.pass(time.Minute)
			n.expect(t, "a NODE_DOWN "+c.effect+" 1 13s")
		})
	}
}

func TestAHostThatWentMuteIsNotExcusedByANewAgent(t *testing.T) {
	n := newNight()
	n.goSilent("a", 4*time.Second)
	n.pass(6*time.Second, suspect("a"))
	n.pass(10*time.Second, down("a"))
	n.comeBack("a", func(back *v1.Node) { back.Process = "second" })
	n.pass(time.Minute)
	n.expect(t, "a NODE_DOWN EFFECT_MAY_FAIL 1 20s")
}

func TestARestartOfAnAgentDoesNotExcuseAnEarlierFailure(t *testing.T) {
	n := newNight()
	lost := finding(reasons.NodeDown, "a,b", reasons.EffectUnserved)
	n.pass(20*time.Second, lost)
	n.pass(time.Second, finding(reasons.NodeDown, "b", reasons.EffectUnserved))
	n.goSilent("a", 0)
	n.pass(time.Second, lost)
	n.comeBack("a", func(back *v1.Node) { back.Process = "second" })
	n.pass(time.Minute)
	n.expectLength(t, reasons.EffectUnserved, 22*time.Second)
}

func TestASilenceWithClosedPortsIsNoRestartOfTheAgent(t *testing.T) {
	n := newNight()
	n.goSilent("a", 0)
	n.records["a"].Reports[0].State, n.records["a"].Reports[0].PortClosed = v1.ServiceState_SERVICE_STATE_FAILING, true
	n.pass(6*time.Second, finding(reasons.NodeDown, "a", reasons.EffectUnserved))
	n.comeBack("a", func(back *v1.Node) {
		back.Process, back.Reports[0].State, back.Reports[0].PortClosed = "second", v1.ServiceState_SERVICE_STATE_SERVING, false
	})
	n.pass(time.Minute)
	n.expect(t, "a NODE_DOWN EFFECT_UNSERVED 1 6s")
}

func TestAnotherCauseIsAnotherIncident(t *testing.T) {
	redis, database := failedCheck("a,b", "cannot write to Redis"), failedCheck("a,b", "no database")
	for _, pause := range []time.Duration{0, 5 * time.Second, 90 * time.Second} {
		n := newNight()
		n.pass(40*time.Second, redis)
		n.pass(pause)
		n.pass(time.Minute, database)
		n.pass(time.Hour)
		n.expect(t, "a,b DAEMON_FAILS EFFECT_UNSERVED 1 40s", "a,b DAEMON_FAILS EFFECT_UNSERVED 1 1m0s")
		for _, e := range n.events {
			if i := e.GetIncident(); i.GetEndTime() != nil && len(i.GetCauses()) != 1 {
				t.Errorf("after a pause of %s, an incident has the causes %v", pause, i.GetCauses())
			}
		}
	}
}

func TestACauseReturnsToItsOwnIncidentAfterAnotherOne(t *testing.T) {
	n := newNight()
	for _, message := range []string{"cannot write to Redis", "no database", "cannot write to Redis"} {
		n.pass(time.Minute, failedCheck("a", message))
		n.pass(time.Minute)
		n.changeLeader()
	}
	n.expect(t, "a DAEMON_FAILS EFFECT_UNSERVED 2 5m0s", "a DAEMON_FAILS EFFECT_UNSERVED 1 1m0s")
}

func TestAShortOtherMessageBelongsToTheSameFailure(t *testing.T) {
	n := newNight()
	n.pass(time.Minute, failedCheck("a", "no answer"))
	n.pass(10*time.Second, failedCheck("a", "the database is starting"))
	n.pass(time.Minute)
	n.expect(t, "a DAEMON_FAILS EFFECT_UNSERVED 1 1m10s")
	if i, _ := n.last(); len(i.GetCauses()) != 2 {
		t.Errorf("the causes are %v", i.GetCauses())
	}
}

func TestAFaultThatFlapsHasItsRecoveriesAndOnlyTheTimeOfItsFailures(t *testing.T) {
	standIn := finding(reasons.StandInServes, "a", reasons.EffectNone)
	for _, between := range [][]*v1.Finding{nil, {standIn}} {
		for _, times := range []int{5, 3 * mostPeriods} {
			n := newNight()
			for range times {
				n.pass(3*time.Second, failedCheck("a", "no database"))
				n.pass(40*time.Second, between...)
			}
			n.pass(time.Hour)
			n.expectLength(t, reasons.EffectUnserved, time.Duration(times)*3*time.Second)
			i, steps := n.last()
			recoveries := slice.Filter(steps, func(s *v1.IncidentStep) bool { return explain.Is(s.GetMessage(), reasons.IncidentRecovery) })
			if i.GetId() != 1 || len(recoveries) == 0 || recoveries[len(recoveries)-1].GetMessage().GetArgs()["count"] != reasons.Number(times-1) {
				t.Errorf("%d failures give incident %d with the steps %v", times, i.GetId(), steps)
			}
		}
	}
}

func TestACauseThatCountsSilentNodesNamesAsMany(t *testing.T) {
	n := newNight()
	for _, nodes := range []string{"a", "b,c", "c"} {
		f := finding(reasons.SafeModeSilent, nodes, reasons.EffectUnknown)
		f.Cause.Args["silent"] = reasons.Number(len(explain.Nodes(f.GetCause())))
		n.pass(8*time.Second, f)
	}
	i, _ := n.last()
	if args := i.GetCauses()[0].GetArgs(); args["silent"] != "2" || args["nodes"] != "b,c" {
		t.Errorf("the causes are %v", i.GetCauses())
	}
}
