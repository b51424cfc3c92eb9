package agent

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	v1 "roster/proto/roster/v1"
)

// oneDaemon returns a rig with one daemon that has all services and the given
// change mode.
func oneDaemon(t *testing.T, mode v1.ChangeMode, services ...string) *rig {
	r := newRig(t)
	r.driver = newFake(services...)
	r.cfg.Probe = r.driver.probe
	r.daemon("mail", mode, services...)
	return r
}

const live = v1.ChangeMode_CHANGE_MODE_LIVE

func TestADrainAcceptsSessionsForAWhileThenRefusesThemAndThenEndsThem(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, "imap")
		m := r.net.member(t, "127.0.0.1:1")
		m.tell(set(7, "imap", serving))
		r.start()
		r.settle("imap serves", r.reads("imap", isServing))
		r.driver.change("imap", func(s *fakeService) { s.sessions = 100 })
		next := set(8, "imap", draining)
		next.Assignments[0].DrainDelay, next.Assignments[0].DrainTimeout = durationpb.New(10*time.Second), durationpb.New(10*time.Minute)
		began := time.Now()
		m.tell(next)
		r.settle("imap drains", r.reads("imap", isDraining))
		while(8 * time.Second)
		if r.driver.look("imap").draining {
			t.Fatal("new sessions were refused before the delay was over")
		}
		r.settle("new sessions are refused", func() bool { return r.driver.look("imap").draining })
		while(time.Until(began.Add(9 * time.Minute)))
		if left := r.driver.look("imap").sessions; left != 100 {
			t.Fatalf("%d of 100 sessions are left long before the deadline", left)
		}
		// Near the end of the drain the sessions are closed one by one.
		var left []uint32
		for r.reads("imap", isDraining)() {
			left = append(left, r.driver.look("imap").sessions)
			while(5 * time.Second)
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
		r := newRig(t, "imap")
		m := r.net.member(t, "127.0.0.1:1")
		m.tell(set(7, "imap", serving))
		r.start()
		r.settle("imap serves", r.reads("imap", isServing))
		r.driver.change("imap", func(s *fakeService) { s.sessions = 100 })
		next := set(8, "imap", draining)
		next.Assignments[0].DrainDelay, next.Assignments[0].DrainTimeout = durationpb.New(10*time.Minute), durationpb.New(5*time.Minute)
		m.tell(next)
		while(9 * time.Minute)
		if now := r.driver.look("imap"); now.draining || now.sessions != 100 {
			t.Fatalf("before the delay is over: %+v", now)
		}
		while(5 * time.Minute)
		if now := r.driver.look("imap"); !now.draining || now.sessions != 100 {
			t.Fatalf("a minute before the end: %+v", now)
		}
		r.settle("imap is drained", r.reads("imap", isDrained))
	})
}

func TestADaemonWithAQueueOfItsOwnRunsUntilItIsEmptyWhateverAskedForTheStop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := oneDaemon(t, live, "smtp-inbound", "smtp-outbound")
		m := r.net.member(t, "127.0.0.1:1")
		m.tell(set(7, "smtp-inbound", serving, "smtp-outbound", serving))
		r.start()
		r.settle("both serve", func() bool { return r.reads("smtp-inbound", isServing)() && r.reads("smtp-outbound", isServing)() })
		r.driver.change("smtp-inbound", func(s *fakeService) { s.queued = 12 })
		// If one of the two services stops, the other one delivers the queue.
		m.tell(set(8, "smtp-outbound", serving))
		r.settle("smtp-inbound is stopped", r.reads("smtp-inbound", isStopped))
		for _, ask := range []*v1.AssignmentSet{set(9, "smtp-outbound", draining), set(10)} {
			m.tell(ask)
			r.settle("it is held", func() bool { _, g := r.agent.Held(); return g == ask.GetGeneration() })
			while(time.Hour)
			got := r.report("smtp-outbound")
			if !r.driver.look("smtp-outbound").running || got.GetState() != isDraining || got.GetQueuedMessages() != 12 {
				t.Fatalf("generation %d: %v", ask.GetGeneration(), got)
			}
		}
		// The same must work after a restart of the host.
		r.stop()
		r.driver.crash("smtp-outbound")
		r.start()
		r.settle("it delivers again", func() bool { return r.driver.look("smtp-outbound").running && r.reads("smtp-outbound", isDraining)() })
		before := m.count()
		r.driver.change("smtp-inbound", func(s *fakeService) { s.queued = 0 })
		r.settle("it is stopped", r.reads("smtp-outbound", isStopped))
		for _, beat := range m.beats(before) {
			for _, report := range beat.GetReports() {
				if report.GetState() == isDraining && report.QueuedMessages == nil {
					t.Errorf("nobody counted while it was being stopped: %v", report)
				}
			}
		}
	})
}

