package stalwart

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	"roster/agent/check"
)

// CheckInterval is the usual pause between two calls of Check. A check costs Stalwart two
// small reads, and no new login.
const CheckInterval = 2 * time.Second

// stallAfter is how long a check may wait before its node gets the lowest weight. With CheckInterval and a
// second for the balancer, a silent database gets new clients for at most 6 s.
const stallAfter = 3 * time.Second

// Check returns an error if Stalwart cannot read its database or its in-memory store. A probe
// cannot detect these failures. The error is ErrRefused or ErrStore if the cause is certain.
func (d *Driver) Check(ctx context.Context) error {
	err := d.checkWithLogin(ctx)
	if errors.Is(err, ErrRefused) {
		if lost := d.checkWithoutLogin(ctx); errors.Is(lost, ErrStore) {
			return lost
		}
	}
	return err
}

// HealthCheck returns the parts of Check for package check. That package decides when a refused
// password is sent again, so Func always sends it.
func (d *Driver) HealthCheck() check.Config {
	var local atomic.Bool
	return check.Config{
		Func: func(ctx context.Context) error {
			a := d.api(d.currentProcess(ctx))
			a.forgetRefusal()
			err := d.checkWithLogin(ctx)
			local.Store(a.local.Load())
			return explain(err)
		},
		Exempt:       local.Load, // Stalwart never bans loopback
		WithoutLogin: func(ctx context.Context) error { return explain(d.checkWithoutLogin(ctx)) },
		PasswordFile: d.config.GetPasswordFile(),
		Interval:     CheckInterval,
		StallAfter:   stallAfter,
	}
}

// explain adds the meaning that an error has for package check.
func explain(err error) error {
	switch {
	case errors.Is(err, ErrStore), errors.Is(err, ErrBlocked):
		return fmt.Errorf("%w: %w", check.ErrUnhealthy, err)
	case errors.Is(err, ErrRefused):
		return fmt.Errorf("%w: %w", check.ErrLogin, err)
	}
	return err
}

func (d *Driver) checkWithLogin(ctx context.Context) error {
	return d.checkStores(ctx, func(a api) error {
		v, err := d.versionAt(ctx, a)
		if err != nil {
			return err
		}
		return v.check(ctx, a)
	})
}

func (d *Driver) checkWithoutLogin(ctx context.Context) error {
	return d.checkStores(ctx, func(a api) error { return a.checkDirectory(ctx) })
}

// checkStores runs a test of the database, and then that of the in-memory store. A Foreign also
// fails if its process takes no mail, because it cannot replace that process.
func (d *Driver) checkStores(ctx context.Context, database func(api) error) error {
	if d.process == nil && d.isBlocked(ctx) {
		return ErrBlocked
	}
	a := d.api(d.currentProcess(ctx))
	err := database(a)
	if err == nil {
		err = a.checkMemory(ctx)
	}
	if isTimeout(err) {
		err = fmt.Errorf("%w: it does not answer in time: %w", ErrStore, err)
	}
	return err
}

// checkDirectory returns an error if Stalwart cannot look up accounts. No request without a login
// reads the database of 0.16. So the test offers a name that does not exist and is in no cache:
// Stalwart looks it up, and answers 401. That counts towards a ban unless the request comes from
// loopback, so the test is skipped otherwise.
func (a api) checkDirectory(ctx context.Context) error {
	if !a.local.Load() {
		return nil
	}
	status, _, err := a.do(ctx, http.MethodGet, "/jmap/session", nil, func(r *http.Request) {
		r.SetBasicAuth("roster-check@"+strings.ToLower(rand.Text())+".invalid", "none")
	})
	if status >= http.StatusInternalServerError {
		return fmt.Errorf("%w: a search for an account gives %w", ErrStore, statusError(status))
	}
	return err
}

// checkMemory returns an error if Stalwart cannot read its in-memory store, usually Redis.
// The requests of users need that store for their rate limits, but those of this host are
// exempt. So the test offers an OAuth code that does not exist: Stalwart looks it up there,
// answers 400, and counts no failed login.
func (a api) checkMemory(ctx context.Context) error {
	form := url.Values{"grant_type": {"authorization_code"}, "code": {"roster-check"}, "client_id": {"roster"}, "redirect_uri": {"roster:check"}}
	status, err := a.postForm(ctx, "/auth/token", form)
	switch {
	case err != nil:
		return fmt.Errorf("test of the in-memory store (Redis): %w", err)
	case status >= http.StatusInternalServerError:
		return fmt.Errorf("%w: a read of its in-memory store (Redis) gives %w", ErrStore, statusError(status))
	}
	return nil
}
