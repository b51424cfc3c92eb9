package judge

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

func withKey(t *Topology) { t.EvensOut, t.Idle = true, 30*time.Second }

// placed returns a change that gives the first nodes their long sessions.
func placed(sessions []int, more ...func(*Observation)) func(*Observation) {
	return func(o *Observation) {
		o.Long = LongClients{FollowWeights: true, MostlyQuiet: true}
		for i, count := range sessions {
			h := serving(Works)
			h.Capacity, h.Services["imap"] = 100, Instance{State: Works, Wants: Serving, Store: "a", Sessions: count, Long: count}
			o.Hosts[fmt.Sprint("n", i+1)] = h
			o.Long.Count += count
		}
		for _, change := range more {
			change(o)
		}
	}
}

var oneIsEmpty = []int{150, 150, 0}

// withSessions begins a history with a topology, whose rollout is done.
func withSessions(changes ...func(*Topology)) *builder {
	return newBuilder().at(1, applied(1, changes...)).at(1, Fact{Kind: Said, Status: &Status{RolloutDone: true}})
}

func (b *builder) givesUp(second float64, count int) *builder {
	for range count {
		b.at(second, Fact{Kind: GivenUp, Node: "n1", Service: "imap", Store: "a", Silent: time.Minute})
	}
	return b
}

// breaksSessions is like breaks, for the causes of the rule sessions.
func (b *builder) breaksSessions(t *testing.T, causes ...string) {
	t.Helper()
	var got []string
	verdict, _ := Verdict(b.h)
	for _, v := range verdict {
		if cause, is := strings.CutPrefix(v.Signature, "sessions/"); is {
			got = append(got, cause)
		}
	}
	if !slices.Equal(got, causes) {
		t.Errorf("breaks %q, want %q: %+v", got, causes, verdict)
	}
}

func TestOnlyQuietSessionsEndAndOnlyWithTheKey(t *testing.T) {
	withSessions(withKey).looks(1, 60, 3, placed(oneIsEmpty)).givesUp(50, 1).breaksSessions(t)
	withSessions().looks(1, 60, 3, placed(oneIsEmpty)).givesUp(50, 1).breaksSessions(t, "without-the-key")
	busy := Fact{Kind: GivenUp, Node: "n1", Service: "imap", Store: "a", Silent: 29 * time.Second}
	withSessions(withKey).looks(1, 60, 3, placed(oneIsEmpty)).at(50, busy).breaksSessions(t, "busy")
}

func TestATenthOfTheSessionsMayEndWithin30Seconds(t *testing.T) {
	withSessions(withKey).looks(1, 90, 3, placed(oneIsEmpty)).givesUp(50, 30).givesUp(80, 1).breaksSessions(t)
	withSessions(withKey).looks(1, 90, 3, placed(oneIsEmpty)).givesUp(50, 30).givesUp(79, 1).breaksSessions(t, "too-fast")
}

func TestAHoldStopsSessionsFromEndingOnceItsNewsHasArrived(t *testing.T) {
	for cause, hold := range map[string]func(*Observation){
		"in-safe-mode":     func(o *Observation) { o.SafeMode = true },
		"in-a-maintenance": func(o *Observation) { o.Maintenance.Active = true },
		"in-an-outage":     func(o *Observation) { o.Hosts["n2"] = serving(Dead) },
	} {
		held := func() *builder {
			return withSessions(withKey).looks(1, 49, 3, placed(oneIsEmpty)).looks(50, 70, 3, placed(oneIsEmpty, hold))
		}
		held().givesUp(53, 1).breaksSessions(t)
		held().givesUp(65, 1).breaksSessions(t, cause)
	}
	freeze := Fact{Kind: Frozen, Freeze: Freeze{From: time.Unix(50, 0), Until: time.Unix(70, 0), Latest: time.Unix(70, 0)}}
	withSessions(withKey).looks(1, 70, 3, placed(oneIsEmpty)).at(50, freeze).givesUp(53, 1).breaksSessions(t)
	withSessions(withKey).looks(1, 70, 3, placed(oneIsEmpty)).at(50, freeze).givesUp(55, 1).breaksSessions(t, "under-a-freeze")
}

