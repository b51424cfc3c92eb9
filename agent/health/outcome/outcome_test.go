package outcome

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"roster/agent/health/check"
	"roster/agent/host/logtail"
	"roster/internal/health/checkpart"
)

// plainLog has lines such as "failed ann".
type plainLog struct {
	dir   string
	ended []Session
}

func (l *plainLog) Locate(context.Context) (Source, error) {
	return Source{PIDFile: l.dir + "/pid", Place: func(pid int) logtail.Place { return logtail.File(l.dir+"/log", pid) }}, nil
}

func (l *plainLog) Read(line string, now time.Time) Line {
	word, subject, _ := strings.Cut(line, " ")
	if word == "loaded" {
		return Loaded
	}
	if ending, has := map[string]Ending{"done": Done, "failed": Failed, "troubled": Troubled}[word]; has {
		l.ended = append(l.ended, Session{Service: "imap", Ending: ending, Subject: subject, Sign: word, Began: now})
	}
	if ending, has := map[string]Ending{"stored": Done, "deferred": Failed}[word]; has {
		l.ended = append(l.ended, Session{Service: "lmtp", Ending: ending, Subject: subject, Sign: word, Began: now})
	}
	return OfSession
}

func (l *plainLog) Ended(checkpart.Attempt, time.Time) (all []Session) {
	all, l.ended = l.ended, nil
	return all
}

func (l *plainLog) Forget() { l.ended = nil }

// untried stands for a part that cannot see sessions.
const untried verdict = "untried"

type host struct {
	*testing.T
	dir         string
	watch       *Watch
	part        checkpart.Part
	failsBeside bool
	isSpare     bool
	users       int
}

func onHost(t *testing.T, test func(h *host)) {
	synctest.Test(t, func(t *testing.T) {
		h := &host{T: t, dir: t.TempDir()}
		h.runsAs(os.Getpid())
		h.log("probe")
		h.startAgent()
		h.is(awaits)
		test(h)
	})
}

func (h *host) must(err error) {
	h.Helper()
	if err != nil {
		h.Fatal(err)
	}
}

func (h *host) runsAs(pid int) { h.must(os.WriteFile(h.dir+"/pid", fmt.Appendln(nil, pid), 0o600)) }

func (h *host) startAgent() {
	w := New(&plainLog{dir: h.dir}, h.dir)
	h.watch, h.part = w, w.Part("imap")
	h.Cleanup(w.follower.close)
}