// The agent was killed, or a newer set arrived, while an old process was being stopped.
func TestWhatACutOffChangeLeftIsFinishedThoughAllServicesAreAsWanted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, "imap")
		m := r.net.member(t, "127.0.0.1:1")
		m.tell(set(7, "imap", serving))
		r.start()
		r.settle("imap serves", r.reads("imap", isServing))
		r.stop()
		r.driver.change("imap", func(s *fakeService) { s.unfinished = true })
		r.start()
		r.settle("it is finished", func() bool { return !r.driver.look("imap").unfinished })
	})
}

func TestADaemonThatDiedWithAnEmptyQueueIsNotStartedForIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, "smtp-inbound")
		r.driver.countsDead = true
		m := r.net.member(t, "127.0.0.1:1")
		m.tell(set(7, "smtp-inbound", serving))
		r.start()
		r.settle("it serves", r.reads("smtp-inbound", isServing))
		m.tell(set(8, "smtp-inbound", draining))
		r.settle("it is drained", r.reads("smtp-inbound", isDrained))
		r.stop()
		r.driver.crash("smtp-inbound")
		r.start()
		while(time.Hour)
		if starts := r.driver.look("smtp-inbound").starts; starts != 1 {
			t.Fatalf("started %d times", starts)
		}
	})
}

func TestNobodyWaitsForAQueueInASharedStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, "smtp-outbound")
		r.cfg.Daemons[0].Storage = "store-1"
		r.driver.change("smtp-outbound", func(s *fakeService) { s.queued = 12 })
		m := r.net.member(t, "127.0.0.1:1")
		m.tell(set(7, "smtp-outbound", serving))
		r.start()
		r.settle("it serves", r.reads("smtp-outbound", isServing))
		m.tell(set(8, "smtp-outbound", draining))
		r.settle("it is drained", r.reads("smtp-outbound", isDrained))
		m.tell(set(9))
		r.settle("it is stopped", r.reads("smtp-outbound", isStopped))
	})
}

