package agent

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"roster/agent/check"
	"roster/agent/daemon"
	"roster/agent/daemon/stalwart"
	"roster/agent/probe"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// newCheck returns the check that the config has for a daemon, or else the
// driver's own check. It returns nil if there is neither.
func newCheck(d *filev1.DaemonConfig, dir string, services []*v1.ServiceClaim, own func(context.Context) error) (*check.Check, error) {
	c := d.GetCheck()
	if len(c.GetCommand()) > 0 || c.GetUser() != "" {
		own = nil
	} else if c == nil && own == nil {
		return nil, nil
	}
	passwordFile, interval := c.GetPasswordFile(), c.GetInterval().AsDuration()
	if own != nil {
		passwordFile = d.GetStalwart().GetPasswordFile() // a new password ends the login backoff
		interval = cmp.Or(interval, stalwart.CheckInterval)
	}
	return check.New(check.Config{
		Func:    own,
		Command: c.GetCommand(), User: c.GetUser(), PasswordFile: passwordFile, Interval: interval,
		Record: filepath.Join(dir, "check"), Prober: &probe.Prober{HeaderOptional: d.GetStalwart() != nil},
	}, services)
}

// runCheck starts or stops the daemon's check, if it has one.
func (w *worker) runCheck(ctx context.Context, on bool) {
	switch {
	case on && w.check != nil && w.stopCheck == nil:
		ctx, cancel := context.WithCancel(ctx)
		var running sync.WaitGroup
		running.Go(func() { _ = w.check.Run(ctx) }) // it returns only the error of ctx
		running.Go(func() { w.reportCheck(ctx) })
		w.stopCheck = func() { cancel(); running.Wait() }
	case !on && w.stopCheck != nil:
		w.stopCheck()
		w.stopCheck = nil
	}
}

// reportCheck reports each result of the check at once, also while the worker waits for a
// daemon that hangs.
func (w *worker) reportCheck(ctx context.Context) {
	for {
		for _, s := range w.services {
			w.a.reports.putCheck(s.name, w.check.State())
		}
		select {
		case <-ctx.Done():
			return
		case <-w.check.Changed():
		}
	}
}

// unknownHealth returns the notice for a check without a result.
func unknownHealth(err error) *v1.Notice {
	text := err.Error()
	if !strings.Contains(text, "fix: ") {
		text += "; fix: run `roster agent check` on the host, and repair the daemon or its `check`"
	}
	return &v1.Notice{Unknown: v1.Observed_OBSERVED_HEALTH, Text: text}
}

// joinDetails joins texts with "; ". It skips empty and repeated ones.
func joinDetails(all ...string) string {
	all = slices.DeleteFunc(all, func(text string) bool { return text == "" })
	return strings.Join(slices.Compact(all), "; ")
}

// anyStalwart is a driver for Stalwart. Roster, a unit or a container may run the process.
type anyStalwart interface {
	Check(context.Context) error
	Bans(context.Context) (stalwart.Bans, error)
}

// checkOf returns the check that a driver provides, or nil if it has none.
func checkOf(d daemon.Driver) func(context.Context) error {
	s, is := d.(anyStalwart)
	if !is {
		return nil
	}
	return func(ctx context.Context) error {
		err := s.Check(ctx)
		switch {
		case errors.Is(err, stalwart.ErrStore), errors.Is(err, stalwart.ErrBlocked):
			return fmt.Errorf("%w: %w", check.ErrUnhealthy, err)
		case errors.Is(err, stalwart.ErrRefused):
			return fmt.Errorf("%w: %w", check.ErrLogin, err)
		}
		return err
	}
}
