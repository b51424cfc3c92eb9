package incident

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/fsm"
	"roster/internal/explain"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/status/problems"
)

// night has a leader that observes once a second, and the events that it writes.
type night struct {
	tracker Tracker
	now     time.Time
	events  []*v1.Event
	records map[string]*v1.Node
}

func (n *night) node(id string) *v1.Node { return n.records[id] }

func newNight() *night { return &night{now: time.Date(2026, 5, 4, 0, 0, 0, 0, time.UTC)} }

func (n *night) pass(d time.Duration, found ...*v1.Finding) {
	for end := n.now.Add(d); n.now.Before(end); n.now = n.now.Add(time.Second) {
		n.tracker.Observe(&v1.Status{Findings: found}, n.node, n.now)
		for _, note := range n.tracker.Due(n.now, time.Time{}) {
			n.events = append(n.events, &v1.Event{Time: timestamppb.New(n.now), Incident: note.GetIncident()})
			n.tracker.Learn(n.events[len(n.events)-1:])
		}
	}
}

func (n *night) changeLeader() {
	n.tracker = Tracker{}
	n.tracker.Learn(n.events)
}

// expect compares the incidents, oldest first: nodes, cause, effect, occurrences and duration.
func (n *night) expect(t *testing.T, want ...string) {
	t.Helper()
	newestFirst := slices.Clone(n.events)
	slices.Reverse(newestFirst)
	var got []string
	for _, i := range slices.Backward(In(newestFirst)) {
		lasted := "open"
		if i.GetEndTime() != nil {
			lasted = i.GetEndTime().AsTime().Sub(i.GetStartTime().AsTime()).String()
		}
		got = append(got, fmt.Sprintf("%s %s %s %d %s", reasons.List(i.GetNodes()), i.GetCauses()[0].GetCode(), i.GetEffect().GetCode(), i.GetOccurrences(), lasted))
		if steps, _ := Timeline(i, newestFirst); len(steps) == 0 || len(steps) > mostSteps {
			t.Errorf("incident %d has %d steps", i.GetId(), len(steps))
		}
	}
	if !slices.Equal(got, want) {
		t.Errorf("the incidents are %q, not %q", got, want)
	}
}

func finding(code, nodes, effect string) *v1.Finding {
	cause := reasons.New(code, "nodes", nodes)
	return &v1.Finding{Cause: cause, Subject: explain.Subject(cause), Severity: problems.Degraded, Effects: []*v1.Reason{reasons.New(effect, "services", "imap")}}
}

func down(nodes string) *v1.Finding { return finding(reasons.NodeDown, nodes, reasons.EffectServed) }
func sick(nodes string) *v1.Finding { return finding(reasons.DaemonFails, nodes, reasons.EffectServed) }

func silentMember() *v1.Finding {
	return &v1.Finding{
		Cause: reasons.New(reasons.MembersSilent, "members", "m1"), Subject: &v1.Subject{Members: []string{"m1"}},
		Severity: problems.Degraded, Effects: []*v1.Reason{reasons.New(reasons.EffectNone)},
	}
}

func storeOutage(nodes string) *v1.Finding {
	return finding(reasons.DaemonFails, nodes, reasons.EffectUnserved)
}

func TestALostHostIsOneIncidentFromTheFirstDoubtAndOverLeaders(t *testing.T) {
	n := newNight()
	n.goSilent("a", 0)
	n.pass(10*time.Second, finding(reasons.NodeSuspect, "a", reasons.EffectUnknown))
	n.pass(time.Minute, down("a"))
	n.changeLeader()
	n.pass(time.Minute, down("a"))
	n.expect(t, "a NODE_DOWN EFFECT_MAY_FAIL 1 open")
	n.pass(10*time.Second, finding(reasons.StandInServes, "spare", reasons.EffectNone))
	n.changeLeader()
	n.pass(time.Minute)
	n.expect(t, "a NODE_DOWN EFFECT_MAY_FAIL 1 2m20s")
}

func TestHostsThatFailApartAreTwoIncidents(t *testing.T) {
	n := newNight()
	n.pass(time.Hour, down("a"))
	n.pass(time.Minute, down("a,b"))
	n.pass(time.Minute, down("a"))
	n.expect(t, "a NODE_DOWN EFFECT_SERVED 1 open", "b NODE_DOWN EFFECT_SERVED 1 1m0s")
}

