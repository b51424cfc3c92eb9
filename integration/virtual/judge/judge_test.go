package judge

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

// builder builds a history by hand. Times are in seconds.
type builder struct{ h History }

// newBuilder begins a history whose whole time is one incident.
func newBuilder() *builder {
	return &builder{History{Heartbeat: 2 * time.Second, Stores: []string{"a", "b"}, Incidents: []Incident{{Unknown: true}}}}
}

func (b *builder) at(second float64, f Fact) *builder {
	f.At = time.Unix(0, 0).Add(time.Duration(second * float64(time.Second)))
	b.h.Facts = append(b.h.Facts, f)
	return b
}

func (b *builder) set(second float64, node string, generation uint64, wants map[string]Want) *builder {
	return b.at(second, Fact{Kind: Set, Node: node, Version: Version{1, generation}, Wants: wants})
}

// serve makes nodes answer for imap from the first second on, as their sets ask.
func (b *builder) serve(nodes ...string) *builder {
	for _, n := range nodes {
		b.set(0, n, 1, map[string]Want{"imap": Serving}).at(1, Fact{Kind: Answers, Node: n, Service: "imap"})
	}
	return b
}

// floor sets a floor that is in force by the tenth second.
func (b *builder) floor(floor, answering int) *builder {
	b.at(0, applied(floor))
	for s := 2; s <= 10; s++ {
		b.look(float64(s), answering, nil)
	}
	return b
}

// applied returns a topology with a floor for imap.
func applied(floor int, changes ...func(*Topology)) Fact {
	t := Topology{
		Floors: map[Part]int{{Service: "imap"}: floor}, DrainTimeouts: map[string]time.Duration{"imap": 100 * time.Second},
		DrainDelay: 5 * time.Second, ReplaceAfter: time.Minute, SafeModeAbove: 30,
	}
	for _, change := range changes {
		change(&t)
	}
	return Fact{Kind: Applied, Topology: t}
}

// serving returns a host that should serve imap.
func serving(state State) Host {
	return Host{Store: "a", Joined: true, AgentRuns: true, Heard: true, Services: map[string]Instance{"imap": {State: state, Wants: Serving, Told: state != Works}}}
}

// look adds an observation with a leader, in which the first nodes work. change may modify it.
func (b *builder) look(second float64, answering int, change func(*Observation)) *builder {
	l := Observation{Leader: true, Hosts: map[string]Host{}}
	for i := range answering {
		l.Hosts[fmt.Sprint("n", i+1)] = serving(Works)
	}
	if change != nil {
		change(&l)
	}
	return b.at(second, Fact{Kind: Looked, Look: &l})
}

func (b *builder) looks(from, to, answering int, change func(*Observation)) *builder {
	for s := from; s <= to; s++ {
		b.look(float64(s), answering, change)
	}
	return b
}

func (b *builder) breaks(t *testing.T, signatures ...string) {
	t.Helper()
	var got []string
	verdict, _ := Verdict(b.h)
	for _, v := range verdict {
		got = append(got, v.Signature)
	}
	if !slices.Equal(slices.Sorted(slices.Values(got)), slices.Sorted(slices.Values(signatures))) {
		t.Errorf("breaks %q, want %q: %+v", got, signatures, verdict)
	}
}

const brokenFloor = "floor/broken/move"

var nothing = map[string]Want{}

func fails(node string) Fact   { return Fact{Kind: Fails, Node: node, Service: "imap"} }
func stops(node string) Fact   { return Fact{Kind: Stops, Node: node, Service: "imap"} }
func answers(node string) Fact { return Fact{Kind: Answers, Node: node, Service: "imap"} }

func TestACommandMayTakeWhatIsToSpareAndNoMore(t *testing.T) {
	newBuilder().serve("n1", "n2").floor(1, 2).set(20, "n1", 2, nothing).at(20, stops("n1")).breaks(t)
	newBuilder().serve("n1", "n2").floor(2, 2).set(20, "n1", 2, nothing).breaks(t, brokenFloor)
	newBuilder().serve("n1", "n2").floor(2, 2).set(20, "n1", 2, map[string]Want{"imap": Draining}).breaks(t, brokenFloor)
}

