package agent

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestAFailedStartIsReportedAndRetriedWithBackoff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newFixture(t, "imap")
		m := r.net.member(t, "127.0.0.1:1")
		tries := 0
		var broken = true
		r.driver.before = func(context.Context, string, string) error {
			tries++
			if broken {
				return errors.New("the certificate has expired")
			}
			return nil
		}
		m.sendSet(set(7, "imap", serving))
		r.start()
		r.waitFor("imap fails", r.hasState("imap", isFailing))
		if detail := r.report("imap").GetDetail(); !strings.Contains(detail, "expired") {
			t.Fatalf("detail: %s", detail)
		}
		advance(10 * time.Minute)
		if tries < 12 || tries > 30 {
			t.Fatalf("%d tries in ten minutes", tries)
		}
		broken = false
		r.waitFor("imap serves", r.hasState("imap", isServing))
	})
}

func TestACrashedServiceIsStartedAtOnceAndACrashLoopIsSlowedDown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, _ := startServing(t)
		advance(2 * time.Minute)
		began := time.Now()
		r.driver.crash("imap")
		r.waitFor("imap was started again", func() bool { return r.driver.state("imap").starts == 2 && r.hasState("imap", isServing)() })
		if took := time.Since(began); took > time.Second {
			t.Fatalf("the first restart took %s", took)
		}
		for end := time.Now().Add(10 * time.Minute); time.Now().Before(end); advance(time.Second) {
			if r.driver.state("imap").running {
				r.driver.crash("imap")
			}
		}
		if starts := r.driver.state("imap").starts; starts < 12 || starts > 30 {
			t.Fatalf("%d starts in ten minutes of crashes", starts)
		}
	})
}

func TestAStoppedServiceIsLeftAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, m := startServing(t)
		m.sendSet(set(8, "imap", draining))
		r.waitFor("imap is drained", r.hasState("imap", isDrained))
		m.sendSet(set(9))
		r.waitFor("imap is stopped", r.hasState("imap", isStopped))
		before := r.driver.probes.Load()
		advance(10 * time.Minute)
		if probes := r.driver.probes.Load() - before; probes < 10 || probes > 100 {
			t.Fatalf("%d probes in ten minutes of a service that nobody wants", probes)
		}
	})
}

func TestAServiceThatDoesNotAnswerIsFailing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newFixture(t, "imap")
		m := r.net.member(t, "127.0.0.1:1")
		r.driver.change("imap", func(s *fakeService) { s.mute = true })
		m.sendSet(set(7, "imap", serving))
		r.start()
		r.waitFor("imap starts", r.hasState("imap", isStarting))
		advance(30 * time.Second)
		if !r.hasState("imap", isStarting)() {
			t.Fatalf("imap: %v", r.report("imap"))
		}
		r.waitFor("imap fails", r.hasState("imap", isFailing))
		r.driver.change("imap", func(s *fakeService) { s.mute = false })
		r.waitFor("imap serves", r.hasState("imap", isServing))
		r.driver.change("imap", func(s *fakeService) { s.mute = true })
		r.waitFor("imap fails again", r.hasState("imap", isFailing))
		if starts := r.driver.state("imap").starts; starts != 1 {
			t.Fatalf("started %d times", starts)
		}
	})
}

func TestAServiceThatTheConfigDoesNotHaveIsReportedAsFailing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newFixture(t, "imap")
		m := r.net.member(t, "127.0.0.1:1")
		m.sendSet(set(7, "imap", serving, "jmap", serving))
		r.start()
		r.waitFor("jmap fails", func() bool { return r.report("jmap").GetState() == isFailing })
		r.waitFor("imap serves", r.hasState("imap", isServing))
		m.sendSet(set(8, "imap", serving))
		r.waitFor("jmap is not reported any more", func() bool { return r.report("jmap") == nil })
	})
}

func TestTwoAgentsNeverShareAFolder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newFixture(t, "imap")
		r.net.member(t, "127.0.0.1:1")
		r.start()
		synctest.Wait()
		second, err := New(r.cfg)
		if err != nil {
			t.Fatal(err)
		}
		if err := second.Run(t.Context()); !errors.Is(err, ErrFolderInUse) {
			t.Fatalf("run: %v", err)
		}
	})
}

func TestFailedDrainsAndStopsAreRetriedWithBackoff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newFixture(t, "imap")
		m := r.net.member(t, "127.0.0.1:1")
		tries := map[string]*atomic.Int32{"start": {}, "close": {}, "stop": {}}
		var repaired atomic.Bool
		r.driver.before = func(_ context.Context, verb, _ string) error {
			tries[verb].Add(1)
			if !repaired.Load() && verb != "start" {
				return errors.New("the script is missing")
			}
			return nil
		}
		m.sendSet(set(7, "imap", serving))
		r.start()
		r.waitFor("imap serves", r.hasState("imap", isServing))
		m.sendSet(set(8, "imap", draining))
		advance(10 * time.Minute)
		if got := r.report("imap"); got.GetState() != isDraining || !strings.Contains(got.GetDetail(), "script is missing") {
			t.Fatalf("imap: %v", got)
		}
		began := time.Now()
		m.sendSet(set(9))
		r.waitFor("the first stop waits for no drain", func() bool { return tries["stop"].Load() == 1 })
		if took := time.Since(began); took > time.Second {
			t.Fatalf("it waited for %s", took)
		}
		advance(10 * time.Minute)
		if got := r.report("imap"); got.GetState() != isFailing || !strings.Contains(got.GetDetail(), "script is missing") {
			t.Fatalf("imap: %v", got)
		}
		for _, verb := range []string{"close", "stop"} {
			if n := tries[verb].Load(); n < 12 || n > 30 {
				t.Errorf("%d times %s in ten minutes", n, verb)
			}
		}
		repaired.Store(true)
		r.waitFor("imap is stopped", r.hasState("imap", isStopped))
	})
}

func TestAPortThatClosesSilentlyServesOnlyIfItAnsweredBefore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newFixture(t, "imap")
		m := r.net.member(t, "127.0.0.1:1")
		closes := func(is bool) { r.driver.change("imap", func(s *fakeService) { s.closes = is }) }
		closes(true)
		m.sendSet(set(7, "imap", serving))
		r.start()
		r.waitFor("imap fails", r.hasState("imap", isFailing))
		advance(10 * time.Minute)
		if !r.hasState("imap", isFailing)() {
			t.Fatalf("a service that never answered: %v", r.report("imap"))
		}
		closes(false)
		r.waitFor("imap serves", r.hasState("imap", isServing))
		closes(true)
		advance(10 * time.Minute)
		if !r.hasState("imap", isServing)() {
			t.Fatalf("a service that answered before: %v", r.report("imap"))
		}
	})
}
