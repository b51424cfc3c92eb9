package even

import (
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"roster/fsm"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

var (
	succeeded = []string{fsm.EventSessionsRebalancing, fsm.EventSessionsRebalanced}
	gaveUp    = []string{fsm.EventSessionsRebalancing, fsm.EventSessionsStopped}
)

func (w *world) wantRemedy(t *testing.T, codes ...string) {
	t.Helper()
	if !slices.Equal(w.remedy(), codes) {
		t.Errorf("the remedy is %v, want %v", w.remedy(), codes)
	}
}

func (w *world) wantEnded(t *testing.T, least, most int) {
	t.Helper()
	if len(w.ends) < least || len(w.ends) > most {
		t.Errorf("%d sessions ended, want %d to %d; they are now %v", len(w.ends), least, most, w.sessions())
	}
}

func TestEachNodeGetsItsShareSlowlyAndOnce(t *testing.T) {
	for name, c := range map[string]struct {
		land         func(*world, *host) *host
		sessions     []int
		fewest, most int
	}{
		"a host returns":          {leastSessions, []int{30, 30, 0}, 16, 24},
		"a pool grows":            {leastSessions, []int{500, 500, 0, 0}, 400, 600},
		"one node has all":        {leastSessions, []int{20, 0, 0, 0, 0}, 15, 16},
		"one of many is empty":    {leastSessions, append(slices.Repeat([]int{210}, 20), 0), 160, 240},
		"only weights steer":      {byWeight, []int{500, 500, 0}, 267, 500},
		"one needs only a little": {byWeight, []int{400, 400, 200, 0}, 200, 500},
		"DNS":                     {atRandom, []int{500, 500, 0}, 267, 1000},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(c.land, c.sessions...).run(10 * time.Minute)
			if !w.within() || !slices.Equal(w.kinds(), succeeded) || w.events[1].GetEnded() != uint32(len(w.ends)) {
				t.Fatalf("sessions %v after %d ends; events %v", w.sessions(), len(w.ends), w.events)
			}
			w.run(time.Hour).wantEnded(t, c.fewest, c.most)
			if len(w.last.Steering) > 0 || len(w.last.Uneven) > 0 {
				t.Errorf("at the end: %v", w.last)
			}
		})
	}
}

func TestNoNodeGetsMoreThanTwiceItsShareOfNewClients(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := newWorld(byWeight, rapid.SliceOfN(rapid.SampledFrom([]int{0, 150, 200, 200, 400}), 2, 12).Draw(t, "sessions")...)
		capacity := 0.0
		for _, h := range w.hosts {
			h.Capacity = float64(rapid.SampledFrom([]int{100, 100, 50, 300}).Draw(t, "capacity"))
			capacity += h.Capacity
		}
		for range 100 {
			w.step()
			weights := 0.0
			for _, h := range w.hosts {
				weights += h.weight()
			}
			for _, h := range w.hosts {
				if h.weight()*capacity > 2*h.Capacity*weights {
					t.Fatalf("%s gets too many clients: %v", h.ID, w.last.Steering)
				}
			}
		}
	})
}

func TestNodesWithoutACountAreAPartOfTheShares(t *testing.T) {
	w := newWorld(leastSessions, 300, 0)
	w.group.UncountedCapacity = 200
	if w.run(time.Minute); w.hosts[0].percent != 34 {
		t.Error(w.last.Steering)
	}
}

// Each change of the weights is a reload of nginx. After it, only the weights steer.
func TestWeightsAloneFillAnEmptyNodeSoonAndWithTwoChanges(t *testing.T) {
	for _, full := range []int{1, 3, 8, 20} {
		w := newWorld(byWeight, append(slices.Repeat([]int{200}, full), 0)...)
		changes, began := 0, w.now
		for range 7 * time.Minute / Every {
			was := w.hosts[0].percent
			if w.step(); w.hosts[0].percent != was {
				changes++
			}
		}
		t.Logf("beside %d nodes, %d sessions ended within %s", full, len(w.ends), w.ends[len(w.ends)-1].Sub(began))
		if !w.within() || !slices.Equal(w.kinds(), succeeded) || changes != 2 {
			t.Errorf("sessions %v after %d changes; events %v", w.sessions(), changes, w.events)
		}
	}
}

func TestNoRoundEndsMoreThanATenth(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		sessions := rapid.SliceOfN(rapid.IntRange(0, 400), 2, 8).Draw(t, "sessions")
		w, total := newWorld(leastSessions, sessions...), 0
		for _, h := range w.hosts {
			h.Capacity = float64(rapid.SampledFrom([]int{100, 100, 50, 300}).Draw(t, "capacity"))
			total += h.open
		}
		if most := w.run(15 * time.Minute).mostIn30Seconds(); most > max(1, total/10) {
			t.Fatalf("%d of %d sessions ended within 30 s", most, total)
		}
		if len(w.events) > 0 && !(w.within() && slices.Equal(w.kinds(), succeeded)) {
			t.Fatalf("sessions %v; events %v", w.sessions(), w.events)
		}
	})
}

