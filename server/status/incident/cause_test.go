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

func failedTest(nodes, step string) *v1.Finding {
	return findingOf(reasons.New(reasons.VerifyFails, "verifier", "office", "nodes", nodes, "step", step), reasons.EffectMayFail)
}

func TestThreeFaultsOfTheSameNodesKeepTheirCauses(t *testing.T) {
	blocked := func(name string) *v1.Finding {
		return findingOf(reasons.New(reasons.BalancerCannotUse, "name", name, "nodes", "a,b,c"), reasons.EffectMayFail)
	}
	atBalancer := func(step string) *v1.Finding {
		return findingOf(reasons.New(reasons.VerifyFails, "verifier", "office", "via", "lb8", "step", step), reasons.EffectMayFail)
	}
	greeting, plugin := atBalancer("greeting"), failedCheck("a,b,c", "no plugin")
	for _, newLeaders := range []bool{false, true} {
		n := newNight()
		pass := func(d time.Duration, found ...*v1.Finding) {
			n.pass(d, found...)
			if newLeaders {
				n.changeLeader()
			}
		}
		pass(9*time.Second, blocked("lb8"), blocked("lb9"))
		pass(135*time.Second, blocked("lb8"), blocked("lb9"), greeting)
		pass(5 * time.Minute)
		pass(70*time.Second, atBalancer("arrive"), failedTest("a,b,c", "arrive"))
		pass(150*time.Second, failedTest("b", "arrive"))
		pass(17*time.Second, failedTest("b", "arrive"), finding(reasons.ObservationUnknown, "a", reasons.EffectUnknown))
		pass(time.Minute, plugin, failedTest("b", "arrive"))
		pass(2*time.Minute, failedTest("b", "arrive"))
		pass(time.Minute)
		n.expectCauses(t, causes(blocked("lb8").GetCause(), blocked("lb9").GetCause(), greeting.GetCause()),
			causes(failedTest("a,b,c", "arrive").GetCause(), atBalancer("arrive").GetCause()), causes(plugin.GetCause()))
		n.expect(t, "a,b,c BALANCER_CANNOT_USE EFFECT_MAY_FAIL 1 2m24s", "a,b,c VERIFY_FAILS EFFECT_MAY_FAIL 1 6m57s",
			"a,b,c DAEMON_FAILS EFFECT_UNSERVED 1 1m17s")
	}
}

func TestACauseExplainsOnlyASymptomThatHasJustBegun(t *testing.T) {
	symptom, unknown, cause := failedTest("a", "read"), finding(reasons.ObservationUnknown, "a", reasons.EffectUnknown), failedCheck("a", "no plugin")
	for name, c := range map[string]struct {
		// before has what status says in each 5 s before the cause.
		before      [][]*v1.Finding
		isExplained bool
	}{
		"a short symptom":         {[][]*v1.Finding{{symptom}, {symptom}}, true},
		"long unknown health":     {slices.Repeat([][]*v1.Finding{{unknown}}, 18), true},
		"a long symptom":          {slices.Repeat([][]*v1.Finding{{symptom}}, 18), false},
		"a symptom that ended":    {[][]*v1.Finding{{symptom}, nil}, false},
		"a symptom that returned": {[][]*v1.Finding{{symptom}, nil, {symptom}}, false},
	} {
		t.Run(name, func(t *testing.T) {
			n := newNight()
			for _, found := range c.before {
				n.pass(5*time.Second, found...)
			}
			n.pass(time.Minute, cause)
			if c.isExplained {
				n.expectCauses(t, causes(cause.GetCause()))
			} else {
				n.expectCauses(t, causes(symptom.GetCause()), causes(cause.GetCause()))
			}
		})
	}
}

func TestTheMainCauseIsThatOfTheWorstEffectAlsoIfItIsKnownLater(t *testing.T) {
	offline := func(f *v1.Finding, percent string) *v1.Finding {
		return with(f, reasons.New(reasons.UsersOffline, "store", "nfs", "percent", percent))
	}
	postfix := with(failedCheck("a", "no tables"), effect(reasons.EffectServed, "smtp-inbound"))
	dovecot, lost := offline(failedCheck("a", "no users"), "34"), offline(down("c"), "33")
	n := newNight()
	n.pass(5*time.Second, suspect("c"), postfix)
	n.pass(6*time.Second, offline(finding(reasons.UserHostLost, "c", ""), "33"), postfix)
	n.pass(4*time.Second, lost, postfix)
	n.pass(18*time.Second, lost, dovecot, postfix)
	n.changeLeader()
	n.pass(time.Minute, dovecot, lost, postfix)
	n.pass(time.Minute)
	n.expectCauses(t, causes(lost.GetCause(), postfix.GetCause(), dovecot.GetCause()))
}

func TestClientsThatFailInTwoWaysAreOneIncidentOfTheirDaemon(t *testing.T) {
	failing := func(daemon, sign string) *v1.Finding {
		f := failedCheck("a", "clients: its clients get nothing done"+sign)
		f.Cause.Args["daemons"] = daemon
		return f
	}
	sessions, logins := failing("dovecot", ": their sessions end with an error"), failing("dovecot", ": their logins fail after the password")
	postfix := failing("postfix", ": they get 451")
	for _, pause := range []time.Duration{0, 34 * time.Second} {
		n := newNight()
		for _, f := range []*v1.Finding{sessions, logins, sessions, postfix} {
			n.pass(46*time.Second, f)
			n.pass(pause)
		}
		n.pass(time.Minute)
		n.expectCauses(t, causes(failing("dovecot", "").GetCause()), causes(postfix.GetCause()))
	}
}