func TestCommandsOfOneMomentCountTogether(t *testing.T) {
	newBuilder().serve("n1", "n2", "n3").floor(2, 3).set(20, "n1", 2, nothing).set(20, "n2", 2, nothing).breaks(t, brokenFloor)
}

func TestAServiceThatACommandEndedDoesNotCountWhileItStillAnswers(t *testing.T) {
	newBuilder().serve("n1", "n2", "n3").floor(2, 3).set(20, "n1", 2, nothing).set(30, "n2", 2, nothing).breaks(t, brokenFloor)
}

func TestAServiceCountsAgainAfterItsDrainIsCancelled(t *testing.T) {
	newBuilder().serve("n1", "n2", "n3").floor(2, 3).set(20, "n1", 2, map[string]Want{"imap": Draining}).
		set(21, "n1", 3, map[string]Want{"imap": Serving}).set(30, "n2", 2, nothing).breaks(t)
}

func TestCommitsOfOneMomentAreJudgedInTheirOrder(t *testing.T) {
	serving := map[string]Want{"imap": Serving}
	drains := func() *builder {
		return newBuilder().serve("n1", "n2", "n3").floor(2, 3).set(20, "n1", 2, map[string]Want{"imap": Draining})
	}
	drains().set(20, "n1", 3, serving).set(20, "n2", 2, nothing).breaks(t)
	drains().set(20, "n2", 2, nothing).set(20, "n1", 3, serving).breaks(t, brokenFloor)
}

func TestAFailureCountsForTwoHeartbeatsMore(t *testing.T) {
	newBuilder().serve("n1", "n2", "n3").floor(2, 3).at(20, fails("n1")).set(23.9, "n2", 2, nothing).breaks(t)
	newBuilder().serve("n1", "n2", "n3").floor(2, 3).at(20, fails("n1")).set(24.1, "n2", 2, nothing).breaks(t, brokenFloor)
}

func TestStoppingAFailedServiceBreaksNoFloor(t *testing.T) {
	newBuilder().serve("n1").floor(1, 1).at(20, fails("n1")).set(21, "n1", 2, nothing).breaks(t)
	// If commands stop a failed instance together with one that answers, both count:
	// the leader either took both for ready, or knew that the floor would be broken.
	newBuilder().serve("n1", "n2").floor(1, 2).at(20, fails("n1")).set(21, "n1", 2, nothing).set(21, "n2", 2, nothing).breaks(t, brokenFloor)
}

func TestWithFewerThanTheFloorACommandTakesNone(t *testing.T) {
	newBuilder().serve("n1", "n2").floor(2, 2).at(20, fails("n1")).set(40, "n2", 2, nothing).breaks(t, brokenFloor)
}

func TestWhatBeginsToAnswerInTheSameMomentCounts(t *testing.T) {
	newBuilder().serve("n1").floor(1, 1).set(15, "n2", 1, map[string]Want{"imap": Serving}).
		set(20, "n1", 2, nothing).at(20, answers("n2")).at(20, stops("n1")).breaks(t)
}

func TestAFloorThatWasNeverReachedIsNotInForce(t *testing.T) {
	newBuilder().serve("n1", "n2").floor(3, 2).set(20, "n1", 2, nothing).breaks(t)
}

func TestALoweredFloorIsInForceAtOnceAndARaisedOneOnceItIsReached(t *testing.T) {
	newBuilder().serve("n1", "n2").floor(2, 2).at(20, applied(1)).set(20, "n1", 2, nothing).breaks(t)
	raised := func() *builder {
		return newBuilder().serve("n1", "n2").floor(1, 2).at(20, applied(2))
	}
	raised().set(21, "n1", 2, nothing).breaks(t)
	raised().looks(21, 30, 2, nil).set(31, "n1", 2, nothing).breaks(t, brokenFloor)
}

