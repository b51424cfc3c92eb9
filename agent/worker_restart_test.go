package agent

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	v1 "roster/proto/roster/v1"
)

// newRestartFixture returns a fixture with all services in one daemon. As in a real daemon,
// each start or stop interrupts all services for a while.
func newRestartFixture(t *testing.T, services ...string) *fixture {
	r := newFixture(t)
	r.driver = newFakeDriver(services...)
	r.cfg.Probe = r.driver.probe
	r.daemon("mail", v1.ChangeMode_CHANGE_MODE_RESTART, services...)
	r.driver.before = func(_ context.Context, verb, service string) error {
		if verb != "start" && verb != "stop" {
			return nil
		}
		time.Sleep(500 * time.Millisecond) // it is prepared first
		for _, s := range services {
			if s != service {
				r.driver.change(s, func(f *fakeService) { f.mute = true })
				time.AfterFunc(2*time.Second, func() { r.driver.change(s, func(f *fakeService) { f.mute = false }) })
			}
		}
		return nil
	}
	return r
}

func TestNoHeartbeatSaysThatAServiceServesUnderASetThatRestartsIt(t *testing.T) {
	for name, next := range map[string]*v1.AssignmentSet{
		"a start": set(8, "imap", serving, "jmap", serving, "webdav", serving),
		"a stop":  set(8, "imap", serving),
		"both":    set(8, "imap", serving, "webdav", serving),
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newRestartFixture(t, "imap", "jmap", "webdav")
				m := r.net.member(t, "127.0.0.1:1")
				m.sendSet(set(7, "imap", serving, "jmap", serving))
				r.start()
				r.waitFor("imap and jmap serve", func() bool { return r.hasState("imap", isServing)() && r.hasState("jmap", isServing)() })
				advance(time.Minute)
				before := m.count()
				m.sendSet(next)
				r.waitFor("generation 8 is held", func() bool { return m.last().GetGeneration() == 8 })
				first := -1
				for i, h := range m.heartbeatsFrom(before) {
					if h.GetGeneration() == 8 && first < 0 {
						first = before + i
						for _, report := range h.GetReports() {
							if report.GetService() == "imap" && report.GetState() == isServing {
								t.Error("the first heartbeat of generation 8 says that imap, which it restarts, serves")
							}
						}
					}
				}
				r.waitFor("imap serves again", func() bool { return r.hasState("imap", isServing)() && m.last().GetGeneration() == 8 })
				if !r.driver.state("imap").running || r.driver.state("imap").mute {
					t.Fatal("imap was said to serve while it did not answer")
				}
			})
		})
	}
}

func TestARestartedServiceServesOnlyAfterItAnswers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRestartFixture(t, "imap", "jmap")
		m := r.net.member(t, "127.0.0.1:1")
		m.sendSet(set(7, "imap", serving))
		r.start()
		r.waitFor("imap serves", r.hasState("imap", isServing))
		advance(time.Minute)
		m.sendSet(set(8, "imap", serving, "jmap", serving))
		r.waitFor("imap is restarted", r.hasState("imap", isStarting))
		began := time.Now()
		r.waitFor("imap serves again", r.hasState("imap", isServing))
		if took := time.Since(began); took < 1900*time.Millisecond {
			t.Fatalf("it was said to serve after %s of a restart of two seconds", took)
		}
	})
}

func TestATaskThatWasTakenBackIsNeverCarriedOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRestartFixture(t, "imap", "jmap")
		m := r.net.member(t, "127.0.0.1:1")
		m.sendSet(set(7, "imap", serving))
		r.start()
		r.waitFor("imap serves", r.hasState("imap", isServing))
		entered, leave := make(chan struct{}), make(chan struct{})
		r.driver.before = func(_ context.Context, verb, service string) error {
			if verb == "start" && service == "jmap" {
				close(entered)
				<-leave // it ignores its context
			}
			return nil
		}
		// jmap starts slowly. Meanwhile a new set stops imap, and the next one
		// keeps it.
		m.sendSet(set(8, "imap", serving, "jmap", serving))
		<-entered
		m.sendSet(set(9, "jmap", serving))
		advance(10 * time.Second)
		m.sendSet(set(10, "imap", serving, "jmap", serving))
		advance(time.Second)
		close(leave)
		r.waitFor("imap serves", r.hasState("imap", isServing))
		if got := r.driver.state("imap"); !got.running || got.starts != 1 {
			t.Fatalf("%+v; calls: %s", got, r.driver.callLog())
		}
	})
}

func TestAtTheMomentOfActingTheGoalIsComparedAgain(t *testing.T) {
	r := newFixture(t, "imap")
	a, err := New(r.cfg)
	if err != nil {
		t.Fatal(err)
	}
	w, err := a.openDaemon(r.cfg.Daemons[0], nil, a.workerHost())
	if err != nil {
		t.Fatal(err)
	}
	if err := a.link.Accept(set(7, "imap", serving), false); err != nil {
		t.Fatal(err)
	}
	goal, _ := a.held.GoalOf("imap")
	if err := a.link.Accept(set(8), false); err != nil {
		t.Fatal(err)
	}
	if w.Step(t.Context(), goal); r.driver.callLog() != "" {
		t.Fatalf("acted on generation 7 while 8 is held: %s", r.driver.callLog())
	}
}

func TestADrainDoesNotDelayOtherServicesOfARestartingDaemon(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRestartFixture(t, "imap", "jmap")
		m := r.net.member(t, "127.0.0.1:1")
		m.sendSet(set(7, "imap", serving))
		r.start()
		r.waitFor("imap serves", r.hasState("imap", isServing))
		r.driver.change("imap", func(s *fakeService) { s.sessions = 1 })
		began := time.Now()
		m.sendSet(set(8, "imap", draining, "jmap", serving))
		r.waitFor("jmap serves", r.hasState("jmap", isServing))
		if took := time.Since(began); took > 10*time.Second {
			t.Fatalf("it took %s", took)
		}
		// The same must work after a restart during the drain.
		r.stop()
		began = time.Now()
		r.start()
		r.waitFor("jmap serves", r.hasState("jmap", isServing))
		if took := time.Since(began); took > 10*time.Second {
			t.Fatalf("after a restart it took %s", took)
		}
	})
}

// After a host has booted, one daemon may take minutes to start. Members write an agent's
// reports only when each service has a state.
func TestASlowStartDoesNotHideTheOtherServices(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newFixture(t, "imap", "pop3", "submission")
		r.cfg.Daemons = nil
		r.daemon("cyrus", v1.ChangeMode_CHANGE_MODE_LIVE, "imap", "pop3")
		r.daemon("postfix", v1.ChangeMode_CHANGE_MODE_LIVE, "submission")
		m := r.net.member(t, "127.0.0.1:1")
		m.sendSet(set(7, "imap", serving, "submission", serving))
		r.start()
		r.waitFor("all serve", func() bool { return r.hasState("imap", isServing)() && r.hasState("submission", isServing)() })
		r.stop()
		for _, s := range []string{"imap", "submission"} {
			r.driver.change(s, func(s *fakeService) { s.running = false; close(s.ended) })
		}
		r.driver.before = func(ctx context.Context, _, service string) error {
			if service == "imap" {
				<-ctx.Done()
			}
			return nil
		}
		r.start()
		r.waitFor("submission serves", r.hasState("submission", isServing))
		for _, report := range r.agent.Reports() {
			if report.GetState() == v1.ServiceState_SERVICE_STATE_UNSPECIFIED {
				t.Errorf("%s has no state", report.GetService())
			}
		}
	})
}
