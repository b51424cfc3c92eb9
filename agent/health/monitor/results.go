package monitor

import (
	"context"
	"slices"
	"time"

	"roster/agent/health/check"
	"roster/agent/health/report"
	"roster/internal/health"
	"roster/internal/health/checkpart"
)

// This file says which checks count for a service, and reads their results.

func countsFor(p checkpart.Part, service string) bool { return p.Service == "" || p.Service == service }

// checksFor returns the checks that count for a service of the daemon. For "", it returns those that
// count for all its services.
func (d *Daemon) checksFor(service string) (all []*daemonCheck) {
	for _, c := range d.checks {
		if countsFor(c.cfg.Part, service) {
			all = append(all, c)
		}
	}
	for _, other := range d.needs {
		for _, c := range other.checks {
			canRun := c.cfg.needsNoService() || c.mode.runsCheck()
			if c.cfg.Part.Service == "" && canRun {
				all = append(all, c)
			}
		}
	}
	return all
}

// FailsBeside is checkpart.Attempt.FailsBeside.
func (d *Daemon) FailsBeside(service, part string) bool {
	d.m.mu.Lock()
	defer d.m.mu.Unlock()
	return slices.ContainsFunc(d.checksFor(service), func(c *daemonCheck) bool {
		return c.cfg.Part.Name != part && c.mode.runsCheck() && c.state.Status == check.Fails
	})
}

// resultsFor returns the results of checksFor.
func (d *Daemon) resultsFor(service string) (all report.Checks) {
	if i := slices.IndexFunc(d.needs, func(other *Daemon) bool { return other.down }); i >= 0 {
		all.Missing = d.needs[i].name
	}
	for _, c := range d.checksFor(service) {
		p := report.Part{
			Name: c.cfg.Part.Name, Does: c.cfg.Part.Does, Added: c.cfg.Added,
			State: c.state, Result: c.result, KnownFailure: c.knownFailure,
		}
		if c.daemon != d {
			p.Needed = c.daemon.name
		}
		all.Parts = append(all.Parts, p)
	}
	for _, p := range d.untried {
		if countsFor(p, service) {
			all.Untried = append(all.Untried, p)
		}
	}
	return all
}

// idleResult returns the last result of the operator's check while the daemon was stopped.
func (d *Daemon) idleResult() report.Result {
	for _, c := range d.checks {
		if c.cfg.Part.Name == "" {
			return c.idleResult
		}
	}
	return report.Result{}
}

func (s *Service) checks() []*daemonCheck { return s.daemon.checksFor(s.name()) }

func (s *Service) checkState(now time.Time) check.State {
	return s.daemon.resultsFor(s.name()).State(now)
}

func (s *Service) checkFails() bool { return s.checkState(time.Now()).Status == check.Fails }

// stalled reports whether a check of the service waits for its store.
func (s *Service) stalled() bool {
	return slices.ContainsFunc(s.checks(), func(c *daemonCheck) bool { return c.cfg.Check.Stalled() })
}

func (s *Service) hurryChecks() {
	for _, c := range s.checks() {
		c.hurry()
	}
}

// FailsAgain checks again, and waits for the result until ctx ends. It reports whether the newest result
// is a failure that is newer than the order to end sessions. A check that hangs fails only at its time limit.
// So one that began before the order counts too, if the check after it does not pass before ctx ends.
func (s *Service) FailsAgain(ctx context.Context, ordered time.Time) bool {
	asked := time.Now()
	s.m.mu.Lock()
	s.hurryChecks()
	s.m.mu.Unlock()
	for {
		s.m.mu.Lock()
		updated, is := s.m.updated, s.checkState(time.Now())
		s.m.mu.Unlock()
		if ctx.Err() != nil || !is.Began.Before(asked) {
			isNew := !is.Began.Before(ordered) || is.Ended.After(ordered) && is.Ended.Before(asked)
			return report.ValueOf(is) == health.False && isNew
		}
		select {
		case <-updated:
		case <-ctx.Done():
		}
	}
}
