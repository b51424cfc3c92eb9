package agent

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
	"unicode/utf8"

	"google.golang.org/protobuf/types/known/durationpb"

	v1 "roster/proto/roster/v1"
)

// frost creates the agent's freeze file.
func (r *rig) frost(text string) {
	r.t.Helper()
	if err := os.WriteFile(filepath.Join(r.cfg.Dir, freezeFile), []byte(text), 0o600); err != nil {
		r.t.Fatal(err)
	}
}

func (r *rig) thaw() {
	r.t.Helper()
	if err := os.Remove(filepath.Join(r.cfg.Dir, freezeFile)); err != nil {
		r.t.Fatal(err)
	}
}

// frozenFor adds a freeze of some services to a set.
func frozenFor(s *v1.AssignmentSet, lasts time.Duration, noRestart bool, services ...string) *v1.AssignmentSet {
	s.Freezes = append(s.Freezes, &v1.FrozenServices{Scope: "zone:eu/1", Reason: "power test", Services: services, NoRestart: noRestart, RemainingDuration: durationpb.New(lasts)})
	return s
}

func TestAnAgentWithoutRightsSaysSoBeforeItChangesAnything(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, "imap")
		r.cfg.Claims.Mode = v1.AgentMode_AGENT_MODE_OBSERVE
		m := r.net.member(t, "127.0.0.1:1")
		observed := set(7, "imap", serving)
		observed.Observe = true
		m.tell(observed)
		r.begin(func(a *Agent) { a.observer = true })
		r.settle("the set is held", func() bool { _, g := r.agent.Held(); return g == 7 })
		while(time.Minute)
		if why := m.last().GetHostFreeze(); why != "" {
			t.Errorf("an agent that is to observe says: %s", why)
		}
		did := r.driver.said()
		m.tell(set(8, "imap", serving))
		r.settle("the heartbeats say why", func() bool { return m.last().GetHostFreeze() == mayOnlyObserve })
		while(time.Minute)
		if got := r.driver.said(); got != did {
			t.Errorf("without rights it did: %s", strings.TrimPrefix(got, did))
		}
	})
}

func TestAFrozenHostStartsDrainsStopsAndRestartsNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, "imap", "jmap", "webdav", "lmtp")
		m := r.net.member(t, "127.0.0.1:1")
		m.tell(set(7, "imap", serving, "jmap", serving, "lmtp", serving))
		r.start()
		r.settle("three serve", func() bool {
			return r.reads("imap", isServing)() && r.reads("jmap", isServing)() && r.reads("lmtp", isServing)()
		})
		did := r.driver.said()
		r.frost("the disk is replaced\nsecond line")
		r.settle("the heartbeats say so", func() bool { return m.last().GetHostFreeze() == "the disk is replaced" })
		r.driver.crash("lmtp")
		m.tell(set(8, "imap", draining, "webdav", serving, "lmtp", serving)) // and jmap is to be stopped
		r.settle("the set is held", func() bool { _, g := r.agent.Held(); return g == 8 })
		while(10 * time.Minute)
		if got := r.driver.said(); got != did {
			t.Fatalf("a frozen host did: %s", strings.TrimPrefix(got, did))
		}
		for service, want := range map[string]v1.ServiceState{"imap": isServing, "jmap": isServing, "webdav": isStopped, "lmtp": isStopped} {
			if got := r.report(service); got.GetState() != want || !strings.Contains(got.GetDetail(), "the disk is replaced") {
				t.Errorf("%s: %v", service, got)
			}
		}
		r.thaw()
		r.settle("all of it is done now", func() bool {
			return r.reads("imap", isDrained)() && r.reads("jmap", isStopped)() && r.reads("webdav", isServing)() && r.reads("lmtp", isServing)()
		})
		r.settle("the heartbeats say so", func() bool { return m.last().GetHostFreeze() == "" })
	})
}

// The file may be created between two regular checks. The agent checks it again
// before each change.
func TestAFreezeFileCountsFromTheMomentThatItIsThere(t *testing.T) {
	for verb, next := range map[string]*v1.AssignmentSet{
		"start": set(8, "imap", serving, "jmap", serving), "drain": set(8, "imap", draining), "stop": set(8),
	} {
		t.Run(verb, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newRig(t, "imap", "jmap")
				m := r.net.member(t, "127.0.0.1:1")
				m.tell(set(7, "imap", serving))
				r.start()
				r.settle("imap serves", r.reads("imap", isServing))
				did := r.driver.said()
				while(freezeEvery / 4) // between two regular checks
				r.frost("")
				m.tell(next)
				synctest.Wait()
				while(time.Minute)
				if got := r.driver.said(); got != did {
					t.Fatalf("a frozen host did: %s", strings.TrimPrefix(got, did))
				}
				if got := m.last().GetHostFreeze(); got != "freeze file "+filepath.Join(r.cfg.Dir, freezeFile) {
					t.Fatalf("frozen: %q", got)
				}
			})
		})
	}
}

