package stalwart

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"roster/agent/health/check"
	"roster/agent/mailserver/stalwart/admin"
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
	if errors.Is(err, admin.ErrRefused) {
		if lost := d.checkWithoutLogin(ctx); errors.Is(lost, admin.ErrStore) {
			return lost
		}
	}
	return err
}

// HealthCheck returns the parts of Check for package check. That package decides when a refused
// password is sent again, so Func always sends it.
func (d *Driver) HealthCheck() check.Config {
	var isLocal atomic.Bool
	return check.Config{
		Func: func(ctx context.Context) error {
			a := d.local.API(d.local.Current(ctx))
			a.ForgetRefusal()
			err := d.checkWithLogin(ctx)
			isLocal.Store(a.IsLocal())
			return explain(err)
		},
		Exempt:       isLocal.Load, // Stalwart never bans loopback
		WithoutLogin: func(ctx context.Context) error { return explain(d.checkWithoutLogin(ctx)) },
		PasswordFile: d.local.Config.GetPasswordFile(),
		Interval:     CheckInterval,
		StallAfter:   stallAfter,
	}
}

// explain adds the meaning that an error has for package check.
func explain(err error) error {
	switch {
	case errors.Is(err, admin.ErrStore):
		return fmt.Errorf("%w: %w", check.ErrUnhealthy, err)
	case errors.Is(err, admin.ErrRefused):
		return fmt.Errorf("%w: %w", check.ErrLogin, err)
	}
	return err
}

// checkWithLogin makes Stalwart read its database, and then its in-memory store.
func (d *Driver) checkWithLogin(ctx context.Context) error {
	p := d.local.Current(ctx)
	series, err := d.control.Series(ctx, p)
	if err != nil || series.IsRetired() {
		return lostIfSilent(err)
	}
	a := d.local.API(p)
	if err = a.ReadStore(ctx); err == nil {
		err = a.CheckMemory(ctx)
	}
	return lostIfSilent(err)
}

func (d *Driver) checkWithoutLogin(ctx context.Context) error {
	return lostIfSilent(d.local.API(d.local.Current(ctx)).CheckDirectory(ctx))
}

// lostIfSilent turns a timeout into ErrStore. Stalwart's calls hang while a store is silent.
func lostIfSilent(err error) error {
	if admin.IsTimeout(err) {
		return fmt.Errorf("%w: it does not answer in time: %w", admin.ErrStore, err)
	}
	return err
}
