package agent

import (
	"context"
	"slices"

	"roster/agent/check"
	"roster/agent/daemon"
	"roster/agent/internal/checkrecord"
	"roster/agent/internal/config"
	"roster/agent/internal/decide"
	"roster/agent/internal/monitor"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// openCheck passes the daemon's check to the monitor, if there is one.
func (w *worker) openCheck(d *filev1.DaemonConfig, spec daemon.Spec) (err error) {
	cfg, has := config.Check(w.a.cfg.settings(), d, spec, w.driver)
	if !has {
		return nil
	}
	c := monitor.CheckConfig{
		Interval: cfg.Interval, Fingerprint: checkrecord.Fingerprint(cfg.Command, cfg.User, cfg.PasswordFile),
		IsCommand: len(cfg.Command) > 0, Gated: w.mode == v1.ChangeMode_CHANGE_MODE_GATE, Observe: w.awaitStep,
	}
	if c.Check, err = check.New(cfg, spec.Services); err != nil {
		return err
	}
	if c.LastPassed, err = checkrecord.Read(cfg.Record); err != nil {
		return err
	}
	if idle, has := config.IdleCheck(w.a.cfg.settings(), d); has {
		separate, err := check.New(idle, spec.Services)
		if err != nil {
			return err
		}
		c.Idle, c.IsCommand = separate.Once, true
	}
	w.health.SetCheck(c)
	return nil
}

// awaitStep makes the worker observe and probe its daemon again, and waits for that.
func (w *worker) awaitStep(ctx context.Context) {
	ctx, done := context.WithCancel(ctx)
	defer done()
	select {
	case w.stepWanted <- done:
		<-ctx.Done()
	case <-ctx.Done():
	}
}

// activityOf returns the facts of a step that say how the daemon is checked.
func activityOf(d decide.Daemon, plan decide.Plan) monitor.Activity {
	is := monitor.Activity{Runs: d.Seen.Running || d.Seen.Adoptable}
	settled := !d.Unseen && !d.Seen.Unfinished && is.Runs == plan.Choices.Set().Runs()
	is.Spare = settled && d.Goal.IsSpare()
	is.Lingers = slices.ContainsFunc(d.Services, func(s decide.Service) bool {
		return s.Asked.Wanted == v1.Wanted_WANTED_DRAINING && s.Is.Mode == daemon.Open && plan.Choices[s.Name].Mode == daemon.Open
	})
	return is
}
