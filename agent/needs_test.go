package agent

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"roster/agent/daemon"
	"roster/agent/daemon/builtin"
	v1 "roster/proto/roster/v1"
)

// idleFixture has the daemons a, b and c, each with a service of its name and no port.
func idleFixture(t *testing.T) (r *fixture, running func() string) {
	r = newFixture(t)
	names := []string{"a", "b", "c"}
	for _, name := range names {
		r.daemon(name, live, name).Services[0].Endpoints = nil
		driver, err := builtin.New(daemon.Spec{Name: name, Services: []*v1.ServiceClaim{{Name: name}}})
		if err != nil {
			t.Fatal(err)
		}
		r.cfg.Drivers[name] = driver
	}
	return r, func() string {
		return strings.Join(slices.DeleteFunc(slices.Clone(names), func(name string) bool {
			o, _ := r.cfg.Drivers[name].Observe(t.Context())
			return !o.Running
		}), "")
	}
}

func TestANeededDaemonRunsWithoutServing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, running := idleFixture(t)
		r.cfg.Daemons[0].Needs, r.cfg.Daemons[1].Needs = []string{"b"}, []string{"c"}
		m := r.net.member(t, "127.0.0.1:1")
		m.sendSet(set(1, "c", serving))
		r.start()
		r.waitFor("c serves", r.hasState("c", isServing))
		ended := r.cfg.Drivers["c"].(daemon.Watcher).Ended()

		m.sendSet(set(2, "a", serving))
		r.waitFor("a serves", r.hasState("a", isServing))
		advance(time.Minute)
		if running() != "abc" || !r.hasState("b", isStopped)() || !r.hasState("c", isStopped)() {
			t.Fatalf("running: %s; %v", running(), r.agent.Reports())
		}
		select {
		case <-ended:
			t.Fatal("c was stopped meanwhile")
		default:
		}
		m.sendSet(set(3))
		r.waitFor("all are stopped", func() bool { return running() == "" })
	})
}

func TestKeepRunningStartsADaemonOnlyIfTheAgentMayChangeIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, running := idleFixture(t)
		r.cfg.Daemons[0].KeepRunning, r.cfg.Daemons[0].Needs = new(true), []string{"b"}
		m := r.net.member(t, "127.0.0.1:1")
		r.start()
		observe := set(1)
		observe.Observe = true
		for _, s := range []*v1.AssignmentSet{nil, observe} {
			m.sendSet(s)
			if advance(time.Minute); running() != "" {
				t.Fatalf("with the set %v, %s runs", s, running())
			}
		}
		m.sendSet(set(2))
		r.waitFor("a and b run", func() bool { return running() == "ab" && r.hasState("a", isStopped)() })
	})
}

// At boot, the agent may be faster than the operator's own unit.
func TestKeepRunningLeavesADaemonAloneThatRanWithoutRoster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newFixture(t, "smtp-inbound")
		r.cfg.Daemons[0].KeepRunning, r.driver.countsDead = new(true), true
		r.driver.change("smtp-inbound", func(s *fakeService) { s.adoptable, s.queued = true, 1 })
		r.net.member(t, "127.0.0.1:1").sendSet(set(1))
		r.start()
		advance(time.Minute)
		r.stop()
		r.driver.change("smtp-inbound", func(s *fakeService) { s.adoptable = false })
		r.start()
		advance(time.Minute)
		if calls := r.driver.callLog(); calls != "" || r.report("smtp-inbound").GetQueuedMessages() != 1 {
			t.Fatalf("calls: %s; %v", calls, r.agent.Reports())
		}
	})
}

func TestAMaintenanceReplacesDaemonsThatRunWithoutServing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, running := idleFixture(t)
		r.cfg.Daemons[0].KeepRunning, r.cfg.Daemons[0].Needs = new(true), []string{"b"}
		stopped := func(want bool) bool {
			return r.report("a").GetDaemonStopped() == want && r.report("b").GetDaemonStopped() == want && r.report("c").GetDaemonStopped() == want
		}
		m := r.net.member(t, "127.0.0.1:1")
		m.sendSet(set(1))
		r.start()
		r.waitFor("both are kept", func() bool { return running() == "ab" && stopped(false) })
		stop := set(2)
		stop.StopDaemons = true
		m.sendSet(stop)
		r.waitFor("all report their stop", func() bool { return stopped(true) })
		if advance(time.Minute); running() != "" {
			t.Fatalf("%s runs", running())
		}
		m.sendSet(set(3))
		r.waitFor("both run again", func() bool { return running() == "ab" && stopped(false) })
	})
}

func TestOnADrainedNodeOnlyWorkStartsADaemon(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, running := idleFixture(t)
		r.cfg.Daemons[0].KeepRunning, r.cfg.Daemons[0].Needs = new(true), []string{"b"}
		operatorStops := func(name string) {
			if err := r.cfg.Drivers[name].Set(t.Context(), nil); err != nil {
				t.Fatal(err)
			}
		}
		staysAt := func(want string) {
			t.Helper()
			if advance(2 * time.Minute); running() != want {
				t.Fatalf("%q runs, want %q", running(), want)
			}
		}
		withDrain := func(s *v1.AssignmentSet) *v1.AssignmentSet {
			s.Drain = true
			return s
		}
		m := r.net.member(t, "127.0.0.1:1")
		m.sendSet(withDrain(set(1, "a", serving))) // the drain waits for a floor
		r.start()
		staysAt("ab")
		operatorStops("b")
		staysAt("ab")

		m.sendSet(withDrain(set(2)))
		staysAt("ab")
		operatorStops("b")
		staysAt("a")
		operatorStops("a")
		staysAt("")

		m.sendSet(set(2)) // the end of a drain does not raise the generation
		staysAt("ab")
	})
}
