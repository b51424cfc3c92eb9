package agent

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	v1 "roster/proto/roster/v1"
)

const (
	observes = v1.AgentMode_AGENT_MODE_OBSERVE
	acts     = v1.AgentMode_AGENT_MODE_ACT
)

// observed returns a set that asks the agent only to observe.
func observed(g uint64, wants ...any) *v1.AssignmentSet {
	s := set(g, wants...)
	s.Observe = true
	return s
}

// neverBut fails if a heartbeat from index i on reports another state of the
// service.
func neverBut(t *testing.T, m *member, i int, service string, state v1.ServiceState) {
	t.Helper()
	for _, h := range m.heartbeatsFrom(i) {
		for _, r := range h.GetReports() {
			if r.GetService() == service && r.GetState() != state {
				t.Fatalf("a heartbeat said %v", r)
			}
		}
	}
}

func TestAnAgentThatObservesReportsWhatAnswersAndTouchesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newFixture(t, "imap", "jmap", "webdav")
		r.cfg.Claims.Mode = observes
		r.driver.change("imap", func(s *fakeService) { s.adoptable, s.sessions = true, 3 })
		r.driver.change("webdav", func(s *fakeService) { s.foreign = true })
		m := r.net.member(t, "127.0.0.1:1")
		r.start()
		r.waitFor("what answers serves, what does not is stopped", func() bool {
			return r.hasState("imap", isServing)() && r.hasState("webdav", isServing)() && r.hasState("jmap", isStopped)()
		})
		if got := r.report("imap"); got.GetPid() != 4711 || got.GetSessions() != 3 {
			t.Fatalf("imap: %v", got)
		}
		r.waitFor("a heartbeat", func() bool { return m.count() > 0 })
		if hello := m.receivedHellos()[0]; hello.GetClaims().GetMode() != observes {
			t.Fatalf("hello: %v", hello)
		}
		// The agent changes nothing, whatever the set asks for, while the set
		// says observe.
		for g, s := range []*v1.AssignmentSet{
			observed(1, "imap", serving, "webdav", serving), observed(2, "imap", draining, "jmap", serving), observed(3),
		} {
			m.sendSet(s)
			r.waitFor("it is held", func() bool { _, held := r.agent.Held(); return held == uint64(g+1) })
			advance(time.Minute)
		}
		neverBut(t, m, 0, "imap", isServing)
		r.driver.change("webdav", func(s *fakeService) { s.foreign = false })
		r.driver.change("jmap", func(s *fakeService) { s.foreign = true })
		r.waitFor("what ends is stopped, what begins serves", func() bool {
			return r.hasState("webdav", isStopped)() && r.hasState("jmap", isServing)()
		})
		if got := r.driver.callLog(); got != "" {
			t.Fatalf("an agent that observes did: %s", got)
		}
	})
}

func TestAnObservingAgentIgnoresOneFailedProbe(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newFixture(t, "imap")
		r.cfg.Claims.Mode = observes
		r.driver.change("imap", func(s *fakeService) { s.foreign = true })
		m := r.net.member(t, "127.0.0.1:1")
		r.start()
		r.waitFor("imap serves", r.hasState("imap", isServing))
		before := r.driver.probes.Load()
		r.driver.change("imap", func(s *fakeService) { s.mute = true })
		r.waitFor("a probe", func() bool { return r.driver.probes.Load() > before })
		r.driver.change("imap", func(s *fakeService) { s.mute = false })
		advance(time.Minute)
		neverBut(t, m, 1, "imap", isServing)
	})
}

func TestAnAgentThatIsActivatedTakesOverWhatRunsWithoutARestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newFixture(t, "imap", "jmap")
		r.cfg.Claims.Mode = observes
		r.driver.change("imap", func(s *fakeService) { s.adoptable, s.sessions = true, 1 })
		m := r.net.member(t, "127.0.0.1:1")
		m.sendSet(observed(7, "imap", serving))
		r.start()
		r.waitFor("imap serves", r.hasState("imap", isServing))
		r.waitFor("heartbeats", func() bool { return m.count() > 3 })
		from := m.count()
		m.sendSet(set(8, "imap", serving))
		r.waitFor("imap is taken over", func() bool { return r.driver.state("imap").running })
		advance(time.Minute)
		neverBut(t, m, from, "imap", isServing)
		if got := r.driver.callLog(); got != "adopt imap" {
			t.Fatalf("calls: %s", got)
		}
		// From now on the agent acts, even after a restart without members.
		m.stop()
		r.stop()
		r.driver.crash("imap")
		r.start()
		r.waitFor("imap is started again", func() bool { return r.driver.state("imap").starts == 1 && r.hasState("imap", isServing)() })
		// The agent observes again.
		back := r.net.member(t, "127.0.0.1:2")
		back.sendSet(observed(9, "imap", serving))
		r.waitFor("generation 9 is held", func() bool { _, g := r.agent.Held(); return g == 9 })
		r.driver.crash("imap")
		advance(10 * time.Minute)
		if got := r.report("imap"); got.GetState() != isStopped {
			t.Fatalf("imap: %v", got)
		}
		if got := r.driver.state("imap"); got.running || got.starts != 1 {
			t.Fatalf("it acts while it only observes: %s", r.driver.callLog())
		}
		// This set differs from the last one only in its observe flag.
		back.sendSet(set(9, "imap", serving))
		r.waitFor("imap is started", func() bool { return r.driver.state("imap").starts == 2 })
	})
}