func TestSmallAndShortDifferencesAreLeftAlone(t *testing.T) {
	for _, sessions := range [][]int{{390, 330, 280}, {6, 4, 5, 5, 0}, {28, 18, 14}, {3, 0}, {0, 0}, {700}, {}} {
		w := newWorld(leastSessions, sessions...).run(time.Hour)
		w.wantEnded(t, 0, 0)
		w.wantRemedy(t)
	}
	w := newWorld(leastSessions, 300, 300).run(time.Minute)
	w.hosts[1].claims = new(0.0)
	w.run(20 * time.Second).hosts[1].claims = nil
	if w.run(time.Hour); len(w.events) > 0 {
		t.Error(w.events)
	}
}

func TestWithoutTheKeyAFullNodeIsOnlyNamed(t *testing.T) {
	w := newWorld(leastSessions, 39, 41, 1, 0)
	w.group.Rebalances = false
	w.run(time.Hour).wantEnded(t, 0, 0)
	w.wantRemedy(t, reasons.SessionsStay)
	args := w.last.Uneven[0].GetCause().GetArgs()
	if args["node"] != "mail-2" || args["share"] != "20" || args["others"] != "mail-1" || args["room"] != "mail-4,mail-3" || len(w.last.Steering) > 0 {
		t.Error(w.last)
	}
}

func TestSessionsEndOnlyAfterTheSlowStartAndTheWeights(t *testing.T) {
	for delay, wait := range map[time.Duration]time.Duration{0: 15 * time.Second, time.Minute: time.Minute} {
		w := newWorld(leastSessions, 30, 30, 0)
		w.group.DrainDelay = delay
		w.group.Hold = reasons.New(reasons.SafeModeHolds)
		w.run(time.Hour).wantRemedy(t, reasons.SessionsWait, reasons.SafeModeHolds)
		w.group.Hold = nil
		if w.run(25 * time.Second); len(w.last.Steering) > 0 {
			t.Fatal("the weights changed in the slow start")
		}
		w.run(wait).wantEnded(t, 0, 0)
		if w.hosts[0].percent != 25 || w.hosts[2].percent != 100 {
			t.Error(w.last.Steering)
		}
		w.run(Every).wantEnded(t, 6, 6)
	}
}

func TestAHoldInterruptsAndTheRestFollowsAfterIt(t *testing.T) {
	w := newWorld(leastSessions, 500, 500, 0).run(90 * time.Second)
	before := len(w.ends)
	w.group.Hold = reasons.New(reasons.SafeModeHolds)
	w.run(time.Hour).wantEnded(t, before, before)
	if before == 0 || !slices.Equal(w.kinds(), gaveUp) || len(w.last.Steering) > 0 {
		t.Fatalf("%d sessions ended; events %v, steering %v", before, w.events, w.last.Steering)
	}
	w.group.Hold = nil
	if w.run(5 * time.Minute); !w.within() {
		t.Error(w.sessions())
	}
}

func TestItStopsIfClientsDoNotMoveAndTriesAgainOnlyAfterAChange(t *testing.T) {
	for _, land := range []func(*world, *host) *host{sticky, nowhere} {
		w := newWorld(land, 450, 450, 100).run(time.Hour)
		w.wantEnded(t, 20, 20)
		w.wantRemedy(t, reasons.SessionsStopped, reasons.ClientsDoNotMove)
		if !slices.Equal(w.kinds(), gaveUp) || len(w.last.Steering) > 0 {
			t.Errorf("events %v, steering %v", w.events, w.last.Steering)
		}
		w.land, w.group.Version = leastSessions, "2"
		if w.run(5 * time.Minute); !w.within() {
			t.Error(w.sessions())
		}
	}
}

func TestANodeThatRefusesLoginsGetsOnlyTheTrial(t *testing.T) {
	w := newWorld(leastSessions, 500, 500, 0)
	w.hosts[2].refuses = true
	w.run(90*time.Second).wantRemedy(t, reasons.SessionsAwaitClients, reasons.ClientsDoNotMove)
	if w.hosts[0].percent != 100 {
		t.Error("the weights still send all new clients there")
	}
	w.run(time.Hour).wantEnded(t, 20, 20)
}

func TestClientsMayComeBackLate(t *testing.T) {
	w := newWorld(nowhere, 500, 500, 0).run(2 * time.Minute)
	for range w.ends {
		w.hosts[2].arrive()
	}
	w.land = leastSessions
	if w.run(5 * time.Minute); !w.within() || !slices.Equal(w.kinds(), succeeded) {
		t.Errorf("sessions %v; events %v", w.sessions(), w.events)
	}
}

