package stalwart

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"roster/agent/check"
	"roster/agent/internal/mailserver/stalwart/admin"
	"roster/agent/internal/mailserver/stalwart/local"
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
	case errors.Is(err, admin.ErrStore), errors.Is(err, ErrBlocked):
		return fmt.Errorf("%w: %w", check.ErrUnhealthy, err)
	case errors.Is(err, admin.ErrRefused):
		return fmt.Errorf("%w: %w", check.ErrLogin, err)
	}
	return err
}

func (d *Driver) checkWithLogin(ctx context.Context) error {
	return d.checkStores(ctx, func(p local.Process) error {
		v, a, err := d.reach(ctx, p)
		if err != nil {
			return err
		}
		return v.Check(ctx, a)
	})
}

func (d *Driver) checkWithoutLogin(ctx context.Context) error {
	return d.checkStores(ctx, func(p local.Process) error { return d.local.API(p).CheckDirectory(ctx) })
}

// checkStores runs a test of the database, and then that of the in-memory store. A Foreign also
// fails if its process takes no mail, because it cannot replace that process.
func (d *Driver) checkStores(ctx context.Context, database func(local.Process) error) error {
	if d.local.IsForeign() && d.v016.IsBlocked(ctx) {
		return ErrBlocked
	}
	p := d.local.Current(ctx)
	err := database(p)
	if err == nil {
		err = d.local.API(p).CheckMemory(ctx)
	}
	if admin.IsTimeout(err) {
		err = fmt.Errorf("%w: it does not answer in time: %w", admin.ErrStore, err)
	}
	return err
}
