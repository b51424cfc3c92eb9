package stalwart

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"time"
)

// CheckInterval is the usual pause between two calls of Check. A check costs Stalwart two
// small reads, and no new login.
const CheckInterval = 2 * time.Second

// Check returns an error if Stalwart cannot read its database or its in-memory store. A probe
// cannot detect these failures. The error is ErrRefused or ErrStore if the cause is certain.
func (d *Driver) Check(ctx context.Context) error {
	a := d.api(d.currentProcess(ctx))
	v, err := d.versionAt(ctx, a)
	if err == nil {
		err = v.check(ctx, a)
	}
	// The second test needs no login, so a wrong password does not hide its result.
	if err == nil || errors.Is(err, ErrRefused) {
		if lost := a.checkMemory(ctx); err == nil || errors.Is(lost, ErrStore) {
			err = lost
		}
	}
	if timeout, is := errors.AsType[net.Error](err); is && timeout.Timeout() {
		err = fmt.Errorf("%w: it does not answer in time: %w", ErrStore, err)
	}
	if err != nil {
		return fmt.Errorf("daemon %s: %w", d.spec.Name, err)
	}
	return nil
}

// checkMemory returns an error if Stalwart cannot read its in-memory store, usually Redis.
// The requests of users need that store for their rate limits, but those of this host are
// exempt. So the test offers an OAuth code that does not exist: Stalwart looks it up there,
// answers 400, and counts no failed login.
func (a api) checkMemory(ctx context.Context) error {
	form := url.Values{"grant_type": {"authorization_code"}, "code": {"roster-check"}, "client_id": {"roster"}, "redirect_uri": {"roster:check"}}
	status, _, err := a.do(ctx, http.MethodPost, "/auth/token", []byte(form.Encode()), func(r *http.Request) {
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	})
	switch {
	case err != nil:
		return fmt.Errorf("test of the in-memory store (Redis): %w", err)
	case status >= http.StatusInternalServerError:
		return fmt.Errorf("%w: a read of its in-memory store (Redis) gives %w", ErrStore, statusError(status))
	}
	return nil
}

// versionAt returns the version of a process. Without Stalwart's config, it asks the API
// for a page that only 0.16 has.
func (d *Driver) versionAt(ctx context.Context, a api) (version, error) {
	if d.version != nil {
		return d.version, nil
	}
	if v := a.version.Load(); v != nil {
		return *v, nil
	}
	var v version = v016{d}
	if _, err := a.raw(ctx, http.MethodGet, "/api/account", nil); errors.Is(err, statusError(http.StatusNotFound)) {
		v = v015{d}
	} else if err != nil {
		return nil, err
	}
	if d.currentProcess(ctx).PID != 0 { // an unknown process may be upgraded unseen
		a.version.Store(&v)
	}
	return v, nil
}