func (h *host) log(lines ...string) {
	file, err := os.OpenFile(filepath.Join(h.dir, "log"), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	h.must(err)
	_, err = fmt.Fprintln(file, strings.Join(lines, "\n"))
	h.must(errors.Join(err, file.Close()))
}

func (h *host) try() verdict {
	time.Sleep(Interval)
	err := h.part.Try(h.Context(), checkpart.Attempt{
		FailsBeside: func(string, string) bool { return h.failsBeside }, Answers: func(string) bool { return !h.isSpare },
	})
	switch {
	case err == nil:
		return serves
	case errors.Is(err, checkpart.ErrAwaitsClients):
		return awaits
	case errors.Is(err, checkpart.ErrNotTried):
		return untried
	case errors.Is(err, check.ErrUnhealthy):
		return fails
	}
	return unclear
}

func (h *host) is(want verdict) {
	h.Helper()
	if got := h.try(); got != want {
		h.Fatalf("the verdict is %q, want %q", got, want)
	}
}

// sessions lets a new user come before each attempt, for some time.
func (h *host) sessions(ending string, lasting time.Duration) {
	for range lasting/Interval + 1 {
		h.users++
		h.log(fmt.Sprint(ending, " user", h.users))
		h.try()
	}
}

// lasts returns how long the present verdict stays without a session.
func (h *host) lasts(is verdict) time.Duration {
	began := time.Now()
	for h.try() == is && time.Since(began) < time.Hour {
	}
	return time.Since(began)
}

func TestAServiceFailsOnlyIfSeveralUsersFailForSomeTimeAndNoneIsServed(t *testing.T) {
	onHost(t, func(h *host) {
		h.log("done ann")
		h.is(serves)
		for range 20 {
			h.log("failed ann", "failed ben")
			h.is(serves)
		}
		for range 5 {
			h.log("done ann")
			h.sessions("failed", lastsFor-Interval)
			h.is(serves)
		}
		h.sessions("failed", Interval)
		h.is(fails)
		h.log("done ann")
		h.is(serves)
		if h.lasts(serves) < time.Hour {
			t.Error("a quiet host has lost its verdict")
		}
	})
}

func TestAFailureEndsAfterAPauseThatDoubles(t *testing.T) {
	onHost(t, func(h *host) {
		for _, seconds := range []time.Duration{30, 60, 120, 240, 480, 900, 900} {
			h.sessions("failed", 3*firstPause) // a node that stays open keeps its failure
			if got := h.lasts(fails); got != seconds*time.Second {
				t.Fatalf("it lasted %v, want %d s", got, seconds)
			}
			h.is(awaits)
		}
		h.log("done ann")
		h.sessions("failed", lastsFor)
		if got := h.lasts(fails); got != firstPause {
			t.Errorf("after a session that was done, it lasted %v", got)
		}
	})
}

func TestOneFailedSessionBringsAFailureBack(t *testing.T) {
	onHost(t, func(h *host) {
		h.sessions("failed", lastsFor)
		h.lasts(fails)
		h.log("failed ann")
		h.is(fails)
	})
}

func TestAFailureEndsWithARepair(t *testing.T) {
	for name, repair := range map[string]func(*host){
		"a reload":           func(h *host) { h.log("failed zoe", "loaded") },
		"a retry":            func(h *host) { h.part.Retry() },
		"another part fails": func(h *host) { h.failsBeside = true; h.sessions("failed", time.Minute); h.failsBeside = false },
	} {
		t.Run(name, func(t *testing.T) {
			onHost(t, func(h *host) {
				h.log("done ann")
				h.sessions("failed", lastsFor)
				h.is(fails)
				repair(h)
				h.is(awaits)
			})
		})
	}
}

func TestOnlyASessionOfThePresentProcessAndConfigShowsThatItServes(t *testing.T) {
	first := exec.Command("sleep", "600")
	if err := first.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() { _, _ = first.Process.Kill(), first.Wait() }()
	synctest.Test(t, func(t *testing.T) {
		h := &host{T: t, dir: t.TempDir()}
		h.runsAs(first.Process.Pid)
		h.log("done before the agent ran")
		h.startAgent()
		h.is(awaits)
		h.log("done ann", "loaded")
		h.is(awaits)
		h.log("loaded", "done ann")
		h.is(serves)
		h.startAgent()
		h.is(serves)

		h.log("done ann")
		_, _ = first.Process.Kill(), first.Wait()
		h.is(awaits)
		h.runsAs(os.Getpid())
		h.is(awaits)
		h.log("done ann")
		h.is(serves)
	})
}

func TestAFailureOutlivesTheAgent(t *testing.T) {
	onHost(t, func(h *host) {
		h.sessions("failed", lastsFor)
		h.startAgent()
		h.is(fails)
		if got := h.lasts(fails); got != firstPause {
			t.Errorf("it lasted %v", got)
		}
	})
}

func TestErrorsOfUnknownEffectGiveNoResultAndOnlyANoteIfTheyWereAlwaysThere(t *testing.T) {
	onHost(t, func(h *host) {
		h.sessions("troubled", time.Minute)
		h.is(untried)
		h.log("done ann")
		for range 10 {
			h.sessions("failed", Interval)
			h.sessions("troubled", Interval)
		}
		h.is(unclear)
	})
}

func TestFailuresOfASideServiceLeaveNoResultUntilOneOfItsSessionsIsDone(t *testing.T) {
	onHost(t, func(h *host) {
		h.part = h.watch.PartWith("imap", "lmtp")
		h.sessions("deferred", lastsFor)
		h.log("done ann")
		h.is(unclear)
		h.log("stored ann")
		h.is(serves)
	})
}

func TestALogThatCannotBeReadOrHasNoSessionsIsNotTried(t *testing.T) {
	onHost(t, func(h *host) {
		h.isSpare = true
		h.startAgent()
		h.lasts(awaits)
		h.is(awaits)
		h.isSpare = false
		h.lasts(awaits)
		h.is(untried)
		h.log("probe")
		h.is(awaits)
		h.must(os.Remove(h.dir + "/log"))
		h.startAgent()
		h.is(untried)
		h.log("probe")
		h.lasts(untried)
		h.is(awaits)
	})
}

func TestOnlyASessionFromAfterAChangeProvesIt(t *testing.T) {
	onHost(t, func(h *host) {
		h.log("done ann")
		h.is(serves)
		h.log("done ben")
		time.Sleep(Interval / 2)
		h.part.Forget()
		_ = h.part.Try(h.Context(), checkpart.Attempt{FailsBeside: func(string, string) bool { return false }, Answers: func(string) bool { return true }}) // it reads that line
		h.is(awaits)
		h.log("done eve")
		h.is(serves)

		h.startAgent()
		h.part.Forget()
		h.is(awaits)
	})
}