func TestAnOutageBelongsToTheIncidentThatBroughtIt(t *testing.T) {
	n := newNight()
	n.pass(time.Hour, down("a"))
	n.pass(2*time.Second, down("a"), sick("b"))
	n.pass(13*time.Second, finding(reasons.NodeDown, "a", reasons.EffectUnserved), storeOutage("b,c"))
	n.pass(time.Minute, down("a"))
	n.pass(time.Minute, down("a"), sick("b"))
	n.expect(t, "a NODE_DOWN EFFECT_SERVED 1 open", "b,c DAEMON_FAILS EFFECT_UNSERVED 1 15s", "b DAEMON_FAILS EFFECT_SERVED 1 open")
}

func TestAFaultThatFlapsForHoursIsOneIncidentWithFewEvents(t *testing.T) {
	for _, pause := range []time.Duration{10 * time.Second, 2 * time.Minute, 20 * time.Minute} {
		n, times := newNight(), int(2*time.Hour/(pause+8*time.Second))
		for i := range times {
			n.pass(2*time.Second, sick("a"))
			n.pass(6*time.Second, storeOutage("a,b,c"))
			n.pass(pause)
			if i == 1 {
				n.changeLeader()
			}
		}
		n.pass(time.Hour)
		n.expect(t, fmt.Sprintf("a,b,c DAEMON_FAILS EFFECT_UNSERVED %d %s", times, time.Duration(times)*(pause+8*time.Second)-pause))
		if len(n.events) > 40 {
			t.Errorf("%d failures give %d events", times, len(n.events))
		}
	}
}

func TestTheCountOfAFaultThatFlapsStaysNearTheTruth(t *testing.T) {
	n := newNight()
	for times := uint32(1); times <= 100; times++ {
		n.pass(6*time.Second, sick("a"))
		n.pass(6 * time.Second)
		if i, _ := n.last(); 5*i.GetOccurrences() < 4*times {
			t.Fatalf("after %d failures, the incident has %d", times, i.GetOccurrences())
		}
	}
}

func TestARestartOfAnAgentAndAnElectionAreNoIncidents(t *testing.T) {
	n := newNight()
	n.tracker.NoLeader(n.now.Add(-2*time.Second), n.now)
	n.pass(3*time.Second, finding(reasons.NodeSuspect, "a", reasons.EffectUnknown))
	n.pass(time.Minute)
	n.expect(t)
	n.tracker.NoLeader(n.now.Add(-time.Minute), n.now)
	n.pass(time.Second)
	n.expect(t, " INCIDENT_NO_LEADER EFFECT_UNKNOWN 1 1m0s")
}

func TestAnIncidentIsWrittenAgainIfItOutlastsItsEvents(t *testing.T) {
	n := newNight()
	n.pass(time.Hour, down("a"))
	if len(n.events) != 1 || len(n.tracker.Due(n.now, n.now.Add(-time.Minute))) != 1 {
		t.Errorf("there are %d events, and none follows their deletion", len(n.events))
	}
}

func TestAnOutageOfTheStoreDoesNotContinueTheIncidentOfOneNode(t *testing.T) {
	n := newNight()
	n.pass(time.Minute, down("a"))
	n.pass(time.Minute)
	n.pass(time.Second, sick("a"))
	n.pass(15*time.Second, storeOutage("a,b,c"))
	n.pass(time.Minute)
	n.expect(t, "a NODE_DOWN EFFECT_SERVED 1 1m0s", "a,b,c DAEMON_FAILS EFFECT_UNSERVED 1 15s")
}

func TestAHostAndItsMemberAreOneIncidentAlsoAfterEarlierOnes(t *testing.T) {
	host := down("a")
	host.Subject.Members = []string{"m1"}
	n := newNight()
	for _, f := range []*v1.Finding{sick("a"), host, host} {
		n.pass(time.Minute, f)
		n.pass(time.Minute)
	}
	n.expect(t, "a DAEMON_FAILS EFFECT_SERVED 1 1m0s", "a NODE_DOWN EFFECT_SERVED 2 3m0s")
}

func TestAHostWhosePortsCloseBeforeItIsDownFlapsInOneIncident(t *testing.T) {
	n := newNight()
	for range 2 {
		closed := sick("a")
		closed.Cause.Args["agent_gone"] = "true"
		n.pass(2*time.Second, closed)
		n.pass(58*time.Second, down("a"))
		n.pass(time.Minute)
	}
	n.expect(t, "a NODE_DOWN EFFECT_SERVED 2 3m0s")
}

