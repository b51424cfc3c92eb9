package check_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"roster/agent/health/check"
	"roster/integration/rig/await"
	v1 "roster/proto/roster/v1"
)

func TestMain(m *testing.M) { await.NoLeaks(m) }

// run starts a check in virtual time. It runs until the test ends.
func run(t *testing.T, cfg check.Config) *check.Check {
	t.Helper()
	c, err := check.New(cfg, nil)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- c.Run(ctx) }()
	t.Cleanup(func() {
		cancel()
		if err := <-ended; !errors.Is(err, context.Canceled) {
			t.Errorf("run: %v", err)
		}
	})
	return c
}

func expect(t *testing.T, c *check.Check, after time.Duration, want check.Status) {
	t.Helper()
	time.Sleep(after)
	synctest.Wait()
	if s := c.State(); s.Status != want {
		t.Errorf("the check says %s, not %s: %v", s.Status, want, s.Err)
	}
}

var errOther = errors.New("a program is missing")

// daemon gives the same result to each check until a test changes it.
type daemon struct {
	mu     sync.Mutex
	answer error
}

func (d *daemon) says(answer error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.answer = answer
}

func (d *daemon) check(context.Context) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.answer
}

func TestAFirstCheckThatHangsIsReportedAfterOneTimeLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		hangs := func(ctx context.Context) error { <-ctx.Done(); return ctx.Err() }
		expect(t, run(t, check.Config{Func: hangs}), check.Timeout, check.Misconfigured)
	})
}

func TestOnlyADaemonThatWorkedBeforeCanFail(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := &daemon{answer: check.ErrUnhealthy}
		record := filepath.Join(t.TempDir(), "check")
		cfg := check.Config{Func: d.check, Record: record}
		c := run(t, cfg)
		expect(t, c, time.Hour, check.Misconfigured)
		d.says(nil)
		expect(t, c, time.Minute, check.Works)
		d.says(fmt.Errorf("the store is away: %w", check.ErrUnhealthy))
		expect(t, c, time.Minute, check.Fails)
		d.says(errOther)
		expect(t, c, time.Minute, check.Unknown)
		d.says(check.ErrLogin)
		expect(t, c, time.Minute, check.Misconfigured)
		d.says(nil)
		expect(t, c, check.FirstBackoff+time.Minute, check.Works)

		// The agent restarts while the daemon does not work.
		d.says(check.ErrUnhealthy)
		expect(t, run(t, cfg), time.Minute, check.Fails)
		// After a change of the config the old result does not count.
		cfg.Func, cfg.Command = nil, []string{"false"}
		if c, err := check.New(cfg, nil); err != nil || c.State().Status != check.Unknown {
			t.Errorf("state %v, error %v", c.State(), err)
		}
	})
}

func TestASingleFailureIsCheckedAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var asked atomic.Int32
		c := run(t, check.Config{Func: func(context.Context) error {
			if asked.Add(1)%2 == 0 {
				return check.ErrUnhealthy
			}
			return nil
		}})
		for range 100 {
			expect(t, c, 10*time.Second, check.Works)
		}
	})
}

func TestAFailureThatReturnsSoonIsFoundSooner(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const interval = 9 * time.Second
		d := &daemon{}
		c := run(t, check.Config{Func: d.check, Interval: interval})
		expect(t, c, 0, check.Works)
		d.says(check.ErrUnhealthy)
		expect(t, c, interval+time.Second, check.Fails)
		d.says(nil)
		expect(t, c, interval, check.Works)
		d.says(check.ErrUnhealthy)
		expect(t, c, interval/3+time.Second, check.Fails)
	})
}

func TestASingleCheckWithoutAResultIsRepeated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var asked atomic.Int32
		c := run(t, check.Config{Func: func(context.Context) error { return []error{nil, errOther}[asked.Add(1)%2] }})
		for range 100 {
			expect(t, c, 10*time.Second, check.Works)
		}
	})
}

func TestACheckThatHangsHasFailedAtItsTimeLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var hangs atomic.Bool
		c := run(t, check.Config{Func: func(ctx context.Context) error {
			if hangs.Load() {
				<-ctx.Done()
			}
			return ctx.Err()
		}})
		expect(t, c, time.Second, check.Works)
		hangs.Store(true)
		c.Hurry()
		expect(t, c, check.Timeout+time.Second, check.Fails)
	})
}

