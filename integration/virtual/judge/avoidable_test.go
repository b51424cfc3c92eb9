package judge

import (
	"math"
	"testing"
	"time"
)

// spare makes a node a healthy one without a service.
func spare(id string) func(*Observation) {
	return imap(id, func(i *Instance) { *i = Instance{State: Closed, Fit: true, StartTakes: 2 * time.Second} })
}

func unheard(id string) func(*Observation) { return host(id, func(h *Host) { h.Heard = false }) }

func (b *builder) loses(t *testing.T, want map[Class]float64) {
	t.Helper()
	_, tally := Verdict(b.h)
	for _, class := range Classes {
		if got := tally.Measure.Sum(class).Seconds; math.Abs(got-want[class]) > 0.01 {
			t.Errorf("%.2f client-seconds are %s, want %.2f: %+v", got, class, want[class], tally.Measure.Losses)
		}
	}
}

func TestEachFailedClientSecondHasOneClass(t *testing.T) {
	weights := func(l *Observation) { l.Attempts[0].Weights = map[string]int{"n1": 90, "n2": 10} }
	load := func(l *Observation) {
		l.Load = 200
		for _, id := range []string{"n1", "n2"} {
			host(id, func(h *Host) { h.Capacity = 100 })(l)
		}
	}
	for name, c := range map[string]struct {
		look func(*Observation)
		want map[Class]float64
	}{
		"all work":          {nodes([]State{Works, Works}, "n1", "n2"), nil},
		"all are dead":      {nodes([]State{Dead, Dead}, "n1", "n2"), map[Class]float64{Unavoidable: 31}},
		"one is dead":       {nodes([]State{Works, Dead}, "n1", "n2"), map[Class]float64{InTime: 5.5, Late: 10}},
		"with a low weight": {both(nodes([]State{Works, Dead}, "n1", "n2"), weights), map[Class]float64{InTime: 1.1, Late: 2}},
		"a spare is idle":   {both(nodes([]State{Dead, Closed}), spare("n2")), map[Class]float64{InTime: 11, Late: 20}},
		"it is cordoned": {
			both(nodes([]State{Dead, Closed}), spare("n2"), host("n2", func(h *Host) { h.Cordoned = true })),
			map[Class]float64{InTime: 11, OutOfReach: 20},
		},
		"one node cannot carry all": {both(nodes([]State{Works, Dead}, "n1"), load), map[Class]float64{Unavoidable: 15.5}},
		"a closed one could help": {
			both(nodes([]State{Works, Refused}, "n1"), load, imap("n2", func(i *Instance) { i.Fit = true })),
			map[Class]float64{InTime: 5.5, Late: 10},
		},
	} {
		t.Run(name, func(t *testing.T) { newBuilder().looks(1, 31, 0, c.look).loses(t, c.want) })
	}
}

func TestADeadPeerIsNoReasonToKeepASickNodeOpen(t *testing.T) {
	newBuilder().looks(1, 30, 0, nodes([]State{Works, Sick, Dead}, "n1", "n2")).breaks(t, "clients/sick/dns")
}

func TestMostNodesMayFailOnlyWhileNoSpareCouldMakeUpTheHalf(t *testing.T) {
	most := nodes([]State{Works, Sick, Sick, Closed}, "n1", "n2", "n3")
	newBuilder().looks(1, 90, 0, both(most, imap("n4", func(i *Instance) { i.Wants = Nothing }))).breaks(t)
	newBuilder().looks(1, 90, 0, both(most, spare("n4"))).breaks(t, "clients/no-start/sick")
}

func TestASilentNodeThatWorkedGoesBeforeASickOne(t *testing.T) {
	gets := func(targets ...string) *builder {
		return newBuilder().looks(1, 10, 0, nodes([]State{Sick, Works}, "n2")).
			at(10, Fact{Kind: Disturbed, Node: "n2"}).looks(11, 60, 0, both(nodes([]State{Sick, Works}, targets...), unheard("n2")))
	}
	gets("n1", "n2").breaks(t)
	gets("n1").breaks(t, "clients/sick/dns")
}