func TestWhatIsTakenOverIsDrainedAndStoppedLikeWhatRosterStarted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newFixture(t, "imap")
		r.cfg.Claims.Mode = observes
		r.driver.change("imap", func(s *fakeService) { s.adoptable = true })
		m := r.net.member(t, "127.0.0.1:1")
		m.sendSet(observed(7, "imap", serving))
		r.start()
		r.waitFor("imap serves", r.hasState("imap", isServing))
		// Only the newest set counts. The agent never acted on a request to
		// serve imap.
		m.sendSet(set(9, "imap", draining))
		r.waitFor("imap is drained", r.hasState("imap", isDrained))
		m.sendSet(set(10))
		r.waitFor("imap is stopped", r.hasState("imap", isStopped))
		advance(time.Minute)
		if got := r.driver.callLog(); got != "adopt imap, close imap, stop imap" {
			t.Fatalf("calls: %s", got)
		}
	})
}

func TestADaemonThatNobodyAsksForIsNotTakenOver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newFixture(t, "imap", "jmap")
		r.driver.change("imap", func(s *fakeService) { s.adoptable = true })
		m := r.net.member(t, "127.0.0.1:1")
		m.sendSet(set(7, "jmap", serving))
		r.start()
		r.waitFor("both answer", func() bool { return r.hasState("imap", isServing)() && r.hasState("jmap", isServing)() })
		advance(time.Hour)
		if got := r.driver.callLog(); got != "start jmap" || !r.driver.state("imap").adoptable {
			t.Fatalf("calls: %s", got)
		}
	})
}

func TestAnUnadoptableDaemonIsNeitherStoppedNorStarted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newFixture(t, "imap")
		r.cfg.Claims.Mode = observes
		r.driver.change("imap", func(s *fakeService) { s.foreign = true })
		m := r.net.member(t, "127.0.0.1:1")
		m.sendSet(set(7, "imap", serving))
		r.start()
		r.waitFor("imap serves", r.hasState("imap", isServing))
		m.sendSet(set(8, "imap", draining))
		advance(time.Minute)
		if got := r.report("imap"); got.GetState() != isServing || !strings.Contains(got.GetDetail(), "cannot take it over") {
			t.Fatalf("imap: %v", got)
		}
		m.sendSet(set(9))
		advance(time.Minute)
		if got := r.driver.callLog(); got != "" {
			t.Fatalf("calls: %s", got)
		}
		// After the foreign service is gone, Roster starts its own.
		r.driver.change("imap", func(s *fakeService) { s.foreign = false })
		m.sendSet(set(10, "imap", serving))
		r.waitFor("imap is started", func() bool { return r.driver.state("imap").starts == 1 })
	})
}

// If the operator sets the agent to observe, a stored set from before must not
// cause changes.
func TestAnAgentSwitchedToObserveDoesNotApplyItsCachedSet(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, m := startServing(t)
		m.stop()
		r.stop()
		r.driver.crash("imap")
		r.cfg.Claims.Mode = observes
		for range 2 { // the first call may not change the input of the second
			r.start()
			advance(10 * time.Minute)
			if r.driver.state("imap").running {
				t.Fatalf("it was started: %s", r.driver.callLog())
			}
			r.stop()
		}
		r.start()
		back := r.net.member(t, "127.0.0.1:2")
		back.sendSet(set(7, "imap", serving))
		r.waitFor("a member says that it may act", r.hasState("imap", isServing))
		r.stop()
		back.stop()
		r.driver.crash("imap")
		r.start()
		r.waitFor("which it remembers", r.hasState("imap", isServing))
	})
}

func TestObserveModeInASetOverridesTheConfig(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newFixture(t, "imap")
		m := r.net.member(t, "127.0.0.1:1")
		m.sendSet(observed(7, "imap", serving))
		r.start()
		r.waitFor("the set is held", func() bool { _, g := r.agent.Held(); return g == 7 })
		advance(time.Minute)
		if got := r.driver.callLog(); got != "" {
			t.Fatalf("calls: %s", got)
		}
		r.waitFor("a hello", func() bool { return len(m.receivedHellos()) > 0 })
		if mode := m.receivedHellos()[0].GetClaims().GetMode(); mode != acts {
			t.Fatalf("it claims %s", mode)
		}
	})
}

func TestObservingRestartsNoDaemon(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRestartFixture(t, "imap", "jmap")
		r.cfg.Claims.Mode = observes
		r.driver.change("imap", func(s *fakeService) { s.foreign = true })
		m := r.net.member(t, "127.0.0.1:1")
		m.sendSet(observed(7, "imap", serving))
		r.start()
		r.waitFor("imap serves", r.hasState("imap", isServing))
		r.waitFor("heartbeats", func() bool { return m.count() > 2 })
		from := m.count()
		m.sendSet(observed(8, "imap", serving, "jmap", serving))
		advance(time.Minute)
		neverBut(t, m, from, "imap", isServing)
	})
}