// Ten nodes with the same wrong password may cost the user at most 100 refused logins
// in a day.
func TestARefusedLoginIsRarelyRepeated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var asked atomic.Int32
		c := run(t, check.Config{Func: func(context.Context) error { asked.Add(1); return check.ErrLogin }})
		expect(t, c, 9*time.Minute, check.Misconfigured)
		if n := asked.Load(); n != 1 {
			t.Errorf("asked %d times in ten minutes", n)
		}
		expect(t, c, 24*time.Hour, check.Misconfigured)
		if n := asked.Load(); n > 10 {
			t.Errorf("asked %d times in a day", n)
		}
	})
}

func TestAnAgentThatIsStartedAgainAndAgainDoesNotRepeatARefusedLogin(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		asked, file := 0, filepath.Join(t.TempDir(), "password")
		write := func(password string, changed time.Time) {
			err := os.WriteFile(file, []byte(password), 0o600)
			if err = errors.Join(err, os.Chtimes(file, changed, changed)); err != nil {
				t.Fatal(err)
			}
		}
		write("old", time.Now())
		cfg := check.Config{Record: filepath.Join(t.TempDir(), "check"), PasswordFile: file, Func: func(context.Context) error { asked++; return check.ErrLogin }}
		starts := func() {
			for range 5 {
				c, err := check.New(cfg, nil)
				if err != nil {
					t.Fatal(err)
				}
				ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
				_ = c.Run(ctx) // it returns only the error of ctx
				cancel()
				if c.State().Status != check.Misconfigured {
					t.Errorf("state %v", c.State())
				}
			}
		}
		starts()
		if asked != 1 {
			t.Errorf("asked %d times with one password", asked)
		}
		write("new", time.Now())
		starts()
		if asked != 2 {
			t.Errorf("asked %d times with two passwords", asked)
		}
	})
}

func TestACommandsExitStatusIsTheResult(t *testing.T) {
	for script, want := range map[string]check.Status{
		"exit 0": check.Works, "exit 1": check.Fails, "exit 2": check.Unknown, "kill -9 $$": check.Unknown,
	} {
		t.Run(script, func(t *testing.T) {
			dir := t.TempDir()
			answer := filepath.Join(dir, "answer")
			write := func(text string) {
				if err := os.WriteFile(answer, []byte(text), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			write("exit 0")
			c, err := check.New(check.Config{Command: []string{"sh", answer}, Interval: 5 * time.Millisecond}, nil)
			if err != nil {
				t.Fatal(err)
			}
			ctx, cancel := context.WithCancel(t.Context())
			ended := make(chan error, 1)
			go func() { ended <- c.Run(ctx) }()
			defer func() { cancel(); <-ended }()
			for _, step := range []struct {
				text string
				want check.Status
			}{{"exit 0", check.Works}, {script, want}} {
				write(step.text)
				await.Within(t, time.Minute, time.Millisecond, step.text, func() error {
					if state := c.State(); state.Status != step.want {
						return fmt.Errorf("the check says %s: %w", state.Status, state.Err)
					}
					return nil
				})
			}
		})
	}
}

func TestAConfigThatCannotCheckIsRefused(t *testing.T) {
	imap := []*v1.ServiceClaim{{Name: "imap", Endpoints: []*v1.Endpoint{{Service: "imap"}}}}
	for name, c := range map[string]struct {
		cfg      check.Config
		services []*v1.ServiceClaim
	}{
		"nothing":        {check.Config{}, imap},
		"both":           {check.Config{Command: []string{"true"}, User: "ann"}, imap},
		"no password":    {check.Config{User: "ann"}, imap},
		"nothing to ask": {check.Config{User: "ann", PasswordFile: "word"}, []*v1.ServiceClaim{{Name: "smtp-inbound", Endpoints: []*v1.Endpoint{{Service: "smtp-inbound"}}}}},
	} {
		if _, err := check.New(c.cfg, c.services); err == nil {
			t.Errorf("%s was accepted", name)
		}
	}
}
