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
