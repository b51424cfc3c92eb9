package check_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"roster/agent/health/check"
)

// refused is an agent whose check has passed, and whose login was refused after that.
type refused struct {
	*agent
	logins atomic.Int32
	// rest is the part of the check that needs no login.
	rest daemon
}

func startRefused(t *testing.T) *refused {
	r := &refused{agent: startAgent(t)}
	r.stop()
	r.cfg.PasswordFile, r.cfg.WithoutLogin = filepath.Join(t.TempDir(), "password"), r.rest.check
	r.cfg.Func = func(ctx context.Context) error { r.logins.Add(1); return r.check(ctx) }
	r.writePassword("old", time.Unix(1, 0))
	r.restart()
	expect(t, r.Check, time.Second, check.Works)
	r.says(check.ErrLogin)
	expect(t, r.Check, time.Second, check.Misconfigured)
	r.logins.Store(0)
	return r
}

func (r *refused) writePassword(password string, changed time.Time) {
	err := os.WriteFile(r.cfg.PasswordFile, []byte(password), 0o600)
	if err = errors.Join(err, os.Chtimes(r.cfg.PasswordFile, changed, changed)); err != nil {
		r.t.Fatal(err)
	}
}

func TestThePartsWithoutALoginGoOnAfterARefusedLogin(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := startRefused(t)
		next := time.Now().Add(check.FirstBackoff).UTC().Format(time.TimeOnly)
		for _, step := range []struct {
			rest error
			want check.Status
		}{{errOther, check.Misconfigured}, {check.ErrUnhealthy, check.Fails}, {nil, check.Misconfigured}} {
			r.rest.says(step.rest)
			expect(t, r.Check, time.Minute, step.want)
			if s := r.restart(); s.Status != step.want {
				t.Errorf("after a restart: %+v", s)
			}
			synctest.Wait()
			if s := r.State(); s.Status != check.Fails && !strings.Contains(s.Err.Error(), next) {
				t.Errorf("the state does not name %s: %v", next, s.Err)
			}
		}
		if n := r.logins.Load(); n != 0 {
			t.Errorf("%d logins during the wait", n)
		}
	})
}

func TestALoginThatCannotCauseABanIsRepeatedSoon(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := startRefused(t)
		r.stop()
		r.cfg.Exempt = func() bool { return true }
		r.restart()
		expect(t, r.Check, time.Hour, check.Misconfigured)
		r.says(nil)
		expect(t, r.Check, 20*time.Second, check.Works)
	})
}

func TestWhatEndsTheWaitAfterARefusedLogin(t *testing.T) {
	for name, end := range map[string]func(*refused){
		"another password": func(r *refused) { r.writePassword("new", time.Unix(1, 0)) },
		"a touched file":   func(r *refused) { r.writePassword("old", time.Unix(2, 0)) },
		"a passed check": func(r *refused) {
			if err := check.EndWait(r.cfg.Record); err != nil {
				r.t.Error(err)
			}
		},
	} {
		for _, restarts := range []bool{false, true} {
			t.Run(fmt.Sprint(name, "/restart=", restarts), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					r := startRefused(t)
					r.says(nil)
					expect(t, r.Check, time.Minute, check.Misconfigured)
					if restarts {
						r.stop()
					}
					if end(r); restarts {
						r.restart()
					}
					expect(t, r.Check, time.Second, check.Works)
					if s := r.restart(); s.Err != nil {
						t.Errorf("the refusal is still stored: %+v", s)
					}
				})
			})
		}
	}
}

func TestTheWaitThatAReleasedAgentStoredGoesOn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := startRefused(t)
		r.stop()
		config, err := os.ReadFile(r.cfg.Record)
		stored := fmt.Appendf(nil, `{"Config":%q,"Changed":"1970-01-01T00:00:01Z","Until":%q,"Rest":2400000000000}`,
			config, time.Now().Add(40*time.Minute).Format(time.RFC3339))
		if err = errors.Join(err, os.WriteFile(r.cfg.Record+"-refused", stored, 0o600)); err != nil {
			t.Fatal(err)
		}
		r.says(nil)
		r.restart()
		expect(t, r.Check, 39*time.Minute, check.Misconfigured)
		expect(t, r.Check, 2*time.Minute, check.Works)
	})
}
