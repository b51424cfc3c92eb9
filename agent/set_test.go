package agent

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"roster/agent/daemon"
	"roster/agent/link/setfile"
	"roster/integration/rig/require"
	v1 "roster/proto/roster/v1"
)

const (
	isServing  = v1.ServiceState_SERVICE_STATE_SERVING
	isStopped  = v1.ServiceState_SERVICE_STATE_STOPPED
	isStarting = v1.ServiceState_SERVICE_STATE_STARTING
	isFailing  = v1.ServiceState_SERVICE_STATE_FAILING
	isDraining = v1.ServiceState_SERVICE_STATE_DRAINING
	isDrained  = v1.ServiceState_SERVICE_STATE_DRAINED
)

func TestASetIsAppliedAndReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newFixture(t, "imap", "jmap")
		m := r.net.member(t, "127.0.0.1:1")
		m.sendSet(set(7, "imap", serving))
		r.start()
		r.waitFor("imap serves", func() bool {
			h := m.last()
			return h.GetGeneration() == 7 && len(h.GetReports()) == 2 &&
				h.GetReports()[0].GetState() == isServing && h.GetReports()[1].GetState() == isStopped
		})
		m.sendSet(set(8, "imap", draining, "jmap", serving))
		r.waitFor("imap is drained, jmap serves", func() bool {
			return r.hasState("imap", isDrained)() && r.hasState("jmap", isServing)()
		})
		m.sendSet(set(9, "jmap", serving))
		r.waitFor("imap is stopped", r.hasState("imap", isStopped))
		if r.driver.state("imap").running {
			t.Fatal("imap runs on")
		}
		if got := r.driver.callLog(); got != "start imap, close imap, start jmap, stop imap" &&
			got != "start imap, start jmap, close imap, stop imap" {
			t.Fatalf("calls: %s", got)
		}
	})
}

func TestAnOlderSetIsNeverActedOn(t *testing.T) {
	for name, older := range map[string]*v1.AssignmentSet{
		"of an older generation": set(6, "jmap", serving),
		"of an older epoch":      {Epoch: 0, Generation: 90, Assignments: set(90, "jmap", serving).GetAssignments()},
		"that is empty":          set(6),
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newFixture(t, "imap", "jmap")
				m := r.net.member(t, "127.0.0.1:1")
				m.sendSet(set(7, "imap", serving))
				r.start()
				r.waitFor("imap serves", r.hasState("imap", isServing))
				m.sendSet(older)
				advance(time.Minute)
				if got := r.driver.callLog(); got != "start imap" {
					t.Fatalf("calls: %s", got)
				}
				if epoch, generation := r.agent.Held(); epoch != 1 || generation != 7 {
					t.Fatalf("holds epoch %d generation %d", epoch, generation)
				}
			})
		})
	}
}

func TestANewerEpochWinsOverAHigherGeneration(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newFixture(t, "imap", "jmap")
		m := r.net.member(t, "127.0.0.1:1")
		m.sendSet(set(700, "imap", serving))
		r.start()
		r.waitFor("imap serves", r.hasState("imap", isServing))
		next := set(2, "jmap", serving)
		next.Epoch = 2
		m.sendSet(next)
		r.waitFor("jmap serves", r.hasState("jmap", isServing))
		r.waitFor("imap is stopped", r.hasState("imap", isStopped))
	})
}

func TestAnEmptySetIsIgnoredUnlessMarkedEmpty(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, m := startServing(t)
		m.sendSet(&v1.AssignmentSet{Epoch: 1, Generation: 8})
		advance(time.Minute)
		if !r.driver.state("imap").running {
			t.Fatal("an empty list stopped imap")
		}
		if _, generation := r.agent.Held(); generation != 7 {
			t.Fatalf("holds generation %d", generation)
		}
		m.sendSet(set(9))
		r.waitFor("imap is stopped", func() bool { return !r.driver.state("imap").running })
	})
}

func TestWithoutASetNothingIsTouched(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newFixture(t, "imap", "jmap")
		// imap still runs from an earlier agent process whose cached set was
		// lost.
		r.driver.change("imap", func(s *fakeService) { s.running, s.ended = true, make(chan struct{}) })
		r.net.member(t, "127.0.0.1:1")
		r.start()
		r.waitFor("imap is reported", r.hasState("imap", isServing))
		advance(time.Hour)
		if got := r.driver.callLog(); got != "" {
			t.Fatalf("calls: %s", got)
		}
	})
}

