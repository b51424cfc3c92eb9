package platform

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"text/tabwriter"
	"time"

	"roster/integration/rig/await"
	"roster/integration/rig/cluster"
	"roster/integration/rig/haproxy"
	"roster/integration/rig/platform"
	"roster/integration/rig/require"
	"roster/proto/pause"
)

// One list of events happens at the same moment on two equal sets of hosts. One has Roster. The other
// one, the twin, has only HAProxy.

const (
	// checksTake is the time in which each of Roster's checks runs, and is repeated after a failure.
	checksTake = 10 * time.Second
	// twinEvents passes the pattern for events to the test in its own network, which gets no such flag.
	twinEvents = "ROSTER_TEST_TWIN_EVENTS"
)

// life says how a pair of platforms is used.
type life struct {
	// A busy platform has clients and idle sessions all the time. Otherwise clients come only after each event.
	busy bool
	// users gives Roster's pool the key `users`.
	users bool
}

// -run NeverWorseThanTheTwin/quiet-users/mariadb selects a life and events.
func TestRosterIsNeverWorseThanTheTwin(t *testing.T) {
	require.Slow(t)
	if levels := strings.SplitN(flag.Lookup("test.run").Value.String(), "/", 3); len(levels) == 3 {
		t.Setenv(twinEvents, levels[2])
	}
	t.Run("busy-plain", func(t *testing.T) { life{busy: true}.run(t, os.Getenv(twinEvents)) })
	t.Run("quiet-plain", func(t *testing.T) { life{}.run(t, os.Getenv(twinEvents)) })
	t.Run("busy-users", func(t *testing.T) { life{busy: true, users: true}.run(t, os.Getenv(twinEvents)) })
	t.Run("quiet-users", func(t *testing.T) { life{users: true}.run(t, os.Getenv(twinEvents)) })
}

func TestThreeEventsOfAQuietNightAreNoWorseThanOnTheTwin(t *testing.T) {
	require.Long(t)
	t.Parallel() // it waits most of the time
	life{}.run(t, "deleted-domain|mariadb-short-restart|blocklist")
}

// pair is the platform with Roster and its twin.
type pair struct {
	life
	p            *fixture
	roster, twin *side
}

func (l life) run(t *testing.T, pattern string) {
	selected := must(regexp.Compile(pattern))
	w := l.start(t)
	if w == nil {
		return
	}
	var text strings.Builder
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "EVENT\tOPERATIONS\tFAILED\tSESSIONS ENDED\tCRASHES\tWORST STATUS\tSECONDS")
	for _, e := range ordinaryLife {
		if selected.MatchString(e.name) {
			t.Run(e.name, func(t *testing.T) { fmt.Fprintln(table, w.compare(t, e)) })
		}
	}
	_ = table.Flush() // it writes to memory
	t.Logf("each pair of numbers is Roster, twin:\n%s", &text)
}

func (l life) start(t *testing.T) *pair {
	options := platform.Options{Directory: platform.MariaDB, Rspamd: true, MayCrash: true, Configure: manyLogins}
	if l.users {
		options.Configure += "\n" + forUsers
	}
	p := boot(t, options)
	if p == nil {
		return nil
	}
	twin, address := &fixture{p.Twin()}, p.Network.Addresses(1)[0]
	w := &pair{life: l, p: p, roster: &side{fixture: p, client: p.Client()}, twin: &side{fixture: twin, client: twin.ClientOf(address)}}
	w.onBoth((*side).addCustomers)
	twin.Balancer = twin.plainBalancer(address, haproxy.Usual)

	// Roster's checks take a user with a session as their sample. So they get those who will be deleted.
	defer w.roster.visitAsLeavers()()
	defer w.twin.visitAsLeavers()()
	if l.users {
		p.turnUsersOn()
	} else {
		p.Adopt()
		p.Serve()
	}
	p.Balance()
	for _, s := range []*side{w.roster, w.twin} {
		cluster.Until(t, platform.Bound, "clients work", s.client.Work)
	}
	return w
}

// onBoth does the same on both sides at once.
func (w *pair) onBoth(do func(*side)) {
	var running sync.WaitGroup
	running.Go(func() { do(w.roster) })
	running.Go(func() { do(w.twin) })
	running.Wait()
}