func TestARemovedServiceLeavesTheOthersOfItsDaemonAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := oneDaemon(t, live, "imap", "jmap", "webdav")
		m := r.net.member(t, "127.0.0.1:1")
		m.tell(set(7, "imap", serving, "jmap", serving))
		r.start()
		r.settle("both serve", func() bool { return r.reads("imap", isServing)() && r.reads("jmap", isServing)() })
		from := m.count()
		m.tell(set(8, "imap", serving, "jmap", draining, "webdav", serving))
		r.settle("jmap is drained", r.reads("jmap", isDrained))
		m.tell(set(9, "imap", serving, "webdav", serving))
		r.settle("jmap is stopped", r.reads("jmap", isStopped))
		while(time.Minute)
		neverBut(t, m, from, "imap", isServing)
		if got := r.driver.said(); got != "start imap, start jmap, close jmap, start webdav, stop jmap" {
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
		m.tell(observed(7, "imap", serving, "jmap", serving))
		r.start()
		r.settle("webdav is seen, which no set asks for", r.reads("webdav", isServing))
		while(time.Hour)
		if got := r.driver.said(); got != "" {
			t.Fatalf("before the node was handed over: %s", got)
		}
		from := m.count()
		m.tell(set(8, "imap", serving, "jmap", serving))
		r.settle("what nobody asks for is closed", r.reads("webdav", isStopped))
		neverBut(t, m, from, "imap", isServing)
		neverBut(t, m, from, "jmap", isServing)
		if got := r.driver.said(); got != "adopt imap, adopt jmap, adopt webdav, stop webdav" {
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
				m.tell(set(7, "imap", serving))
				r.start()
				r.settle("imap serves", r.reads("imap", isServing))
				m.tell(frozenFor(set(8, "imap", serving, "jmap", serving), time.Hour, false, "imap"))
				r.settle("the set is held", func() bool { _, g := r.agent.Held(); return g == 8 })
				while(55 * time.Minute)
				if got := r.report("jmap"); r.driver.said() != "start imap" || got.GetState() != isStopped || !strings.Contains(got.GetDetail(), "power test") {
					t.Fatalf("calls: %s; jmap: %v", r.driver.said(), got)
				}
				r.settle("after its end jmap serves", r.reads("jmap", isServing))
			})
		})
	}
}

func TestNeverStopKeepsADaemonThatWouldHaveToRestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := oneDaemon(t, v1.ChangeMode_CHANGE_MODE_RESTART, "imap", "jmap")
		r.cfg.NeverStop = []string{"imap"}
		m := r.net.member(t, "127.0.0.1:1")
		m.tell(set(7, "imap", serving))
		r.start()
		r.settle("imap serves", r.reads("imap", isServing))
		from := m.count()
		m.tell(set(8, "imap", serving, "jmap", serving))
		while(time.Hour)
		neverBut(t, m, from, "imap", isServing)
		if got := r.report("jmap"); r.driver.said() != "start imap" || !strings.Contains(got.GetDetail(), "never_stop") {
			t.Fatalf("calls: %s; jmap: %v", r.driver.said(), got)
		}
	})
}

func TestAFailedStartIsTriedAgainAtOnceWhereAnOperatorAsksForIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, "imap")
		r.driver.change("imap", func(s *fakeService) { s.foreign = true })
		m := r.net.member(t, "127.0.0.1:1")
		ask := set(7, "imap", serving)
		m.tell(ask)
		r.start()
		while(20 * time.Minute)
		got := r.report("imap")
		if wait := time.Until(got.GetRetryTime().AsTime()); got.GetState() != isFailing || wait < 0 || wait > longestBackoff {
			t.Fatalf("imap: %v", got)
		}
		r.settle("a try", func() bool { return time.Until(r.report("imap").GetRetryTime().AsTime()) > 20*time.Second })
		r.driver.change("imap", func(s *fakeService) { s.foreign = false })
		again := set(8, "imap", serving)
		again.Assignments[0].RetryTime = timestamppb.Now()
		began := time.Now()
		m.tell(again)
		r.settle("imap serves", r.reads("imap", isServing))
		if took := time.Since(began); took > 5*time.Second {
			t.Fatalf("it waited for %s", took)
		}
	})
}

func TestAQueueIsEmptyWhereTwoLooksInARowSaySo(t *testing.T) {
	w := &worker{}
	const unknown = -1
	for i, c := range []struct{ counted, want int }{{0, unknown}, {0, 0}, {12, 12}, {0, 12}, {11, 11}, {unknown, unknown}, {0, unknown}, {0, 0}} {
		var counted *uint32
		if c.counted != unknown {
			counted = new(uint32(c.counted))
		}
		got := unknown
		if n := w.confirmedQueueLength(counted); n != nil {
			got = int(*n)
		}
		if got != c.want {
			t.Errorf("look %d: %d messages, want %d", i+1, got, c.want)
		}
	}
}
