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

	"roster/integration/rig/require"
)

// freezeHost creates the agent's freeze file.
func (r *fixture) freezeHost(text string) {
	r.t.Helper()
	if err := os.WriteFile(filepath.Join(r.cfg.Dir, freezeFile), []byte(text), 0o600); err != nil {
		r.t.Fatal(err)
	}
}

func (r *fixture) unfreezeHost() {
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
		r := newFixture(t, "imap")
		r.cfg.Claims.Mode = v1.AgentMode_AGENT_MODE_OBSERVE
		m := r.net.member(t, "127.0.0.1:1")
		observed := set(7, "imap", serving)
		observed.Observe = true
		m.sendSet(observed)
		r.begin(func(a *Agent) { a.observer = true })
		r.waitFor("the set is held", func() bool { _, g := r.agent.Held(); return g == 7 })
		advance(time.Minute)
		if why := m.last().GetHostFreeze(); why != "" {
			t.Errorf("an agent that is to observe says: %s", why)
		}
		did := r.driver.callLog()
		m.sendSet(set(8, "imap", serving))
		r.waitFor("the heartbeats say why", func() bool { return m.last().GetHostFreeze() == mayOnlyObserve })
		advance(time.Minute)
		if got := r.driver.callLog(); got != did {
			t.Errorf("without rights it did: %s", strings.TrimPrefix(got, did))
		}
	})
}

func TestAFrozenHostStartsDrainsStopsAndRestartsNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newFixture(t, "imap", "jmap", "webdav", "lmtp")
		m := r.net.member(t, "127.0.0.1:1")
		m.sendSet(set(7, "imap", serving, "jmap", serving, "lmtp", serving))
		r.start()
		r.waitFor("three serve", func() bool {
			return r.hasState("imap", isServing)() && r.hasState("jmap", isServing)() && r.hasState("lmtp", isServing)()
		})
		did := r.driver.callLog()
		r.freezeHost("the disk is replaced\nsecond line")
		r.waitFor("the heartbeats say so", func() bool { return m.last().GetHostFreeze() == "the disk is replaced" })
		r.driver.crash("lmtp")
		m.sendSet(set(8, "imap", draining, "webdav", serving, "lmtp", serving)) // and jmap is to be stopped
		r.waitFor("the set is held", func() bool { _, g := r.agent.Held(); return g == 8 })
		advance(10 * time.Minute)
		if got := r.driver.callLog(); got != did {
			t.Fatalf("a frozen host did: %s", strings.TrimPrefix(got, did))
		}
		for service, want := range map[string]v1.ServiceState{"imap": isServing, "jmap": isServing, "webdav": isStopped, "lmtp": isStopped} {
			if got := r.report(service); got.GetState() != want || !strings.Contains(got.GetDetail(), "the disk is replaced") {
				t.Errorf("%s: %v", service, got)
			}
		}
		r.unfreezeHost()
		r.waitFor("all of it is done now", func() bool {
			return r.hasState("imap", isDrained)() && r.hasState("jmap", isStopped)() && r.hasState("webdav", isServing)() && r.hasState("lmtp", isServing)()
		})
		r.waitFor("the heartbeats say so", func() bool { return m.last().GetHostFreeze() == "" })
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
				r := newFixture(t, "imap", "jmap")
				m := r.net.member(t, "127.0.0.1:1")
				m.sendSet(set(7, "imap", serving))
				r.start()
				r.waitFor("imap serves", r.hasState("imap", isServing))
				did := r.driver.callLog()
				advance(freezeEvery / 4) // between two regular checks
				r.freezeHost("")
				m.sendSet(next)
				synctest.Wait()
				advance(time.Minute)
				if got := r.driver.callLog(); got != did {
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
		r, m := startServing(t)
		r.driver.change("imap", func(s *fakeService) { s.sessions = 1 })
		m.sendSet(set(8, "imap", draining))
		r.waitFor("imap drains", r.hasState("imap", isDraining))
		advance(10 * time.Second)
		r.freezeHost("wait")
		r.waitFor("it is frozen", func() bool { return m.last().GetHostFreeze() == "wait" })
		advance(10 * time.Minute)
		if got := r.report("imap"); got.GetState() != isDraining || r.driver.callLog() != "start imap, close imap" {
			t.Fatalf("imap: %v, calls: %s", got, r.driver.callLog())
		}
		r.unfreezeHost()
		r.waitFor("its bound has passed", r.hasState("imap", isDrained))
	})
}