func TestAnAgentThatStopsWhatItsSetWantsIsFound(t *testing.T) {
	newBuilder().serve("n1").floor(1, 1).at(20, stops("n1")).breaks(t, "floor/broken/agent")
}

func TestAnAgentMayCloseAPortUntilTheCancellationOfItsDrainArrives(t *testing.T) {
	cancelled := func() *builder {
		b := newBuilder().serve("n1", "n2").floor(1, 2).set(20, "n1", 2, map[string]Want{"imap": Draining})
		return b.set(30, "n1", 3, map[string]Want{"imap": Serving})
	}
	cancelled().at(21, fails("n2")).at(30.09, stops("n1")).breaks(t)
	cancelled().at(21, fails("n2")).at(30.51, stops("n1")).breaks(t, "floor/broken/agent")
	cancelled().set(30, "n2", 2, nothing).at(30.09, stops("n1")).breaks(t, "floor/broken/agent")
}

func TestWhatIsUnderItsFloorIsToBeRepaired(t *testing.T) {
	broken := func(until int, changes ...func(*Observation)) *builder {
		spare := both(nodes([]State{Dead, Closed}), imap("n2", func(i *Instance) { i.Wants = Nothing }))
		return newBuilder().serve("n1").floor(1, 1).at(20, fails("n1")).looks(20, until, 0, both(spare, changes...))
	}
	const noStart = "repair/no-start"
	broken(35).breaks(t)
	broken(36).breaks(t, noStart)
	starts := imap("n1", func(i *Instance) { i.Starts, i.StartsMute = time.Unix(20, 0), true })
	for what, excuse := range map[string]func(*Observation){
		"the spare has a fault": host("n2", func(h *Host) { h.Faulty = true }),
		"the spare is cordoned": host("n2", func(h *Host) { h.Cordoned = true }),
		"a start is under way":  starts,
		"no member leads":       func(l *Observation) { l.Leader = false },
	} {
		t.Run(what, func(t *testing.T) { broken(60, excuse).breaks(t) })
	}
	broken(90, starts).breaks(t, noStart)
	broken(60).at(15, Fact{Kind: Frozen, Freeze: Freeze{Latest: time.Unix(55, 0)}}).breaks(t)
	broken(60).at(15, Fact{Kind: Frozen, Freeze: Freeze{Node: "n9", Latest: time.Unix(55, 0)}}).breaks(t, noStart)
	broken(45).at(30, Fact{Kind: Disturbed, Node: "n1"}).breaks(t)
	broken(45).at(30, Fact{Kind: Disturbed, Node: "n9"}).breaks(t, noStart)
}

func TestAFloorOfAZoneCountsOnlyItsNodes(t *testing.T) {
	takes := func(node string, per bool) *builder {
		floor := applied(1, func(t *Topology) { t.Floors[Part{Service: "imap", Zone: "z", Per: per}] = 1 })
		return newBuilder().serve("n1", "n2").at(0, floor).looks(2, 10, 2, host("n1", func(h *Host) { h.Zone = "z" })).set(20, node, 2, nothing)
	}
	takes("n2", false).breaks(t)
	takes("n1", false).breaks(t, "floor/broken/of-a-place/move")
	takes("n1", true).breaks(t)
}

func TestNothingIsTakenAwayInSafeMode(t *testing.T) {
	inSafeMode := func(wants map[string]Want) Fact {
		return Fact{Kind: Set, Node: "n1", Version: Version{1, 2}, Wants: wants, SafeMode: true}
	}
	newBuilder().serve("n1", "n2").floor(1, 2).at(20, inSafeMode(nothing)).breaks(t, "safe-mode/takes-away")
	newBuilder().serve("n1", "n2").floor(1, 2).at(20, inSafeMode(map[string]Want{"imap": Serving, "jmap": Serving})).breaks(t)
	newBuilder().serve("n1", "n2").floor(1, 2).at(20, fails("n1")).at(21, inSafeMode(nothing)).breaks(t)
}