func TestATimelineSaysThatAQueueDidNotMove(t *testing.T) {
	n := newNight()
	n.pass(time.Minute, sick("mail-1"))
	for _, node := range []string{"mail-1", "mail-2"} {
		n.events = append(n.events, &v1.Event{Time: timestamppb.New(n.now), Kind: fsm.EventQueueMoveFailed, Node: node})
	}
	slices.Reverse(n.events)
	steps, _ := Timeline(In(n.events)[0], n.events)
	last := steps[len(steps)-1].GetMessage()
	if last.GetCode() != reasons.EventCode(fsm.EventQueueMoveFailed) || last.GetArgs()["node"] != "mail-1" {
		t.Errorf("the steps are %v", steps)
	}
}

// One operation is what the leader does each second, beside the status.
func BenchmarkAnIncidentOfFiveThousandNodes(b *testing.B) {
	s := &v1.Status{}
	var ids []string
	for i := range 5000 {
		ids = append(ids, fmt.Sprint("mail-", i))
		s.Nodes = append(s.Nodes, &v1.NodeStatus{Id: ids[i], State: v1.NodeState_NODE_STATE_SUSPECT, Services: []string{"imap"}})
	}
	s.Findings = []*v1.Finding{finding(reasons.NodeSuspect, reasons.List(ids), reasons.EffectUnknown)}
	n := newNight()
	n.pass(10*time.Second, s.GetFindings()...)
	for b.Loop() {
		n.tracker.Observe(s, n.node, n.now)
		n.tracker.Due(n.now, time.Time{})
	}
}

func TestTheMessageOfOneNodeIsNotToldOfOthers(t *testing.T) {
	says := func(nodes, message string) *v1.Finding {
		f := sick(nodes)
		reasons.With(f.GetCause(), reasons.Quote(message))
		return f
	}
	n := newNight()
	n.pass(5*time.Second, says("mail-1", "no store after 3s"))
	n.pass(5*time.Second, says("mail-1,mail-2", "no store after 4s"), says("mail-3", "its port is closed"))
	var got []string
	for _, cause := range n.events[len(n.events)-1].GetIncident().GetCauses() {
		got = append(got, cause.GetArgs()["nodes"])
	}
	if !slices.Equal(got, []string{"mail-1,mail-2", "mail-3"}) {
		t.Errorf("the causes are about %q", got)
	}
}

func TestAnOutageAmongOtherFaultsHasItsOwnCauseTimeAndSteps(t *testing.T) {
	n := newNight()
	noise := func() {
		for i := range mostSteps {
			actor := fmt.Sprint(len(n.events), i)
			n.events = append(n.events, &v1.Event{Time: timestamppb.New(n.now), Kind: fsm.EventNodeCordoned, Node: "a", Actor: actor})
		}
	}
	noise()
	n.pass(20*time.Second, down("a"))
	n.pass(5*time.Second, finding(reasons.NodeDown, "a", reasons.EffectUnserved), storeOutage("b,c,d"))
	n.changeLeader()
	n.now = n.now.Add(time.Minute)
	n.tracker.NoLeader(n.now.Add(-time.Minute), n.now)
	n.pass(time.Minute, down("a"))
	noise()
	n.pass(time.Minute)

	slices.Reverse(n.events)
	i := In(n.events)[1]
	var outage time.Duration
	for _, p := range i.GetPeriods() {
		if p.GetEffect().GetCode() == reasons.EffectUnserved {
			outage += p.GetEndTime().AsTime().Sub(p.GetStartTime().AsTime())
		}
	}
	if i.GetCauses()[0].GetCode() != reasons.DaemonFails || outage != 5*time.Second {
		t.Errorf("the outage lasts %s in %v", outage, i)
	}
	steps, _ := Timeline(i, n.events)
	for _, code := range []string{reasons.DaemonFails, reasons.EffectUnserved, reasons.IncidentNoLeader, reasons.EffectServed} {
		at := slices.IndexFunc(steps, func(s *v1.IncidentStep) bool { return explain.Has(s.GetMessage(), code) })
		if at < 0 {
			t.Fatalf("%s is not among %v", code, steps)
		}
		steps = steps[at:]
	}
}

func TestAHostThatHasJustReturnedIsNotBlamedForAnOutageOfTheStore(t *testing.T) {
	n := newNight()
	n.pass(30*time.Second, down("a"))
	n.pass(8 * time.Second)
	n.pass(40*time.Second, storeOutage("a,b,c"))
	n.pass(time.Minute)
	n.expect(t, "a NODE_DOWN EFFECT_SERVED 1 30s", "a,b,c DAEMON_FAILS EFFECT_UNSERVED 1 40s")
}