func TestEarlySuccessDoesNotPayForManyUselessEnds(t *testing.T) {
	regional := func(w *world, from *host) *host { // only the first clients belong to the empty node's region
		if len(w.ends) <= 120 {
			return w.hosts[2]
		}
		return from
	}
	w := newWorld(regional, 500, 500, 0).run(time.Hour)
	w.wantEnded(t, 120, 220)
	w.wantRemedy(t, reasons.SessionsStopped, reasons.ClientsDoNotMove)
}

func TestARisingLoadIsNoSuccess(t *testing.T) {
	w := newWorld(sticky, 400, 400, 100)
	for range 100 {
		for i, more := range []int{4, 4, 1} {
			h := w.hosts[i]
			if h.open += more; h.Progress != nil {
				h.Progress.Stayed += uint32(more) // these are real clients
			}
		}
		w.step()
	}
	w.wantEnded(t, 1, 25)
}

func TestOneWrongFigureEndsFewSessions(t *testing.T) {
	for claims, most := range map[float64]int{0: 18, 150: 36, 500: 0, 100_000: 0} { // 150 is plausible, and gets two trials
		w := newWorld(leastSessions, 300, 300, 300)
		w.hosts[2].claims = &claims
		w.run(time.Hour).wantEnded(t, 0, most)
	}
}

func TestALaterImbalanceGetsAnAttemptOnlyAfterALongEvenTime(t *testing.T) {
	w := newWorld(leastSessions, 30, 30, 0).run(4 * time.Minute)
	tip := func() { w.hosts[0].open, w.hosts[2].open = w.hosts[0].open+w.hosts[2].open, 0 }
	tip()
	w.run(time.Hour).wantRemedy(t, reasons.SessionsStopped, reasons.EvenedOutOnce)
	w = newWorld(leastSessions, 30, 30, 0).run(20 * time.Minute)
	if tip(); !w.run(5 * time.Minute).within() {
		t.Error(w.sessions())
	}
}

func TestSlowLoginsMakeTheRoundsSmaller(t *testing.T) {
	w := newWorld(leastSessions, 500, 500, 0)
	w.hosts[2].slow = true
	w.run(3*time.Minute).wantEnded(t, 20+50+25+12, 20+50+25+12)
	w.hosts[2].slow = false
	if !w.run(4 * time.Minute).within() {
		t.Error(w.sessions())
	}
}

func TestItSaysWhyNoSessionCouldEnd(t *testing.T) {
	w := newWorld(leastSessions, 60, 0)
	w.hosts[0].busy = true
	w.run(time.Hour).wantRemedy(t, reasons.SessionsStopped, reasons.FewQuietSessions)

	w.group.Version = "2"
	w.run(time.Minute).hosts[0].Progress.Refusal = v1.SessionRefusal_SESSION_REFUSAL_SHARED_PORT
	w.run(time.Hour).wantRemedy(t, reasons.SessionsStopped, reasons.AgentEndsNoSessions)
}

func TestANodeThatMayEndNothingKeepsItsSessions(t *testing.T) {
	w := newWorld(leastSessions, 300, 300, 0)
	w.hosts[0].Keeps = reasons.New(reasons.AgentEndsNoSessions)
	if w.run(time.Hour); !slices.Equal(w.sessions(), []int{300, 200, 100}) {
		t.Errorf("sessions %v, progress %v", w.sessions(), w.hosts[0].Progress)
	}
	w.wantRemedy(t, reasons.SessionsStopped, reasons.AgentEndsNoSessions)
}

func TestThePolicyHoldsIt(t *testing.T) {
	w := newWorld(leastSessions, 30, 30, 0)
	w.group.Policy = v1.Automation_AUTOMATION_OFF
	w.run(time.Hour).wantRemedy(t, reasons.SessionsWait, reasons.PolicyOff)
	w.group.Policy = v1.Automation_AUTOMATION_APPROVE
	w.run(time.Hour).wantEnded(t, 0, 0)
	w.verdict[w.last.Uneven[0].GetPlan()] = v1.PlanState_PLAN_STATE_REJECTED
	w.run(time.Hour).wantEnded(t, 0, 0)
	if remedy := w.last.Uneven[0].GetRemedy(); remedy.GetCode() != reasons.SessionsRejected {
		t.Error(remedy)
	}
	w.verdict[w.last.Uneven[0].GetPlan()] = v1.PlanState_PLAN_STATE_APPROVED
	if !w.run(5 * time.Minute).within() {
		t.Fatal(w.sessions())
	}
	ended := len(w.ends)
	w.hosts[0].open, w.hosts[2].open, w.group.Version = 40, 0, "2"
	w.run(time.Hour).wantEnded(t, ended, ended) // an approval covers one attempt
}

func TestARestartedAgentKeepsItsCount(t *testing.T) {
	w := newWorld(sticky, 500, 500, 0).run(time.Minute)
	w.hosts[0].Progress = nil
	if w.run(time.Hour); w.events[1].GetEnded() != 20 {
		t.Error(w.events)
	}
}