func TestAFreezeEndsTheWaitOfADrainAndItsBoundRunsOn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, "imap")
		m := r.net.member(t, "127.0.0.1:1")
		m.tell(set(7, "imap", serving))
		r.start()
		r.settle("imap serves", r.reads("imap", isServing))
		r.driver.change("imap", func(s *fakeService) { s.sessions = 1 })
		m.tell(set(8, "imap", draining))
		r.settle("imap drains", r.reads("imap", isDraining))
		while(10 * time.Second)
		r.frost("wait")
		r.settle("it is frozen", func() bool { return m.last().GetHostFreeze() == "wait" })
		while(10 * time.Minute)
		if got := r.report("imap"); got.GetState() != isDraining || r.driver.said() != "start imap, close imap" {
			t.Fatalf("imap: %v, calls: %s", got, r.driver.said())
		}
		r.thaw()
		r.settle("its bound has passed", r.reads("imap", isDrained))
	})
}

func TestAFreezeFileWorksWithoutAnyMember(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, "imap")
		m := r.net.member(t, "127.0.0.1:1")
		m.tell(set(7, "imap", serving))
		r.start()
		r.settle("imap serves", r.reads("imap", isServing))
		m.stop()
		r.frost("by hand")
		while(time.Minute)
		r.driver.crash("imap")
		while(time.Minute)
		r.stop()
		r.start() // the host was restarted while it was frozen
		while(time.Hour)
		if got := r.driver.said(); got != "start imap" {
			t.Fatalf("calls: %s", got)
		}
		r.thaw()
		r.settle("imap serves again", r.reads("imap", isServing))
	})
}

// The stored set has the end time of the freeze. So the freeze ends without
// members, even after a restart of the agent.
func TestAFreezeEndsWithoutMembers(t *testing.T) {
	for name, noRestart := range map[string]bool{"a crashed daemon is started": false, "a crashed daemon stays down": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newRig(t, "imap", "jmap", "webdav")
				m := r.net.member(t, "127.0.0.1:1")
				m.tell(set(7, "imap", serving, "jmap", serving, "webdav", serving))
				r.start()
				r.settle("all serve", func() bool {
					return r.reads("imap", isServing)() && r.reads("jmap", isServing)() && r.reads("webdav", isServing)()
				})
				// imap is to drain, jmap to stop.
				m.tell(frozenFor(set(8, "imap", draining, "webdav", serving), time.Hour, noRestart, "imap", "jmap", "webdav"))
				r.settle("the set is held", func() bool { _, g := r.agent.Held(); return g == 8 })
				m.stop()
				while(20 * time.Minute)
				r.stop()
				r.driver.crash("webdav")
				starts := r.driver.look("webdav").starts
				r.start()
				while(30 * time.Minute)
				for service, undone := range map[string]string{"imap": "not drained: ", "jmap": "not stopped: "} {
					if got := r.report(service); got.GetState() != isServing || !strings.Contains(got.GetDetail(), undone+"zone:eu/1 is frozen: power test") {
						t.Errorf("%s: %v", service, got)
					}
				}
				if restarted := r.driver.look("webdav").starts > starts; restarted == noRestart {
					t.Errorf("webdav was restarted: %t", restarted)
				}
				while(11 * time.Minute)
				if !r.reads("imap", isDrained)() || !r.reads("jmap", isStopped)() || !r.reads("webdav", isServing)() {
					t.Errorf("after its end: %v", r.agent.Reports())
				}
			})
		})
	}
}

func TestAFreezeCoversItsServicesOnly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, "imap", "jmap")
		m := r.net.member(t, "127.0.0.1:1")
		m.tell(set(7, "imap", serving, "jmap", serving))
		r.start()
		r.settle("both serve", func() bool { return r.reads("imap", isServing)() && r.reads("jmap", isServing)() })
		// If a service has two freezes, the stricter one applies.
		m.tell(frozenFor(frozenFor(set(8), time.Hour, false, "imap"), 2*time.Hour, true, "imap"))
		r.settle("jmap is stopped", r.reads("jmap", isStopped))
		r.driver.crash("imap")
		while(10 * time.Minute)
		if !r.reads("imap", isStopped)() {
			t.Errorf("imap: %v", r.report("imap"))
		}
		// A member ends a freeze by sending the same set without it.
		m.tell(set(9, "imap", serving))
		r.settle("imap serves again", r.reads("imap", isServing))
	})
}

// The clock of the host may be set back while the agent does not run.
func TestAFreezeLastsNoLongerThanTheMemberSaid(t *testing.T) {
	now := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	held := withEnds(frozenFor(set(1), time.Hour, false, "imap"), now)
	for later, want := range map[time.Duration]time.Duration{0: time.Hour, 40 * time.Minute: 20 * time.Minute, -10 * time.Hour: time.Hour, 2 * time.Hour: -time.Hour} {
		read := now.Add(later)
		if got := restraintsOf(held, read).freezes[0].until.Sub(read); got != want {
			t.Errorf("read %s later it lasts %s, want %s", later, got, want)
		}
	}
}

