package agent

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"roster/agent/check"
	"roster/agent/daemon"
	"roster/agent/internal/config"
	"roster/agent/internal/mailserver"
	"roster/agent/internal/report"
	"roster/internal/checkpart"
	"roster/proto/reasons"
	filev1 "roster/proto/roster/file/v1"
)

// inspectHealth runs each check of a daemon once, if the daemon runs.
func (a *Agent) inspectHealth(ctx context.Context, c *filev1.DaemonCheck, spec daemon.Spec, server mailserver.Server) error {
	// A builtin daemon is a part of the running agent, so only its ports show that it runs.
	runs := c.GetRunning() || slices.ContainsFunc(c.GetServices(), answers)
	var results []error
	if cfg, has := config.Check(c.GetConfig(), spec, server); has {
		own, err := check.New(cfg, spec.Services)
		if err != nil {
			return fmt.Errorf("daemon %s: %w", spec.Name, err)
		}
		if runs {
			results = append(results, a.inspectOwnCheck(ctx, c, own))
		}
	}
	for _, p := range a.checkParts(c.GetConfig(), server) {
		err := a.inspectPart(ctx, p, spec, runs)
		for _, s := range c.GetServices() {
			if p.Service == "" || p.Service == s.GetName() {
				s.Parts = append(s.Parts, report.OfAttempt(p, err))
			}
		}
		if runs && !errors.Is(err, checkpart.ErrNotTried) {
			results = append(results, err)
		}
	}
	addCheckResults(c, results)
	return nil
}

func answers(s *filev1.ServiceCheck) bool {
	return slices.ContainsFunc(s.GetEndpoints(), (*filev1.EndpointCheck).GetAnswers)
}

// inspectOwnCheck returns the result of the operator's check. If it passes, the agent's wait after a
// refused login ends.
func (a *Agent) inspectOwnCheck(ctx context.Context, c *filev1.DaemonCheck, own *check.Check) error {
	if err := own.Once(ctx); err != nil {
		return err
	}
	// A user who may not enter the data folder cannot know whether the agent waits.
	err := check.EndWait(config.CheckRecord(filepath.Join(a.cfg.Dir, "daemons", c.GetName())))
	if err != nil && !errors.Is(err, os.ErrPermission) {
		c.Faults = append(c.Faults, err.Error())
	}
	return nil
}

// inspectPart returns the result of one part of a default check.
func (a *Agent) inspectPart(ctx context.Context, p checkpart.Part, spec daemon.Spec, runs bool) error {
	if p.Try == nil {
		return checkpart.NotTried("%s", p.Does)
	}
	if !runs && !p.NeedsNoDaemon {
		return checkpart.NotTried("the daemon does not run")
	}
	attempt := func() checkpart.Attempt { return checkpart.Attempt{Observes: a.observes(), Inspects: true} }
	part, err := check.New(config.PartCheck(p, spec.Dir, attempt), nil)
	if err != nil {
		return err
	}
	return part.Once(ctx)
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