func TestWhatRosterDidNotStartIsReportedAndNeverStopped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newFixture(t, "imap", "jmap")
		r.driver.change("imap", func(s *fakeService) { s.foreign = true })
		m := r.net.member(t, "127.0.0.1:1")
		m.sendSet(set(7, "jmap", serving))
		r.start()
		r.waitFor("jmap serves", r.hasState("jmap", isServing))
		r.waitFor("imap is reported", r.hasState("imap", isServing))
		if detail := r.report("imap").GetDetail(); !strings.Contains(detail, "did not start") {
			t.Fatalf("detail: %s", detail)
		}
		m.sendSet(set(8))
		r.waitFor("jmap is stopped", r.hasState("jmap", isStopped))
		advance(time.Minute)
		if got := r.driver.callLog(); got != "start jmap, stop jmap" {
			t.Fatalf("calls: %s", got)
		}
		// If the agent is asked to serve imap, it reports why it cannot.
		m.sendSet(set(9, "imap", serving))
		r.waitFor("imap fails", r.hasState("imap", isFailing))
		if detail := r.report("imap").GetDetail(); !strings.Contains(detail, daemon.ErrPortTaken.Error()) {
			t.Fatalf("detail: %s", detail)
		}
	})
}

func TestWithoutMembersTheHeldSetIsServedAfterARestart(t *testing.T) {
	require.Long(t)
	synctest.Test(t, func(t *testing.T) {
		r := newFixture(t, "imap", "jmap")
		m := r.net.member(t, "127.0.0.1:1")
		m.sendSet(set(7, "imap", serving))
		r.start()
		r.waitFor("imap serves", r.hasState("imap", isServing))
		m.stop()
		advance(time.Hour)
		if got := r.driver.callLog(); got != "start imap" {
			t.Fatalf("calls without members: %s", got)
		}
		r.stop()
		r.driver.crash("imap") // the host was restarted
		r.start()
		r.waitFor("imap serves", r.hasState("imap", isServing))
		if r.driver.state("jmap").starts != 0 || r.driver.state("imap").starts != 2 {
			t.Fatalf("calls: %s", r.driver.callLog())
		}
		if epoch, generation := r.agent.Held(); epoch != 1 || generation != 7 {
			t.Fatalf("holds epoch %d generation %d", epoch, generation)
		}
	})
}

func TestTheReturnOfTheMembersChangesNothing(t *testing.T) {
	require.Long(t)
	synctest.Test(t, func(t *testing.T) {
		r, m := startServing(t)
		m.stop()
		advance(time.Hour)
		back := r.net.member(t, "127.0.0.1:2")
		back.sendSet(set(7, "imap", serving))
		r.waitFor("heartbeats", func() bool { return back.count() > 3 })
		if got := r.driver.callLog(); got != "start imap" {
			t.Fatalf("calls: %s", got)
		}
		for _, h := range back.heartbeatsFrom(0) {
			if h.GetReports()[0].GetState() != isServing || h.GetGeneration() != 7 {
				t.Fatalf("a heartbeat said %v", h)
			}
		}
		if hello := back.receivedHellos()[0]; hello.GetClusterId() != clusterA || hello.GetGeneration() != 7 || hello.GetEpoch() != 1 {
			t.Fatalf("hello: %v", hello)
		}
	})
}

func TestARestartedAgentSaysAtOnceThatItServes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, m := startServing(t)
		r.stop()
		before := m.count()
		r.start() // the process continued to run
		r.waitFor("heartbeats", func() bool { return m.count() > before })
		if first := m.heartbeatsFrom(before)[0]; first.GetReports()[0].GetState() != isServing || first.GetGeneration() != 7 {
			t.Fatalf("the first heartbeat said %v", first)
		}
		if got := r.driver.callLog(); got != "start imap" {
			t.Fatalf("calls: %s", got)
		}
	})
}