func TestAServiceThatIsNeverStoppedIsNeitherDrainedNorStopped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, "imap", "jmap")
		r.cfg.NeverStop = []string{"imap"}
		m := r.net.member(t, "127.0.0.1:1")
		m.tell(set(7, "imap", serving, "jmap", serving))
		r.start()
		r.settle("both serve", func() bool { return r.reads("imap", isServing)() && r.reads("jmap", isServing)() })
		if hello := m.greeted()[0].GetClaims().GetServices(); !hello[0].GetNeverStop() || hello[1].GetNeverStop() {
			t.Fatalf("hello: %v", hello)
		}
		from := m.count()
		m.tell(set(8, "imap", draining, "jmap", draining))
		r.settle("jmap is drained", r.reads("jmap", isDrained))
		while(time.Minute)
		if got := r.report("imap"); got.GetState() != isServing || !strings.Contains(got.GetDetail(), "never_stop") {
			t.Fatalf("imap: %v", got)
		}
		m.tell(set(9))
		r.settle("jmap is stopped", r.reads("jmap", isStopped))
		while(time.Minute)
		if got := r.report("imap"); got.GetState() != isServing || !strings.Contains(got.GetDetail(), "never_stop") {
			t.Fatalf("imap: %v", got)
		}
		neverBut(t, m, from, "imap", isServing)
		if got := r.driver.said(); strings.Contains(got, "close imap") || strings.Contains(got, "stop imap") {
			t.Fatalf("calls: %s", got)
		}
		// The crashed service is started like any other.
		m.tell(set(10, "imap", serving))
		r.settle("generation 10 is held", func() bool { _, g := r.agent.Held(); return g == 10 })
		r.driver.crash("imap")
		r.settle("imap is started anew", func() bool { return r.driver.look("imap").starts == 2 })
	})
}

func TestWhatAFreezeFileSaysIsTextOfALine(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "freeze")
	if got := readFreeze(path); got != "" {
		t.Fatalf("no file: %q", got)
	}
	for text, want := range map[string]string{
		"":                            "freeze file " + path,
		"\nx":                         "freeze file " + path,
		"  by ann \nx":                "by ann",
		"a\xffb":                      "ab",
		strings.Repeat("ä", 1000):     strings.Repeat("ä", longestFreeze/2),
		"x" + strings.Repeat("ä", 99): "x" + strings.Repeat("ä", 99),
	} {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if got := readFreeze(path); got != want || !utf8.ValidString(got) {
			t.Errorf("%.20q: %q", text, got)
		}
	}
	if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}
	// Any existing file freezes the host, even one that cannot be read.
	if err := os.Symlink("/no/such/file", path); err != nil {
		t.Fatal(err)
	}
	if got := readFreeze(path); got != "freeze file "+path {
		t.Errorf("a link to nothing: %q", got)
	}
	if err := os.WriteFile(filepath.Join(dir, "file"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if got := readFreeze(filepath.Join(dir, "file", "freeze")); !strings.Contains(got, "cannot be looked at (not a directory)") {
		t.Errorf("below a file: %q", got)
	}
}

func TestASetThatComesWhileFrozenRestartsNoGroup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := grouped(t, "imap", "jmap")
		m := r.net.member(t, "127.0.0.1:1")
		m.tell(set(7, "imap", serving))
		r.start()
		r.settle("imap serves", r.reads("imap", isServing))
		r.frost("wait")
		r.settle("it is frozen", func() bool { return m.last().GetHostFreeze() != "" })
		from := m.count()
		m.tell(set(8, "imap", serving, "jmap", serving))
		while(time.Minute)
		neverBut(t, m, from, "imap", isServing)
		r.thaw()
		r.settle("both serve", func() bool { return r.reads("imap", isServing)() && r.reads("jmap", isServing)() })
	})
}

func TestAProbeThatHangsIsEndedAndDelaysNoOtherService(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, "imap", "jmap")
		var hang atomic.Bool
		hang.Store(true)
		r.cfg.Probe = func(ctx context.Context, e *v1.Endpoint) error {
			if e.GetService() == "imap" && hang.Load() {
				<-ctx.Done()
				return ctx.Err()
			}
			return r.driver.probe(ctx, e)
		}
		m := r.net.member(t, "127.0.0.1:1")
		m.tell(set(7, "imap", serving, "jmap", serving))
		r.start()
		r.settle("jmap serves", r.reads("jmap", isServing))
		r.settle("imap fails", r.reads("imap", isFailing))
		if got := r.driver.look("imap"); got.starts != 1 {
			t.Fatalf("%d starts of a service that hangs", got.starts)
		}
		hang.Store(false)
		r.settle("imap serves", r.reads("imap", isServing))
		hang.Store(true)
		r.settle("imap fails again", r.reads("imap", isFailing))
		// The set can still remove the service from this node.
		m.tell(set(8, "jmap", serving))
		r.settle("imap is stopped", r.reads("imap", isStopped))
	})
}