func TestNoSessionEndsDuringTheBakeOfACanary(t *testing.T) {
	withCanary := func(t *Topology) { t.Canary, t.Bake = true, time.Minute }
	// The topology of second 50 has a new service, which starts at the given second.
	baking := func(start int, changes ...func(*Topology)) *builder {
		newService := func(o *Observation) {
			o.Hosts["n1"].Services["webdav"] = Instance{State: Works, Wants: Serving, Starts: time.Unix(int64(start), 0)}
		}
		return withSessions(withKey).looks(1, start+1, 3, placed(oneIsEmpty)).at(50, applied(1, changes...)).
			looks(start+2, 130, 3, placed(oneIsEmpty, newService))
	}
	baking(50, withKey, withCanary).givesUp(100, 1).breaksSessions(t, "in-a-bake")
	baking(50, withKey, withCanary).givesUp(115, 1).breaksSessions(t)
	baking(50, withKey).givesUp(100, 1).breaksSessions(t)
	baking(80, withKey, withCanary).givesUp(100, 1).breaksSessions(t)
}

func TestNoSessionEndsOnceAVerifierCanKnowThatAPeerFails(t *testing.T) {
	failing := func(verified bool) *builder {
		return withSessions(withKey).looks(1, 49, 3, placed(oneIsEmpty, func(o *Observation) { o.Verified = verified })).
			looks(50, 100, 3, placed(oneIsEmpty, func(o *Observation) {
				h := o.Hosts["n3"]
				h.FailsUnseen = true
				o.Hosts["n3"], o.Verified = h, verified
			}))
	}
	failing(true).givesUp(88, 1).breaksSessions(t)
	failing(true).givesUp(90, 1).breaksSessions(t, "beside-an-unseen-fault")
	failing(false).givesUp(90, 1).breaksSessions(t)
}

func TestAnApprovalForSessionsEndsWithItsTopology(t *testing.T) {
	approve := func(t *Topology) { t.Rebalance = Approve }
	waiting := func() *builder { return withSessions(withKey, approve).looks(1, 70, 3, placed(oneIsEmpty)) }
	allowed := Fact{Kind: Allowed, Store: "a"}
	waiting().givesUp(60, 1).breaksSessions(t, "without-approval")
	waiting().at(40, allowed).givesUp(60, 1).breaksSessions(t)
	waiting().at(40, allowed).at(45, applied(1, withKey, approve)).givesUp(60, 1).breaksSessions(t, "without-approval")
}

func TestSessionsEndOnlyWhileThatHelps(t *testing.T) {
	withSessions(withKey).looks(1, 70, 3, placed([]int{110, 100, 90})).givesUp(60, 1).breaksSessions(t, "steady")
	withSessions(withKey).looks(1, 130, 3, placed(oneIsEmpty)).givesUp(50, 30).givesUp(85, 30).givesUp(120, 1).breaksSessions(t, "in-vain")

	wasteful := withSessions(withKey).looks(1, 49, 3, placed(oneIsEmpty))
	for round := range 6 {
		at, moved := 50+35*round, 10*(round+1)
		wasteful.givesUp(float64(at), 30).looks(at, at+34, 3, placed([]int{150 - moved, 150, moved}))
	}
	wasteful.breaksSessions(t, "too-many")
}

func TestSessionsMustBeEvenSomeMinutesAfterTheLastChange(t *testing.T) {
	sticky := func(o *Observation) { o.Long.FollowWeights = false }
	withSessions(withKey).looks(1, 500, 3, placed(oneIsEmpty)).breaksSessions(t, "stay-uneven")
	withSessions(withKey).looks(1, 500, 3, placed(oneIsEmpty)).at(100, applied(1, withKey)).breaksSessions(t)
	withSessions(withKey).looks(1, 500, 3, placed([]int{115, 100, 85})).breaksSessions(t)
	withSessions(withKey).looks(1, 500, 3, placed(oneIsEmpty, sticky)).breaksSessions(t)
	withSessions().looks(1, 500, 3, placed(oneIsEmpty)).breaksSessions(t)
}
