package problems

import (
	"math/rand/v2"
	"slices"
	"testing"

	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

var lossKey, floorKey = Key{Kind: "loss"}, Key{Kind: "floor"}

func effect(code, services string) []*v1.Reason {
	return []*v1.Reason{reasons.New(code, "services", services)}
}

func outage() []*Problem {
	unfreeze := reasons.New(reasons.FixUnfreeze, "freeze", "f-1", "scope", "all")
	return []*Problem{
		{Cause: reasons.New(reasons.NodeDown, "nodes", "a"), Severity: Degraded, Effects: effect(reasons.EffectBelowFloor, "imap"), Keys: []Key{lossKey}},
		{Cause: reasons.New(reasons.DaemonFails, "nodes", "b"), Severity: Degraded, Effects: effect(reasons.EffectServed, "jmap"), Keys: []Key{lossKey}},
		{Cause: reasons.New(reasons.FloorBroken), Severity: FloorBroken, Effects: effect(reasons.EffectUnserved, "imap,pop3"), Keys: []Key{floorKey}, From: []Key{lossKey}},
		{Cause: reasons.New(reasons.Frozen), Severity: Frozen, From: []Key{{Kind: "absent"}, floorKey}, Adds: Addition{Next: func([]*v1.Reason) *v1.Reason { return unfreeze }}},
	}
}

func TestTheOrderOfTheSourcesChangesNoFinding(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	for range 50 {
		all := outage()
		random.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
		found := Link(all).Findings(false)
		if len(found) != 2 || found[0].GetCause().GetCode() != reasons.NodeDown {
			t.Fatalf("the findings are %v", found)
		}
		if found[0].GetFix().GetCode() != reasons.FixUnfreeze || found[0].GetSeverity() != FloorBroken {
			t.Fatalf("the worst finding is %v", found[0])
		}
	}
}

func TestACauseHidesNoHarmToOtherServices(t *testing.T) {
	got := reasons.Keys(Link(outage()).Findings(false)[0].GetEffects())
	if !slices.Equal(got, []string{"EFFECT_UNSERVED services=pop3", "EFFECT_BELOW_FLOOR services=imap"}) {
		t.Errorf("the effects are %v", got)
	}
}

func TestProblemsThatFollowFromEachOtherStillHaveAFinding(t *testing.T) {
	all := outage()
	all[0].Follows(floorKey)
	if found := Link(all).Findings(false); len(found) != 2 {
		t.Errorf("the findings are %v", found)
	}
}

func TestAProblemWithoutASentenceCountsForTheState(t *testing.T) {
	var all []*Problem
	for i := range 30 {
		all = append(all, &Problem{Cause: reasons.New(reasons.AgentWarns, "node", reasons.Number(i)), Severity: Note})
	}
	all[29].Severity = Degraded
	l := Link(Limited(all))
	if len(l.Sentences()) != MostSimilar+1 || l.State() != v1.StatusState_STATUS_STATE_DEGRADED {
		t.Errorf("the state is %v, with %d sentences", l.State(), len(l.Sentences()))
	}
}

func TestMessagesNameWhatTheyFollowFrom(t *testing.T) {
	all := outage()
	all[0].NoSentence, all[1].NoSentence = true, true
	if got := slice.Map(Link(all).Messages(), (*v1.Problem).GetFollowsFrom); !slices.Equal(got, []uint32{0, 1, 2}) {
		t.Errorf("they follow from %v", got)
	}
}
