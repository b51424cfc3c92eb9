package agent

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/agent/worker"
	v1 "roster/proto/roster/v1"
)

// oneDaemon returns a fixture with one daemon that has all services and the given
// change mode.
func oneDaemon(t *testing.T, mode v1.ChangeMode, services ...string) *fixture {
	r := newFixture(t)
	r.driver = newFakeDriver(services...)
	r.cfg.Probe = r.driver.probe
	r.daemon("mail", mode, services...)
	return r
}

const live = v1.ChangeMode_CHANGE_MODE_LIVE

func TestADrainAcceptsSessionsForAWhileThenRefusesThemAndThenEndsThem(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, m := startServing(t)
		r.driver.change("imap", func(s *fakeService) { s.sessions = 100 })
		next := set(8, "imap", draining)
		next.Assignments[0].DrainDelay, next.Assignments[0].DrainTimeout = durationpb.New(10*time.Second), durationpb.New(10*time.Minute)
		began := time.Now()
		m.sendSet(next)
		r.waitFor("imap drains", r.hasState("imap", isDraining))
		advance(8 * time.Second)
		if r.driver.state("imap").draining {
			t.Fatal("new sessions were refused before the delay was over")
		}
		r.waitFor("new sessions are refused", func() bool { return r.driver.state("imap").draining })
		advance(time.Until(began.Add(9 * time.Minute)))
		if left := r.driver.state("imap").sessions; left != 100 {
			t.Fatalf("%d of 100 sessions are left long before the deadline", left)
		}
		// Near the end of the drain the sessions are closed one by one.
		var left []uint32
		for r.hasState("imap", isDraining)() {
			left = append(left, r.driver.state("imap").sessions)
			advance(5 * time.Second)
		}
		steps := 0
		for i := range left[1:] {
			if fell := left[i] - left[i+1]; fell > 40 {
				t.Fatalf("%d sessions ended at once: %v", fell, left)
			} else if fell > 0 {
				steps++
			}
		}
		if steps < 4 || time.Since(began) > 10*time.Minute+15*time.Second {
			t.Fatalf("after %s: %v", time.Since(began), left)
		}
	})
}

// The drain delay must not shorten the time that sessions get. DNS may still
// name the node during the delay.
func TestSessionsHaveTheirWholeTimeAfterALongDelay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, m := startServing(t)
		r.driver.change("imap", func(s *fakeService) { s.sessions = 100 })
		next := set(8, "imap", draining)
		next.Assignments[0].DrainDelay, next.Assignments[0].DrainTimeout = durationpb.New(10*time.Minute), durationpb.New(5*time.Minute)
		m.sendSet(next)
		advance(9 * time.Minute)
		if now := r.driver.state("imap"); now.draining || now.sessions != 100 {
			t.Fatalf("before the delay is over: %+v", now)
		}
		advance(5 * time.Minute)
		if now := r.driver.state("imap"); !now.draining || now.sessions != 100 {
			t.Fatalf("a minute before the end: %+v", now)
		}
		r.waitFor("imap is drained", r.hasState("imap", isDrained))
	})
}

func TestADaemonWithAQueueOfItsOwnRunsUntilItIsEmptyWhateverAskedForTheStop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := oneDaemon(t, live, "smtp-inbound", "smtp-outbound")
		m := r.net.member(t, "127.0.0.1:1")
		m.sendSet(set(7, "smtp-inbound", serving, "smtp-outbound", serving))
		r.start()
		r.waitFor("both serve", func() bool {
			return r.hasState("smtp-inbound", isServing)() && r.hasState("smtp-outbound", isServing)()
		})
		r.driver.change("smtp-inbound", func(s *fakeService) { s.queued = 12 })
		// If one of the two services stops, the other one delivers the queue.
		m.sendSet(set(8, "smtp-outbound", serving))
		r.waitFor("smtp-inbound is stopped", r.hasState("smtp-inbound", isStopped))
		for _, ask := range []*v1.AssignmentSet{set(9, "smtp-outbound", draining), set(10)} {
			m.sendSet(ask)
			r.waitFor("it is held", func() bool { _, g := r.agent.Held(); return g == ask.GetGeneration() })
			advance(time.Hour)
			got := r.report("smtp-outbound")
			if !r.driver.state("smtp-outbound").running || got.GetState() != isDraining || got.GetQueuedMessages() != 12 {
				t.Fatalf("generation %d: %v", ask.GetGeneration(), got)
			}
		}
		// The same must work after a restart of the host.
		r.stop()
		r.driver.crash("smtp-outbound")
		r.start()
		r.waitFor("it delivers again", func() bool {
			return r.driver.state("smtp-outbound").running && r.hasState("smtp-outbound", isDraining)()
		})
		before := m.count()
		r.driver.change("smtp-inbound", func(s *fakeService) { s.queued = 0 })
		r.waitFor("it is stopped", r.hasState("smtp-outbound", isStopped))
		for _, beat := range m.heartbeatsFrom(before) {
			for _, report := range beat.GetReports() {
				if report.GetState() == isDraining && report.QueuedMessages == nil {
					t.Errorf("nobody counted while it was being stopped: %v", report)
				}
			}
		}
	})
}