func TestSafeModeKeepsASilentNodeOnlyForSafeModeMax(t *testing.T) {
	keeps := func(seconds int) *builder {
		look := both(nodes([]State{Works, Silent, Silent, Silent}, "n1", "n2"), unheard("n2"), unheard("n3"), unheard("n4"))
		return newBuilder().at(0, applied(1, func(t *Topology) { t.SafeModeMax = time.Minute })).
			looks(1, seconds, 0, both(look, func(l *Observation) { l.SafeMode = true }))
	}
	keeps(70).breaks(t)
	keeps(80).breaks(t, "clients/silent/dns")
}

func TestABrokenSpareGainsTimeOnlyOnce(t *testing.T) {
	tries := func(second int) func(*Observation) {
		broken := imap("n2", func(i *Instance) { i.Starts = time.Unix(int64(second), 0) })
		return both(nodes([]State{Dead, NeverWorked, Closed}), broken, spare("n3"))
	}
	first := func() *builder {
		return newBuilder().looks(1, 9, 0, both(nodes([]State{Dead, Closed, Closed}), spare("n3"))).looks(10, 29, 0, tries(10))
	}
	first().breaks(t)
	first().looks(30, 40, 0, tries(30)).breaks(t, "clients/no-start/no-node")
}

func TestASlowStartHasItsTime(t *testing.T) {
	slow := imap("n2", func(i *Instance) { i.Fit, i.Starts, i.StartTakes = true, time.Unix(10, 0), 40*time.Second })
	starts := func(until int) *builder {
		return newBuilder().looks(10, until, 0, both(nodes([]State{Dead, NeverWorked}), slow))
	}
	starts(60).breaks(t)
	starts(61).breaks(t, "clients/no-start/no-node")
}

func TestAnOutageDoesNotBeginAgainWhenItsClientsFailInAnotherWay(t *testing.T) {
	b := newBuilder().looks(1, 8, 0, both(nodes([]State{Dead, Closed}, "n1"), spare("n2")))
	b.looks(9, 16, 0, both(nodes([]State{Dead, Closed}), spare("n2"))).breaks(t, "clients/no-start/no-node")
}

func TestLoginsFailOnlyUntilAFenceCouldHaveEnded(t *testing.T) {
	lost := func(hasFence bool) *builder {
		return newBuilder().at(1, Fact{Kind: Disturbed, Node: "n2"}).looks(1, 60, 0, both(nodes([]State{Works, Silent}, "n1"), func(l *Observation) {
			host("n1", func(h *Host) { h.Dovecot.Grouped = true })(l)
			host("n2", func(h *Host) { h.Heard, h.Dovecot.HasFence = false, hasFence })(l)
			l.Users = []User{{Name: "u1", Store: "a"}, {Name: "u2", Store: "a", Login: LoginFails, Route: []string{"n1", "n2"}, Stops: map[string]Stop{"n1": {Node: "n2"}}}}
		}))
	}
	lost(false).breaks(t)
	lost(false).loses(t, map[Class]float64{InTime: 5.5, OutOfReach: 24.5})
	lost(true).breaks(t, "clients/logins/silent")
}

func TestAStandInIsUnusedUntilItServesAClient(t *testing.T) {
	b := newBuilder().look(0, 0, nodes([]State{Sick, Closed, Closed}, "n1"))
	for _, node := range []string{"n2", "n3"} {
		b.at(1, Fact{Kind: Set, Node: node, Wants: map[string]Want{"imap": Serving}, StandIns: []string{"imap"}})
	}
	b.looks(2, 3, 0, nodes([]State{Sick, Works, Works}, "n2"))
	if _, tally := Verdict(b.h); tally.Measure.StandIns != 2 || tally.Measure.UnusedStandIns != 1 {
		t.Errorf("%+v", tally.Measure)
	}
}

func TestMovesAndCutSessionsCountFromTheFirstStep(t *testing.T) {
	b := newBuilder().look(0, 2, nil).serve("n1", "n2").set(20, "n1", 2, map[string]Want{"imap": Draining}).set(30, "n1", 3, nothing)
	b.at(30, Fact{Kind: Cut, Node: "n1", Service: "imap", Sessions: 3})
	b.h.Began = time.Unix(10, 0)
	if _, tally := Verdict(b.h); tally.Measure.Moves != 1 || tally.Measure.CutSessions != 3 {
		t.Errorf("%+v", tally.Measure)
	}
}
