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
		Record: filepath.Join(dir, "check"),
	}, services)
}

// runCheck starts or stops the daemon's check, if it has one.
func (w *worker) runCheck(ctx context.Context, on bool) {
	switch {
	case on && w.check != nil && w.stopCheck == nil:
		ctx, cancel := context.WithCancel(ctx)
		var running sync.WaitGroup
		running.Go(func() { _ = w.check.Run(ctx) }) // it returns only the error of ctx
		w.stopCheck = func() { cancel(); running.Wait() }
	case !on && w.stopCheck != nil:
		w.stopCheck()
		w.stopCheck = nil
	}
}

// addCheckResult adds the result of the check to the report of a service that is
// serving.
func (w *worker) addCheckResult(r *v1.ServiceReport) {
	if w.check == nil || r.GetState() != v1.ServiceState_SERVICE_STATE_SERVING {
		return
	}
	state := w.check.State()
	r.CheckFailed = state.Status == check.Fails
	if state.Err != nil {
		r.Detail = joinDetails(r.GetDetail(), "check: "+state.Err.Error())
	}
}

// joinDetails joins texts with "; ". It skips empty and repeated ones.
func joinDetails(all ...string) string {
	all = slices.DeleteFunc(all, func(text string) bool { return text == "" })
	return strings.Join(slices.Compact(all), "; ")
}

// anyStalwart is the driver of a Stalwart, whoever runs its process.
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