func TestADrainThatIsFrozenInItsDelayBeginsAgain(t *testing.T) {
	drain := func() *v1.AssignmentSet {
		s := set(8, "imap", draining)
		s.Assignments[0].DrainDelay = durationpb.New(10 * time.Second)
		return s
	}
	for _, how := range []string{"file", "deleted", "expired"} {
		t.Run(how, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r, m := startServing(t)
				m.sendSet(drain())
				advance(5 * time.Second)
				switch how {
				case "file":
					r.freezeHost("wait")
					advance(time.Minute)
					r.unfreezeHost()
				case "deleted":
					m.sendSet(frozenFor(drain(), time.Hour, false, "imap"))
					advance(time.Minute)
					m.sendSet(drain())
				case "expired":
					m.sendSet(frozenFor(drain(), time.Minute, false, "imap"))
					advance(time.Minute)
				}
				advance(9 * time.Second)
				if got := r.driver.callLog(); got != "start imap" {
					t.Fatalf("calls before the delay is over: %s", got)
				}
				r.waitFor("imap is drained", r.hasState("imap", isDrained))
			})
		})
	}
}

func TestAFreezeFileWorksWithoutAnyMember(t *testing.T) {
	require.Long(t)
	synctest.Test(t, func(t *testing.T) {
		r, m := startServing(t)
		m.stop()
		r.freezeHost("by hand")
		advance(time.Minute)
		r.driver.crash("imap")
		advance(time.Minute)
		r.stop()
		r.start() // the host was restarted while it was frozen
		advance(time.Hour)
		if got := r.driver.callLog(); got != "start imap" {
			t.Fatalf("calls: %s", got)
		}
		r.unfreezeHost()
		r.waitFor("imap serves again", r.hasState("imap", isServing))
	})
}

// The stored set has the end time of the freeze. So the freeze ends without
// members, even after a restart of the agent.
func TestAFreezeEndsWithoutMembers(t *testing.T) {
	require.Long(t)
	for name, noRestart := range map[string]bool{"a crashed daemon is started": false, "a crashed daemon stays down": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newFixture(t, "imap", "jmap", "webdav")
				m := r.net.member(t, "127.0.0.1:1")
				m.sendSet(set(7, "imap", serving, "jmap", serving, "webdav", serving))
				r.start()
				r.waitFor("all serve", func() bool {
					return r.hasState("imap", isServing)() && r.hasState("jmap", isServing)() && r.hasState("webdav", isServing)()
				})
				// imap is to drain, jmap to stop.
				m.sendSet(frozenFor(set(8, "imap", draining, "webdav", serving), time.Hour, noRestart, "imap", "jmap", "webdav"))
				r.waitFor("the set is held", func() bool { _, g := r.agent.Held(); return g == 8 })
				m.stop()
				advance(20 * time.Minute)
				r.stop()
				r.driver.crash("webdav")
				starts := r.driver.state("webdav").starts
				r.start()
				advance(30 * time.Minute)
				for service, undone := range map[string]string{"imap": "not drained: ", "jmap": "not stopped: "} {
					if got := r.report(service); got.GetState() != isServing || !strings.Contains(got.GetDetail(), undone+"zone:eu/1 is frozen: power test") {
						t.Errorf("%s: %v", service, got)
					}
				}
				if restarted := r.driver.state("webdav").starts > starts; restarted == noRestart {
					t.Errorf("webdav was restarted: %t", restarted)
				}
				advance(11 * time.Minute)
				if !r.hasState("imap", isDrained)() || !r.hasState("jmap", isStopped)() || !r.hasState("webdav", isServing)() {
					t.Errorf("after its end: %v", r.agent.Reports())
				}
			})
		})
	}
}