func TestAnIncidentKeepsEachCauseThatNoOtherExplains(t *testing.T) {
	member := silentMember()
	suspect := finding(reasons.NodeSuspect, "b", reasons.EffectUnknown)
	for name, c := range map[string]struct {
		// Each phase lasts 20 s.
		phases [][]*v1.Finding
		want   []string
	}{
		"a member outlasts a sick node":   {[][]*v1.Finding{{member, sick("a")}, {member}}, []string{reasons.DaemonFails, reasons.MembersSilent}},
		"a sick node follows a member":    {[][]*v1.Finding{{member}, {member, sick("a")}}, []string{reasons.DaemonFails, reasons.MembersSilent}},
		"a silent node beside a sick one": {[][]*v1.Finding{{sick("a"), suspect}}, []string{reasons.DaemonFails, reasons.NodeSuspect}},
		"the silent node goes down":       {[][]*v1.Finding{{sick("a"), suspect}, {sick("a"), down("b")}}, []string{reasons.DaemonFails, reasons.NodeDown}},
		"a member on a lost host":         {[][]*v1.Finding{{member}, {down("a")}, {member}}, []string{reasons.NodeDown}},
		"a member beside a lost host":     {[][]*v1.Finding{{member, down("a")}}, []string{reasons.NodeDown, reasons.MembersSilent}},
	} {
		n := newNight()
		for _, found := range c.phases {
			n.pass(20*time.Second, found...)
		}
		n.pass(time.Minute)
		last := n.events[len(n.events)-1].GetIncident()
		if got := slice.Map(last.GetCauses(), (*v1.Reason).GetCode); last.GetId() != 1 || !slices.Equal(got, c.want) {
			t.Errorf("%s: incident %d has the causes %v, not %v", name, last.GetId(), got, c.want)
		}
	}
}

func TestALostHostDoesNotContinueAnEarlierIncidentOfItsMember(t *testing.T) {
	host := down("a")
	host.Subject.Members = []string{"m1"}
	// The key is the time for which only the member is missed.
	for alone, want := range map[time.Duration][]string{
		0:                {" MEMBERS_SILENT EFFECT_NONE 1 1m0s", "a NODE_DOWN EFFECT_SERVED 1 1m0s"},
		10 * time.Second: {" MEMBERS_SILENT EFFECT_NONE 1 1m0s", "a NODE_DOWN EFFECT_SERVED 1 1m10s"},
		20 * time.Second: {" MEMBERS_SILENT EFFECT_NONE 2 11m20s", "a NODE_DOWN EFFECT_SERVED 1 1m0s"},
	} {
		n := newNight()
		n.pass(time.Minute, silentMember())
		n.pass(10 * time.Minute)
		n.pass(alone, silentMember())
		n.pass(time.Minute, host)
		n.pass(time.Minute)
		n.expect(t, want...)
	}
}

func TestAFailedStartDoesNotReopenTheIncidentOfALostHost(t *testing.T) {
	n := newNight()
	n.pass(20*time.Second, down("a"))
	n.pass(10*time.Second, sick("a"))
	n.pass(7 * time.Minute)
	n.pass(time.Minute, sick("a"))
	n.pass(time.Minute)
	n.expect(t, "a NODE_DOWN EFFECT_SERVED 1 30s", "a DAEMON_FAILS EFFECT_SERVED 1 1m0s")
}

func TestAnIncidentBeginsAgainOnlyIfItsCauseIsTrueAgain(t *testing.T) {
	for name, c := range map[string]struct {
		first string
		later []*v1.Finding
		want  []string
	}{
		"one of the nodes is sick instead": {"a,b", []*v1.Finding{down("a"), sick("b")}, []string{"a,b", "a"}},
		"one of the nodes stays up":        {"a,b,c", []*v1.Finding{down("a,b")}, []string{"a,b,c", "a,b"}},
		"the same nodes are down":          {"a,b", []*v1.Finding{down("a,b")}, []string{"a,b"}},
	} {
		n := newNight()
		n.pass(time.Minute, down(c.first))
		n.pass(6 * time.Minute)
		n.pass(time.Minute, c.later...)
		var got []string
		for _, i := range n.tracker.recent {
			got = append(got, i.GetCauses()[0].GetArgs()["nodes"])
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: the main causes name %q, not %q", name, got, c.want)
		}
	}
}
