package agent

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"

	"roster/agent/config"
	"roster/agent/daemon"
	"roster/agent/health/check"
	"roster/agent/health/defaultcheck"
	"roster/agent/health/report"
	"roster/agent/watch/users"
	"roster/agent/worker"
	"roster/internal/diagnosis"
	"roster/internal/health/checkpart"
	"roster/internal/users/usergroup"
	"roster/proto/reasons"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// inspectHealth runs each check of a daemon once, if the daemon runs.
func (d inspectedDaemon) inspectHealth(ctx context.Context, c *filev1.DaemonCheck) error {
	spec := d.Spec
	// A builtin daemon is a part of the running agent, so only its ports show that it runs.
	runs := c.GetRunning() || slices.ContainsFunc(c.GetServices(), answers)
	var results []error
	if cfg, has := config.Check(c.GetConfig(), spec, d.Server); has {
		own, err := check.New(cfg, spec.Services)
		if err != nil {
			return fmt.Errorf("daemon %s: %w", spec.Name, err)
		}
		// Another program may answer at the ports of a stopped daemon.
		mayStart := d.inspectIdleRuns(c, cfg) && !c.GetRunning() && c.GetConfig().GetDriver() != config.DriverBuiltin
		if runs && !mayStart {
			results = append(results, d.inspectOwnCheck(ctx, c, own))
		}
	}
	whole := defaultcheck.Of(defaultcheck.Daemon{
		Config: d.Config, Services: spec.Services, Server: d.Server, Prober: d.Prober,
		ProbesReplaced: d.ProbesReplaced, ServingInterval: d.ServingInterval,
	})
	for _, p := range whole.Parts {
		err := d.inspectPart(ctx, p, spec, runs)
		for _, s := range c.GetServices() {
			if p.Service == "" || p.Service == s.GetName() {
				s.Parts = append(s.Parts, report.OfAttempt(p, err))
			}
		}
		if checkpart.Passed(err) {
			err = nil
		}
		if runs && !errors.Is(err, checkpart.ErrNotTried) && !d.onlyWarns(p, spec.Name) {
			results = append(results, err)
		}
	}
	addCheckResults(c, results)
	return nil
}

// inspectIdleRuns adds the warning that a command has started its daemon. It reports whether the
// command must not run while the daemon is stopped.
func (d inspectedDaemon) inspectIdleRuns(c *filev1.DaemonCheck, cfg check.Config) (forbidden bool) {
	if len(cfg.Command) == 0 {
		return false
	}
	if !config.ChecksWhenStopped(c.GetConfig()) {
		return true
	}
	fingerprint := check.Fingerprint(cfg.Command, cfg.User, cfg.PasswordFile)
	err := worker.ReadIdleRuns(filepath.Join(d.Agent.Dir, "daemons", c.GetName()), fingerprint, slog.New(slog.DiscardHandler)).Warning(c.GetName())
	if err != nil {
		c.Notices = append(c.Notices, diagnosis.Of(err).Advice(worker.WarnCheckStarts))
	}
	return err != nil
}

func answers(s *filev1.ServiceCheck) bool {
	return slices.ContainsFunc(s.GetEndpoints(), (*filev1.EndpointCheck).GetAnswers)
}

// inspectOwnCheck returns the result of the operator's check. If it passes, the agent's wait after a
// refused login ends.
func (d inspectedDaemon) inspectOwnCheck(ctx context.Context, c *filev1.DaemonCheck, own *check.Check) error {
	if err := own.Once(ctx); err != nil {
		return err
	}
	// A user who may not enter the data folder cannot know whether the agent waits.
	err := check.EndWait(config.CheckRecord(filepath.Join(d.Agent.Dir, "daemons", c.GetName())))
	if err != nil && !errors.Is(err, os.ErrPermission) {
		c.Faults = append(c.Faults, err.Error())
	}
	return nil
}

// inspectPart returns the result of one part of a default check.
func (d inspectedDaemon) inspectPart(ctx context.Context, p checkpart.Part, spec daemon.Spec, runs bool) error {
	if p.Try == nil {
		return checkpart.NotTried("%s", p.Does)
	}
	if !runs && !p.NeedsNoDaemon {
		return checkpart.NotTried("the daemon does not run")
	}
	attempt := checkpart.Attempt{Observes: d.Agent.Mode() == v1.AgentMode_AGENT_MODE_OBSERVE}
	if usergroup.On(users.Grouping(d.Agent.Dir)) {
		attempt.Owns = func(string) bool { return false } // only the running agent knows its groups
	}
	part, err := check.New(config.PartCheck(p, spec.Dir, func() checkpart.Attempt { return attempt }), nil)
	if err != nil {
		return err
	}
	return part.Once(ctx)
}

// onlyWarns reports whether a part may not fit this host, and has never passed for the running agent.
func (d inspectedDaemon) onlyWarns(p checkpart.Part, daemon string) bool {
	dir := filepath.Join(d.Agent.Dir, "daemons", daemon)
	passed, _ := check.ReadRecord(config.PartCheck(p, dir, nil).Record)
	mayNotFit := p.MayNotFit || check.IsAddedPart(config.CheckRecord(dir), p.Name)
	return mayNotFit && passed == ""
}

// addCheckResults adds the results of all checks that were tried to the findings about a daemon.
func addCheckResults(c *filev1.DaemonCheck, results []error) {
	if len(results) > 0 && errors.Join(results...) == nil {
		c.Works = new(true)
	}
	for _, err := range results {
		if errors.Is(err, check.ErrUnhealthy) || errors.Is(err, checkpart.ErrFull) {
			c.Works, c.Faults = new(false), append(c.Faults, "its check fails: "+reasons.CheckMessage(err.Error()))
		} else if err != nil {
			c.Notices = append(c.Notices, report.UnknownHealth(err))
		}
	}
}