func TestAFreezeCoversItsServicesOnly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newFixture(t, "imap", "jmap")
		m := r.net.member(t, "127.0.0.1:1")
		m.sendSet(set(7, "imap", serving, "jmap", serving))
		r.start()
		r.waitFor("both serve", func() bool { return r.hasState("imap", isServing)() && r.hasState("jmap", isServing)() })
		// If a service has two freezes, the stricter one applies.
		m.sendSet(frozenFor(frozenFor(set(8), time.Hour, false, "imap"), 2*time.Hour, true, "imap"))
		r.waitFor("jmap is stopped", r.hasState("jmap", isStopped))
		r.driver.crash("imap")
		advance(10 * time.Minute)
		if !r.hasState("imap", isStopped)() {
			t.Errorf("imap: %v", r.report("imap"))
		}
		// A member ends a freeze by sending the same set without it.
		m.sendSet(set(9, "imap", serving))
		r.waitFor("imap serves again", r.hasState("imap", isServing))
	})
}

func TestAServiceThatIsNeverStoppedIsNeitherDrainedNorStopped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newFixture(t, "imap", "jmap")
		r.cfg.NeverStop = []string{"imap"}
		m := r.net.member(t, "127.0.0.1:1")
		m.sendSet(set(7, "imap", serving, "jmap", serving))
		r.start()
		r.waitFor("both serve", func() bool { return r.hasState("imap", isServing)() && r.hasState("jmap", isServing)() })
		if hello := m.receivedHellos()[0].GetClaims().GetServices(); !hello[0].GetNeverStop() || hello[1].GetNeverStop() {
			t.Fatalf("hello: %v", hello)
		}
		from := m.count()
		m.sendSet(set(8, "imap", draining, "jmap", draining))
		r.waitFor("jmap is drained", r.hasState("jmap", isDrained))
		advance(time.Minute)
		if got := r.report("imap"); got.GetState() != isServing || !strings.Contains(got.GetDetail(), "never_stop") {
			t.Fatalf("imap: %v", got)
		}
		m.sendSet(set(9))
		r.waitFor("jmap is stopped", r.hasState("jmap", isStopped))
		advance(time.Minute)
		if got := r.report("imap"); got.GetState() != isServing || !strings.Contains(got.GetDetail(), "never_stop") {
			t.Fatalf("imap: %v", got)
		}
		neverBut(t, m, from, "imap", isServing)
		if got := r.driver.callLog(); strings.Contains(got, "close imap") || strings.Contains(got, "stop imap") {
			t.Fatalf("calls: %s", got)
		}
		// The crashed service is started like any other.
		m.sendSet(set(10, "imap", serving))
		r.waitFor("generation 10 is held", func() bool { _, g := r.agent.Held(); return g == 10 })
		r.driver.crash("imap")
		r.waitFor("imap is started again", func() bool { return r.driver.state("imap").starts == 2 })
	})
}

func TestAFreezeFilesReasonIsOneLineOfText(t *testing.T) {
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
		strings.Repeat("ä", 1000):     strings.Repeat("ä", maxFreezeReason/2),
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

func TestASetDuringAFreezeRestartsNoDaemon(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRestartFixture(t, "imap", "jmap")
		m := r.net.member(t, "127.0.0.1:1")
		m.sendSet(set(7, "imap", serving))
		r.start()
		r.waitFor("imap serves", r.hasState("imap", isServing))
		r.freezeHost("wait")
		r.waitFor("it is frozen", func() bool { return m.last().GetHostFreeze() != "" })
		from := m.count()
		m.sendSet(set(8, "imap", serving, "jmap", serving))
		advance(time.Minute)
		neverBut(t, m, from, "imap", isServing)
		r.unfreezeHost()
		r.waitFor("both serve", func() bool { return r.hasState("imap", isServing)() && r.hasState("jmap", isServing)() })
	})
}

func TestAProbeThatHangsIsEndedAndDelaysNoOtherService(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newFixture(t, "imap", "jmap")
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
		m.sendSet(set(7, "imap", serving, "jmap", serving))
		r.start()
		r.waitFor("jmap serves", r.hasState("jmap", isServing))
		r.waitFor("imap fails", r.hasState("imap", isFailing))
		if got := r.driver.state("imap"); got.starts != 1 {
			t.Fatalf("%d starts of a service that hangs", got.starts)
		}
		hang.Store(false)
		r.waitFor("imap serves", r.hasState("imap", isServing))
		hang.Store(true)
		r.waitFor("imap fails again", r.hasState("imap", isFailing))
		// The set can still remove the service from this node.
		m.sendSet(set(8, "jmap", serving))
		r.waitFor("imap is stopped", r.hasState("imap", isStopped))
	})
}