func TestADamagedCacheChangesNothingUntilASetArrives(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newFixture(t, "imap", "jmap")
		m := r.net.member(t, "127.0.0.1:1")
		m.sendSet(set(7, "imap", serving))
		r.start()
		r.waitFor("imap serves", r.hasState("imap", isServing))
		m.stop()
		r.stop()
		path := filepath.Join(r.cfg.Dir, setfile.Name)
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		flipped := []byte(strings.Replace(string(text), "imap", "jmap", 1))
		if err := os.WriteFile(path, flipped, 0o600); err != nil {
			t.Fatal(err)
		}
		r.start()
		advance(time.Minute)
		if got := r.driver.callLog(); got != "start imap" {
			t.Fatalf("calls: %s", got)
		}
		back := r.net.member(t, "127.0.0.1:3")
		back.sendSet(set(7, "imap", serving))
		r.waitFor("the set is held again", func() bool { _, g := r.agent.Held(); return g == 7 })
	})
}

func TestASetIsOnDiskBeforeItIsActedOn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newFixture(t, "imap")
		m := r.net.member(t, "127.0.0.1:1")
		var kept []uint64
		r.driver.before = func(context.Context, string, string) error {
			cache, err := setfile.Read(filepath.Join(r.cfg.Dir, setfile.Name))
			if err != nil {
				return err
			}
			kept = append(kept, cache.Set.GetGeneration())
			return nil
		}
		m.sendSet(set(7, "imap", serving))
		r.start()
		r.waitFor("imap serves", r.hasState("imap", isServing))
		m.sendSet(set(8))
		r.waitFor("imap is stopped", r.hasState("imap", isStopped))
		if len(kept) != 2 || kept[0] != 7 || kept[1] != 8 {
			t.Fatalf("on disk when the driver was called: generations %v", kept)
		}
	})
}

func TestASlowDrainDelaysNoOtherService(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newFixture(t, "imap", "jmap")
		m := r.net.member(t, "127.0.0.1:1")
		m.sendSet(set(7, "imap", serving))
		r.start()
		r.waitFor("imap serves", r.hasState("imap", isServing))
		r.driver.change("imap", func(s *fakeService) { s.sessions = 3 })
		m.sendSet(set(8, "imap", draining, "jmap", serving))
		r.waitFor("jmap serves", r.hasState("jmap", isServing))
		if !r.hasState("imap", isDraining)() {
			t.Fatalf("imap: %v", r.report("imap"))
		}
		advance(10 * time.Second)
		if got := r.report("imap"); got.GetState() != isDraining || got.GetSessions() != 3 {
			t.Fatalf("imap: %v", got)
		}
		began := time.Now()
		r.waitFor("the drain's bound passes", r.hasState("imap", isDrained))
		if time.Since(began) > time.Minute {
			t.Fatalf("the bound of a minute took %s", time.Since(began))
		}
	})
}

func TestADrainThatIsTakenBackEndsAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, m := startServing(t)
		r.driver.change("imap", func(s *fakeService) { s.sessions = 1 })
		m.sendSet(set(8, "imap", draining))
		r.waitFor("imap drains", r.hasState("imap", isDraining))
		m.sendSet(set(9, "imap", serving))
		r.waitFor("imap serves", r.hasState("imap", isServing))
		if got := r.driver.state("imap"); got.starts != 1 || got.draining {
			t.Fatalf("%+v, calls: %s", got, r.driver.callLog())
		}
	})
}

func TestADrainGoesOnWhereAnEarlierAgentLeftIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, m := startServing(t)
		r.driver.change("imap", func(s *fakeService) { s.sessions = 1 })
		m.sendSet(set(8, "imap", draining))
		r.waitFor("imap drains", r.hasState("imap", isDraining))
		advance(40 * time.Second)
		r.stop()
		r.start()
		began := time.Now()
		r.waitFor("imap is drained", r.hasState("imap", isDrained))
		if took := time.Since(began); took > 25*time.Second {
			t.Fatalf("of a drain of a minute 20s were left, it took %s more", took)
		}
	})
}

func TestAnotherPoolTouchesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, m := startServing(t)
		next := set(8, "imap", serving)
		next.Assignments[0].Pool = "other"
		next.Assignments[0].DrainTimeout = durationpb.New(time.Hour)
		before := m.count()
		m.sendSet(next)
		r.waitFor("generation 8 is reported", func() bool { return m.last().GetGeneration() == 8 })
		for _, h := range m.heartbeatsFrom(before) {
			if h.GetReports()[0].GetState() != isServing {
				t.Fatalf("a heartbeat said %v", h)
			}
		}
		if got := r.driver.callLog(); got != "start imap" {
			t.Fatalf("calls: %s", got)
		}
	})
}