// The agent was killed, or a newer set arrived, while an old process was being stopped.
func TestAnInterruptedChangeIsFinishedEvenIfAllModesMatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, _ := startServing(t)
		r.stop()
		r.driver.change("imap", func(s *fakeService) { s.unfinished = true })
		r.start()
		r.waitFor("it is finished", func() bool { return !r.driver.state("imap").unfinished })
	})
}

func TestADaemonThatDiedWithAnEmptyQueueIsNotStartedForIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newFixture(t, "smtp-inbound")
		r.driver.countsDead = true
		m := r.net.member(t, "127.0.0.1:1")
		m.sendSet(set(7, "smtp-inbound", serving))
		r.start()
		r.waitFor("it serves", r.hasState("smtp-inbound", isServing))
		m.sendSet(set(8, "smtp-inbound", draining))
		r.waitFor("it is drained", r.hasState("smtp-inbound", isDrained))
		r.stop()
		r.driver.crash("smtp-inbound")
		r.start()
		advance(time.Hour)
		if starts := r.driver.state("smtp-inbound").starts; starts != 1 {
			t.Fatalf("started %d times", starts)
		}
	})
}

func TestNobodyWaitsForAQueueInASharedStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newFixture(t, "smtp-outbound")
		r.cfg.Daemons[0].Storage = "store-1"
		r.driver.change("smtp-outbound", func(s *fakeService) { s.queued = 12 })
		m := r.net.member(t, "127.0.0.1:1")
		m.sendSet(set(7, "smtp-outbound", serving))
		r.start()
		r.waitFor("it serves", r.hasState("smtp-outbound", isServing))
		m.sendSet(set(8, "smtp-outbound", draining))
		r.waitFor("it is drained", r.hasState("smtp-outbound", isDrained))
		m.sendSet(set(9))
		r.waitFor("it is stopped", r.hasState("smtp-outbound", isStopped))
	})
}

func TestARemovedServiceLeavesTheOthersOfItsDaemonAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := oneDaemon(t, live, "imap", "jmap", "webdav")
		m := r.net.member(t, "127.0.0.1:1")
		m.sendSet(set(7, "imap", serving, "jmap", serving))
		r.start()
		r.waitFor("both serve", func() bool { return r.hasState("imap", isServing)() && r.hasState("jmap", isServing)() })
		from := m.count()
		m.sendSet(set(8, "imap", serving, "jmap", draining, "webdav", serving))
		r.waitFor("jmap is drained", r.hasState("jmap", isDrained))
		m.sendSet(set(9, "imap", serving, "webdav", serving))
		r.waitFor("jmap is stopped", r.hasState("jmap", isStopped))
		advance(time.Minute)
		neverBut(t, m, from, "imap", isServing)
		if got := r.driver.callLog(); got != "start imap, start jmap, close jmap, start webdav, stop jmap" {
			t.Fatalf("calls: %s", got)
		}
	})
}

