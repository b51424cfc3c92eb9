package incident

import (
	"slices"
	"strings"
	"testing"
	"time"

	"roster/internal/explain"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/status/problems"
)

func findingOf(cause *v1.Reason, effectCode string) *v1.Finding {
	return &v1.Finding{Cause: cause, Subject: explain.Subject(cause), Severity: problems.Degraded, Effects: []*v1.Reason{effect(effectCode, "imap")}}
}

func balancerFails(name, how, working string) *v1.Reason {
	return reasons.New(reasons.BalancerFails, "name", name, "how", how, "ports", "143", "working", working, "total", "2")
}

// expectCauses compares the causes of all incidents, oldest first.
func (n *night) expectCauses(t *testing.T, want ...[]*v1.Reason) {
	t.Helper()
	keys := func(causes []*v1.Reason) string { return strings.Join(slice.Map(causes, reasons.Key), "\n\t") }
	newestFirst := slices.Clone(n.events)
	slices.Reverse(newestFirst)
	var got []string
	for _, i := range slices.Backward(In(newestFirst)) {
		got = append(got, keys(i.GetCauses()))
	}
	if wanted := slice.Map(want, keys); !slices.Equal(got, wanted) {
		t.Errorf("the causes are\n%s\nand not\n%s", strings.Join(got, "\n"), strings.Join(wanted, "\n"))
	}
}

func causes(all ...*v1.Reason) []*v1.Reason { return all }

func TestAnIncidentNamesEachBalancerAsItWasAtTheWorstTime(t *testing.T) {
	alone := findingOf(balancerFails("lb8", "closed", "1"), reasons.EffectServed)
	lb8, lb9 := balancerFails("lb8", "closed", "0"), balancerFails("lb9", "unreached", "0")
	n := newNight()
	n.pass(27*time.Second, alone)
	n.pass(32*time.Second, findingOf(lb8, reasons.EffectUnserved), findingOf(lb9, reasons.EffectUnserved))
	n.changeLeader()
	n.pass(15*time.Second, alone)
	n.pass(time.Minute)
	n.expectCauses(t, causes(lb8, lb9))
}

func TestAnIncidentWithoutNodesBeginsAgainOnlyIfItsCauseIsTrueAgain(t *testing.T) {
	one := causes(balancerFails("lb8", "closed", "1"))
	both := causes(balancerFails("lb9", "closed", "0"), balancerFails("lb8", "closed", "0"))
	test := func(via, step string) []*v1.Reason {
		return causes(reasons.New(reasons.VerifyFails, "verifier", "office", "via", via, "step", step))
	}
	members := func(names string) []*v1.Reason { return causes(reasons.New(reasons.MembersSilent, "members", names)) }
	for name, c := range map[string]struct {
		first, later []*v1.Reason
		isSame       bool
	}{
		"the same balancer":   {one, one, true},
		"both balancers":      {both, both, true},
		"the same test":       {test("lb8", "send"), test("lb8", "send"), true},
		"in another way":      {one, causes(balancerFails("lb8", "stalled", "1")), false},
		"one, and then both":  {one, both, false},
		"both, and then one":  {both, one, false},
		"at another step":     {test("lb8", "greeting"), test("lb8", "arrive"), false},
		"at another balancer": {test("lb8", "send"), test("lb9", "send"), false},
		"fewer members":       {members("m1,m2"), members("m1"), false},
	} {
		t.Run(name, func(t *testing.T) {
			n := newNight()
			for _, all := range [][]*v1.Reason{c.first, c.later} {
				n.pass(time.Minute, slice.Map(all, func(r *v1.Reason) *v1.Finding { return findingOf(r, reasons.EffectMayFail) })...)
				n.pass(2 * time.Minute)
			}
			if c.isSame {
				n.expectCauses(t, c.first)
			} else {
				n.expectCauses(t, c.first, c.later)
			}
		})
	}
}

func TestABalancerThatFailsInAnotherWayDoesNotContinueAnIncidentThatIsEnding(t *testing.T) {
	closed, stalled := balancerFails("lb8", "closed", "1"), balancerFails("lb8", "stalled", "1")
	n := newNight()
	n.pass(time.Minute, findingOf(closed, reasons.EffectServed))
	n.pass(5 * time.Second)
	n.pass(time.Minute, findingOf(stalled, reasons.EffectMayFail))
	n.expectCauses(t, causes(closed), causes(stalled))
}

func TestALesserCauseDoesNotReopenAnIncident(t *testing.T) {
	redis, ldap := failedCheck("a", "cannot write to Redis"), failedCheck("a", "no LDAP")
	n := newNight()
	n.pass(time.Minute, redis, ldap)
	n.pass(5 * time.Minute)
	n.pass(time.Minute, ldap)
	n.expectCauses(t, causes(redis.GetCause(), ldap.GetCause()), causes(ldap.GetCause()))
}