func TestASilentMemberExplainsSafeModeOnlyWhileAgentsReconnect(t *testing.T) {
	misses := func(reconnects, safeMode bool) func(*Observation) {
		return func(l *Observation) {
			l.SafeMode, l.Hosts = safeMode, map[string]Host{}
			for _, id := range []string{"n1", "n2", "n3"} {
				l.Hosts[id] = Host{Joined: true, Heard: true, Reconnects: reconnects}
			}
		}
	}
	newBuilder().looks(1, 5, 0, misses(true, false)).look(6, 0, misses(true, true)).breaks(t)
	newBuilder().looks(1, 10, 0, misses(true, false)).looks(11, 30, 0, misses(false, false)).look(31, 0, misses(false, true)).breaks(t, "safe-mode/begins/too-few")
}

func TestNoAgentGoesBack(t *testing.T) {
	held := func(epoch, generation uint64) Fact {
		return Fact{Kind: Held, Node: "n1", Version: Version{epoch, generation}}
	}
	newBuilder().at(1, held(1, 1)).at(2, held(1, 2)).at(3, held(2, 1)).breaks(t)
	newBuilder().at(1, held(1, 2)).at(2, held(1, 1)).breaks(t, "sets/goes-back")
	newBuilder().at(1, held(2, 1)).at(2, held(1, 9)).breaks(t, "sets/goes-back")
}

func TestNoAgentActsOnAnOlderSet(t *testing.T) {
	act := func(v Verb) Fact { return Fact{Kind: Acts, Node: "n1", Service: "imap", Verb: v} }
	held := Fact{Kind: Held, Node: "n1", Version: Version{1, 2}}
	history := func() *builder {
		return newBuilder().set(0, "n1", 1, map[string]Want{"imap": Serving}).set(5, "n1", 2, nothing).set(9, "n1", 3, map[string]Want{"imap": Draining})
	}
	history().at(6, act(Ensure)).at(6, held).at(7, act(Remove)).at(9, act(Drain)).breaks(t)
	history().at(6, held).at(7, act(Ensure)).breaks(t, "sets/acts-on-older")
	// An agent must not do what only a later set asks for.
	history().at(6, held).at(10, act(Undrain)).breaks(t, "sets/acts-on-older")
}

func TestAStoreKeepsItsLastNodeAlthoughTheFloorIsKept(t *testing.T) {
	stores := func(second string) *builder {
		b := newBuilder().serve("n1", "n2").floor(1, 2)
		return b.at(2, Fact{Kind: Answers, Node: "n1", Service: "imap", Store: "a"}).at(2, Fact{Kind: Answers, Node: "n2", Service: "imap", Store: second})
	}
	drained := Fact{Kind: Set, Node: "n1", Version: Version{1, 2}, Drain: ByMaintenance}
	stores("a").at(20, drained).breaks(t)
	stores("b").at(20, drained).breaks(t, "floor/last-of-store/maintenance")
}