func TestADaemonThatRunsAlreadyIsTakenOverOnceForAllOfItsServices(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := oneDaemon(t, live, "imap", "jmap", "webdav")
		r.cfg.Claims.Mode = observes
		for _, s := range []string{"imap", "jmap", "webdav"} {
			r.driver.change(s, func(s *fakeService) { s.adoptable = true })
		}
		m := r.net.member(t, "127.0.0.1:1")
		m.sendSet(observed(7, "imap", serving, "jmap", serving))
		r.start()
		r.waitFor("webdav is seen, which no set asks for", r.hasState("webdav", isServing))
		advance(time.Hour)
		if got := r.driver.callLog(); got != "" {
			t.Fatalf("before the node was handed over: %s", got)
		}
		from := m.count()
		m.sendSet(set(8, "imap", serving, "jmap", serving))
		r.waitFor("the unassigned service stops", r.hasState("webdav", isStopped))
		neverBut(t, m, from, "imap", isServing)
		neverBut(t, m, from, "jmap", isServing)
		if got := r.driver.callLog(); got != "adopt imap, adopt jmap, adopt webdav, stop webdav" {
			t.Fatalf("calls: %s", got)
		}
	})
}

func TestAFreezeOfOneServiceKeepsADaemonThatWouldHaveToRestart(t *testing.T) {
	for name, mode := range map[string]v1.ChangeMode{"restart": v1.ChangeMode_CHANGE_MODE_RESTART, "overlap": v1.ChangeMode_CHANGE_MODE_OVERLAP} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := oneDaemon(t, mode, "imap", "jmap")
				m := r.net.member(t, "127.0.0.1:1")
				m.sendSet(set(7, "imap", serving))
				r.start()
				r.waitFor("imap serves", r.hasState("imap", isServing))
				m.sendSet(frozenFor(set(8, "imap", serving, "jmap", serving), time.Hour, false, "imap"))
				r.waitFor("the set is held", func() bool { _, g := r.agent.Held(); return g == 8 })
				advance(55 * time.Minute)
				if got := r.report("jmap"); r.driver.callLog() != "start imap" || got.GetState() != isStopped || !strings.Contains(got.GetDetail(), "power test") {
					t.Fatalf("calls: %s; jmap: %v", r.driver.callLog(), got)
				}
				r.waitFor("after its end jmap serves", r.hasState("jmap", isServing))
			})
		})
	}
}

func TestNeverStopKeepsADaemonThatWouldHaveToRestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := oneDaemon(t, v1.ChangeMode_CHANGE_MODE_RESTART, "imap", "jmap")
		r.cfg.NeverStop = []string{"imap"}
		m := r.net.member(t, "127.0.0.1:1")
		m.sendSet(set(7, "imap", serving))
		r.start()
		r.waitFor("imap serves", r.hasState("imap", isServing))
		from := m.count()
		m.sendSet(set(8, "imap", serving, "jmap", serving))
		advance(time.Hour)
		neverBut(t, m, from, "imap", isServing)
		if got := r.report("jmap"); r.driver.callLog() != "start imap" || !strings.Contains(got.GetDetail(), "never_stop") {
			t.Fatalf("calls: %s; jmap: %v", r.driver.callLog(), got)
		}
	})
}

func TestAFailedStartIsTriedAgainAtOnceWhereAnOperatorAsksForIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newFixture(t, "imap")
		r.driver.change("imap", func(s *fakeService) { s.foreign = true })
		m := r.net.member(t, "127.0.0.1:1")
		ask := set(7, "imap", serving)
		m.sendSet(ask)
		r.start()
		advance(20 * time.Minute)
		got := r.report("imap")
		if wait := time.Until(got.GetRetryTime().AsTime()); got.GetState() != isFailing || wait < 0 || wait > worker.LongestBackoff {
			t.Fatalf("imap: %v", got)
		}
		r.waitFor("a try", func() bool { return time.Until(r.report("imap").GetRetryTime().AsTime()) > 20*time.Second })
		r.driver.change("imap", func(s *fakeService) { s.foreign = false })
		again := set(8, "imap", serving)
		again.Assignments[0].RetryTime = timestamppb.Now()
		began := time.Now()
		m.sendSet(again)
		r.waitFor("imap serves", r.hasState("imap", isServing))
		if took := time.Since(began); took > 5*time.Second {
			t.Fatalf("it waited for %s", took)
		}
	})
}
