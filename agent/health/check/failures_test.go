package check_test

import (
	"context"
	"errors"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"roster/agent/health/check"
)

// agent runs a check every second, and can restart.
type agent struct {
	*check.Check
	daemon
	t    *testing.T
	cfg  check.Config
	stop func()
}

// startAgent returns an agent whose check has passed.
func startAgent(t *testing.T) *agent {
	a := &agent{t: t, stop: func() {}}
	a.cfg = check.Config{Func: a.check, Interval: time.Second, Record: filepath.Join(t.TempDir(), "check")}
	t.Cleanup(func() { a.stop() })
	a.restart()
	expect(t, a.Check, time.Second, check.Works)
	return a
}

// restart returns the state before the first check of the new process.
func (a *agent) restart() check.State {
	a.stop()
	c, err := check.New(a.cfg, nil)
	if err != nil {
		a.t.Fatal(err)
	}
	first := c.State()
	ctx, cancel := context.WithCancel(a.t.Context())
	ended := make(chan struct{})
	go func() { defer close(ended); _ = c.Run(ctx) }() // it returns only the error of ctx
	a.Check, a.stop = c, func() { cancel(); <-ended }
	return first
}

// flap lets the check fail and pass again. It returns the state after the first pass.
func (a *agent) flap() check.State {
	a.says(check.ErrUnhealthy)
	expect(a.t, a.Check, 3*time.Second, check.Fails)
	a.says(nil)
	a.Hurry()
	synctest.Wait()
	return a.State()
}

func TestAFailureOutlivesARestartUntilACheckPasses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := startAgent(t)
		a.says(check.ErrUnhealthy)
		expect(t, a.Check, time.Minute, check.Fails)
		if began := a.State().Began; time.Since(began) > time.Second {
			t.Errorf("the newest check began at %s", began)
		}
		a.says(errOther)
		if s := a.restart(); s.Status != check.Fails || !errors.Is(s.Err, check.ErrUnhealthy) || !s.Began.IsZero() {
			t.Errorf("after the restart: %+v", s)
		}
		expect(t, a.Check, time.Minute, check.Fails)
		a.says(nil)
		expect(t, a.Check, time.Second, check.Works)
		if s := a.restart(); s.Status != check.Unknown {
			t.Errorf("after a pass and a restart: %+v", s)
		}
	})
}

func TestAChangedConfigForgetsAFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := startAgent(t)
		a.says(check.ErrUnhealthy)
		expect(t, a.Check, time.Minute, check.Fails)
		a.stop()
		a.says(nil)
		for _, user := range []string{"ann", ""} {
			a.cfg.User = user
			if s := a.restart(); s != (check.State{}) {
				t.Errorf("user %q: %+v", user, s)
			}
			expect(t, a.Check, time.Second, check.Works)
		}
	})
}

func TestRepeatedFailuresAreCountedAndEachPassCountsAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := startAgent(t)
		for flaps := range 4 {
			if s := a.flap(); s.Status != check.Works || s.Flaps != flaps {
				t.Fatalf("after %d earlier failures: %+v", flaps, s)
			}
			if s := a.restart(); s.Flaps != flaps {
				t.Fatalf("a restart has forgotten %d earlier failures: %+v", flaps, s)
			}
			expect(t, a.Check, time.Second, check.Works)
		}
		expect(t, a.Check, 15*time.Minute, check.Works)
		if s := a.flap(); s.Flaps != 0 {
			t.Errorf("after 15 minutes without a failure: %+v", s)
		}
	})
}

func TestARetryAllowsOneLogin(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := startAgent(t)
		a.says(check.ErrLogin)
		expect(t, a.Check, time.Minute, check.Misconfigured)
		a.Retry()
		synctest.Wait()
		a.says(nil)
		expect(t, a.Check, time.Minute, check.Misconfigured)
		a.Retry()
		expect(t, a.Check, time.Millisecond, check.Works)
	})
}