// compare lets an event happen on both sides, judges Roster, and returns a row of the table.
func (w *pair) compare(t *testing.T, e event) string {
	if e.atNight && !w.busy {
		w.onBoth((*side).fallAsleep)
	}
	w.onBoth(func(s *side) { s.begin(w.busy) })
	began := time.Now()
	views := w.watchRoster(t)
	stopClients := func() {}
	if w.busy {
		stopClients = w.startClients(t)
	}

	w.onBoth(e.happen)
	var known []span // in which no client can work
	if e.outage {
		known = append(known, span{began, time.Now()})
	} else {
		pause.For(t.Context(), checksTake) // nothing may happen when the checks see the change
	}
	if !w.busy {
		stopClients = w.startClients(t)
	}
	w.awaitCalm(t, views)
	stopClients()
	if e.shows != nil {
		w.onBoth(func(s *side) { s.do(func() error { return e.shows(s) }) })
		if last := w.twin.operations[len(w.twin.operations)-1]; last.err != nil {
			t.Errorf("the event has not happened on the twin: %v", last.err)
		}
	}

	worst := judgeViews(t, began, views.stop(), append(known, w.twin.troubles()...))
	roster, twin := w.roster.end(), w.twin.end()
	w.judgeHarm(t, roster, twin)
	return fmt.Sprintf("%s\t%d\t%d, %d\t%d, %d\t%d, %d\t%s\t%.0f", e.name, len(w.twin.operations), len(roster.failures), len(twin.failures),
		len(roster.ended), len(twin.ended), len(roster.crashes), len(twin.crashes), worst, time.Since(began).Seconds())
}

// awaitCalm waits until the clients of both sides work again, and Roster has no alarm. If the alarm
// stays, it waits long enough for judgeViews to see that.
func (w *pair) awaitCalm(t *testing.T, views *views) {
	since := time.Now()
	await.Within(t, platform.Bound, 200*time.Millisecond, "the clients of both sides work", func() error {
		return cmp.Or(w.twin.worksSince(since), w.roster.worksSince(since))
	})
	for worked := time.Now(); time.Since(worked) < 2*checksTake && !views.calmSince(worked); {
		pause.For(t.Context(), 200*time.Millisecond) // the pace of the looks
	}
}

func (w *pair) judgeHarm(t *testing.T, roster, twin harm) {
	for name, h := range map[string]harm{"Roster": roster, "the twin": twin} {
		if len(h.failures) > 0 {
			t.Logf("with %s, %d operations failed. The first: %v. The last: %v", name, len(h.failures), h.failures[0], h.failures[len(h.failures)-1])
		}
	}
	if len(roster.crashes) > len(twin.crashes) {
		t.Errorf("%d processes crashed, and %d on the twin:\n%s", len(roster.crashes), len(twin.crashes), strings.Join(roster.crashes, "\n"))
	}
	if len(roster.ended) > len(twin.ended) {
		t.Errorf("%d sessions ended, and %d on the twin:\n%s", len(roster.ended), len(twin.ended), strings.Join(roster.ended, ""))
	}
	if !w.busy && len(roster.failures) > len(twin.failures) {
		t.Errorf("%d operations failed, and %d on the twin", len(roster.failures), len(twin.failures))
	}
}

// span is a stretch of time.
type span struct{ from, to time.Time }

// judgeViews fails the test for an alarm while the twin's clients work, and returns the worst state of
// status. Roster learns only from its next checks that a trouble has ended.
func judgeViews(t *testing.T, began time.Time, seen []view, troubles []span) (worst string) {
	states := []string{"ok", "degraded", "safe_mode", "floor_broken", "no_quorum"}
	var wrong []view
	worst = "ok"
	for _, v := range seen {
		if slices.Index(states, v.state) > slices.Index(states, worst) {
			worst = v.state
			t.Logf("after %.0f s, %s", v.at.Sub(began).Seconds(), v)
		}
		explains := func(s span) bool { return v.at.After(s.from.Add(-roundEvery)) && v.at.Before(s.to.Add(checksTake)) }
		if v.alarms() && !slices.ContainsFunc(troubles, explains) {
			wrong = append(wrong, v)
		}
	}
	if len(wrong) > 0 {
		first, last := wrong[0], wrong[len(wrong)-1]
		t.Errorf("the twin's clients worked, but from %.0f s to %.0f s after the event began, %s", first.at.Sub(began).Seconds(), last.at.Sub(began).Seconds(), first)
	}
	return worst
}
