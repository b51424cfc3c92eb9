package incident

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"roster/internal/explain"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

func effect(code, services string, args ...string) *v1.Reason {
	return reasons.New(code, append(args, "services", services)...)
}

func with(f *v1.Finding, effects ...*v1.Reason) *v1.Finding {
	f.Effects = effects
	return f
}

// expectPeriods compares the periods of the newest incident: the length, and each effect with its services.
func (n *night) expectPeriods(t *testing.T, want ...string) {
	t.Helper()
	i, _ := n.last()
	var got []string
	for _, p := range i.GetPeriods() {
		length, _ := explain.Length(p, n.now)
		words := []string{length.String()}
		for _, e := range effectsOf(p) {
			words = append(words, fmt.Sprint(strings.TrimPrefix(e.GetCode(), "EFFECT_"), explain.Services(e)))
		}
		got = append(got, strings.Join(words, " "))
	}
	if !slices.Equal(got, want) {
		t.Errorf("the periods are %q, not %q", got, want)
	}
}

func TestAPeriodHasTheEffectsThatItsWorstOneDoesNotTell(t *testing.T) {
	for oneEffect, want := range map[bool]string{false: "20s UNSERVED[imap] MAY_FAIL[smtp-inbound]", true: "20s UNSERVED[imap]"} {
		n := newNight()
		n.tracker.OneEffect = oneEffect
		n.pass(20*time.Second, with(sick("a"), effect(reasons.EffectUnserved, "imap"), effect(reasons.EffectMayFail, "smtp-inbound"),
			effect(reasons.EffectBelowFloor, "imap"), effect(reasons.EffectServed, "webdav")))
		n.pass(time.Minute)
		n.expectPeriods(t, want)
	}
}

func TestANewerIncidentTakesOnlyTheEffectsOfItsOwnUsers(t *testing.T) {
	for services, want := range map[string]string{"imap": reasons.EffectServed, "webdav": reasons.EffectUnserved} {
		n := newNight()
		n.pass(time.Hour, down("a"))
		n.pass(time.Minute, with(down("a"), effect(reasons.EffectUnserved, services)), storeOutage("b"))
		n.expect(t, "a NODE_DOWN "+want+" 1 open", "b DAEMON_FAILS EFFECT_UNSERVED 1 open")
	}
}

func TestAPeriodEndsWhenOtherClientsFail(t *testing.T) {
	n := newNight()
	for _, services := range []string{"imap", "imap,webdav", ""} {
		n.pass(10*time.Second, with(sick("a"), effect(reasons.EffectMayFail, services)))
	}
	n.pass(time.Minute)
	n.expectPeriods(t, "10s MAY_FAIL[imap]", "10s MAY_FAIL[imap webdav]", "10s MAY_FAIL[]")
	if i, _ := n.last(); len(explain.Services(i.GetEffect())) > 0 {
		t.Errorf("the clients of all services may have failed, and the incident says %q", reasons.Text(i.GetEffect()))
	}
}

func TestHostsThatWereLastHeardWithinAHeartbeatShareAPeriod(t *testing.T) {
	for apart, want := range map[time.Duration][]string{
		time.Second:     {"20s UNSERVED[imap]"},
		5 * time.Second: {"5s USERS_OFFLINE[] MAY_FAIL[imap]", "15s UNSERVED[imap]"},
	} {
		n := newNight()
		n.goSilent("a", 6*time.Second)
		offline := with(down("a"), reasons.New(reasons.UsersOffline, "store", "nfs", "percent", "50"))
		n.pass(4*time.Second, offline)
		n.goSilent("b", 10*time.Second-apart)
		n.pass(10*time.Second, with(down("a,b"), effect(reasons.EffectUnserved, "imap")))
		n.pass(time.Minute)
		n.expectPeriods(t, want...)
	}
}

func TestALostHostExplainsTheDoubtBeforeAWorseEffect(t *testing.T) {
	n := newNight()
	n.goSilent("a", 0)
	doubt := with(suspect("a"), reasons.New(reasons.EffectUnknown))
	n.pass(6*time.Second, doubt)
	n.pass(4*time.Second, doubt, with(sick("b"), effect(reasons.EffectUnserved, "webdav")))
	n.pass(10*time.Second, down("a"))
	n.pass(time.Minute)
	n.expectPeriods(t, "6s MAY_FAIL[imap]", "4s UNSERVED[webdav] MAY_FAIL[imap]", "10s SERVED[imap]")
}

func TestALongTimeWithClientsAndWithoutAnAgentIsUnknown(t *testing.T) {
	for atDown, want := range map[string]string{reasons.EffectServed: reasons.EffectNone, reasons.EffectUnserved: reasons.EffectUnknown} {
		n := newNight()
		n.goSilent("a", 0)
		n.pass(10*time.Second, suspect("a"))
		n.pass(time.Minute, finding(reasons.NodeDown, "a", atDown))
		n.comeBack("a", func(back *v1.Node) { back.Process = "second" })
		n.pass(time.Minute)
		n.expect(t, "a NODE_DOWN "+want+" 1 1m10s")
	}
}

func TestAKnownFailureDoesNotConfirmTheGuessBeforeIt(t *testing.T) {
	n := newNight()
	n.goSilent("a", 0)
	n.pass(10*time.Second, suspect("a"))
	n.pass(5*time.Second, down("a"), with(sick("b"), effect(reasons.EffectMayFail, "imap")))
	n.comeBack("a", func(back *v1.Node) { back.Process = "second" })
	n.pass(time.Minute)
	n.expectPeriods(t, "10s UNKNOWN[]", "5s MAY_FAIL[imap]")
}

func TestUsersWhoAreOfflineForTwoCausesAreAdded(t *testing.T) {
	offline := func(f *v1.Finding, percent string) *v1.Finding {
		return with(f, reasons.New(reasons.UsersOffline, "store", "nfs", "percent", percent))
	}
	n := newNight()
	n.pass(6*time.Second, offline(sick("a"), "47"))
	n.pass(20*time.Second, offline(sick("a"), "47"), offline(down("b"), "53"))
	n.pass(time.Minute, offline(sick("a"), "47"), down("b"))
	n.pass(time.Minute)
	i, _ := n.last()
	var got []string
	for _, p := range i.GetPeriods() {
		length, _ := explain.Length(p, n.now)
		got = append(got, fmt.Sprint(explain.Share(p.GetEffect()), " ", length))
	}
	if want := []string{"47 6s", "100 20s", "47 1m0s"}; !slices.Equal(got, want) || explain.Share(i.GetEffect()) != 100 {
		t.Errorf("the incident has %v with the periods %q, not %q", i.GetEffect(), got, want)
	}
}