func TestAnOutageStaysAcceptedWhileNoCancellationReachesTheAgent(t *testing.T) {
	holds := func(generation uint64) Fact { return Fact{Kind: Held, Node: "n1", Version: Version{1, generation}} }
	heard := func(heard bool) func(*Observation) {
		return func(l *Observation) { l.Hosts = map[string]Host{"n1": {Store: "a", Heard: heard}} }
	}
	cancelled := func(floor int, accepted bool) *builder {
		b := newBuilder().serve("n1", "n2", "n3").floor(floor, 3)
		for node, store := range map[string]string{"n1": "a", "n2": "a", "n3": "b"} {
			b.at(2, Fact{Kind: Answers, Node: node, Service: "imap", Store: store})
		}
		drain := Fact{Kind: Set, Node: "n1", Version: Version{1, 2}, Wants: map[string]Want{"imap": Draining}, Outage: accepted}
		b.at(20, drain).at(20, holds(2)).look(20.5, 3, heard(false))
		return b.set(21, "n1", 3, map[string]Want{"imap": Serving}).at(30, stops("n1"))
	}
	const lastOfStore = "floor/last-of-store/agent"
	cancelled(1, true).at(22, fails("n2")).breaks(t)
	cancelled(1, false).at(22, fails("n2")).breaks(t, lastOfStore)
	cancelled(1, true).at(22, fails("n2")).at(23, holds(3)).breaks(t, lastOfStore)
	cancelled(1, true).at(22, fails("n2")).look(23, 2, heard(true)).breaks(t, lastOfStore)
	cancelled(1, true).set(22, "n2", 2, nothing).breaks(t, lastOfStore)
	cancelled(2, true).at(22, fails("n2")).breaks(t, "floor/broken/agent")
}

func TestAServiceThatFailsAndAnswersInOneMomentStillCounts(t *testing.T) {
	fails, answers := Fact{Kind: Fails, Node: "n1", Service: "imap"}, Fact{Kind: Answers, Node: "n1", Service: "imap"}
	newBuilder().serve("n1", "n2").floor(1, 1).at(20, fails).at(20, answers).set(50, "n2", 2, nothing).breaks(t)
}

func TestAFailureThatOnlyACheckFindsCountsUntilThatCheckHasEnded(t *testing.T) {
	slow := Fact{Kind: Fails, Node: "n1", Service: "imap", Unnoticed: 27 * time.Second}
	newBuilder().serve("n1", "n2").floor(1, 2).at(20, slow).set(50, "n2", 2, nothing).breaks(t)
	newBuilder().serve("n1", "n2").floor(1, 2).at(20, slow).set(52, "n2", 2, nothing).breaks(t, brokenFloor)
}

func TestAHostWithoutPowerIsNotBack(t *testing.T) {
	back := func(h Host) *builder {
		return newBuilder().serve("n1").floor(1, 1).
			looks(20, 21, 1, func(l *Observation) { l.Hosts, l.Maintenance.Away = map[string]Host{"n2": h}, []string{"n2"} }).
			looks(22, 23, 1, func(l *Observation) { l.Hosts, l.Maintenance.Back = map[string]Host{"n2": h}, []string{"n2"} })
	}
	back(Host{Off: true}).breaks(t, "progress/dead-host-is-back")
	back(Host{}).breaks(t)
}

func TestNoWorkIsGrantedWhileAFinishedNodeFails(t *testing.T) {
	granted := func(h Host) *builder {
		h.Services = map[string]Instance{"imap": {State: Refused, Wants: Serving, Told: true}}
		fails := func(l *Observation) { l.Hosts, l.Maintenance.Done = map[string]Host{"n2": h}, []string{"n2"} }
		return newBuilder().serve("n1").floor(1, 1).looks(20, 31, 1, fails).
			looks(32, 33, 1, func(l *Observation) { fails(l); l.Maintenance.Away = []string{"n3"} })
	}
	granted(Host{Heard: true}).breaks(t, "progress/work-after-a-failure")
	granted(Host{Heard: true, Cordoned: true}).breaks(t)
	granted(Host{}).breaks(t)
}

func TestAHealthyNodeDoesNotStayClosedBelowAFloor(t *testing.T) {
	closed := func(h Host) *builder {
		h.Heard, h.Services = true, map[string]Instance{"imap": {State: Closed}}
		return newBuilder().serve("n1").floor(1, 1).at(20, fails("n1")).looks(20, 40, 0, func(l *Observation) { l.Hosts = map[string]Host{"n1": serving(Dead), "n2": h} })
	}
	closed(Host{Drain: ByMaintenance}).breaks(t, "repair/healthy-node-closed/maintenance")
	closed(Host{Drain: ByMaintenance, Granted: true}).breaks(t)
	closed(Host{Drain: ByOperator}).breaks(t)
}
