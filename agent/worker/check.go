package worker

import (
	"context"
	"slices"
	"strings"
	"time"

	"roster/agent/config"
	"roster/agent/daemon"
	"roster/agent/decide"
	"roster/agent/health/check"
	"roster/agent/health/defaultcheck"
	"roster/agent/health/monitor"
	"roster/agent/mailserver"
	"roster/internal/health/checkpart"
	"roster/internal/slice"
	"roster/internal/users/usergroup"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// openCheck passes the check of the operator or the driver to the monitor, if there is one.
func (w *Worker) openCheck(d *filev1.DaemonConfig, spec daemon.Spec) error {
	cfg, has := config.Check(d, spec, w.server)
	if !has {
		return nil
	}
	cfg.Prober.OnHandshake = w.watchers.Saw
	c, err := w.newCheck(cfg, spec)
	if err != nil {
		return err
	}
	if err := w.openIdle(&c, d, spec); err != nil {
		return err
	}
	w.health.AddCheck(c)
	return nil
}

// openIdle lets a check run on the stopped daemon, if it can do that and has not started the daemon.
func (w *Worker) openIdle(c *monitor.CheckConfig, d *filev1.DaemonConfig, spec daemon.Spec) error {
	cfg, has := config.IdleCheck(d, w.server)
	if !has {
		ForgetIdleRuns(spec.Dir)
		return nil
	}
	idle, err := check.New(cfg, spec.Services)
	if err != nil {
		return err
	}
	w.idle, c.IsCommand = ReadIdleRuns(spec.Dir, c.Fingerprint, w.host.Log), true
	if !w.idle.Get().StartsDaemon {
		c.Idle, c.Observe = func(ctx context.Context) error { return w.runIdle(ctx, idle.Once) }, w.awaitIdle
	}
	return nil
}

// openParts passes the parts of the daemon's default check to the monitor.
func (w *Worker) openParts(d *filev1.DaemonConfig, spec daemon.Spec) error {
	whole := defaultcheck.Of(defaultcheck.Daemon{
		Config: d, Services: spec.Services, Server: w.server, Prober: w.prober, Dir: spec.Dir, ProbeNow: w.awaitStep,
		ProbesReplaced: w.host.Probe != nil, ServingInterval: w.host.ServingInterval,
	})
	for _, s := range w.services {
		s.envelope = whole.Envelopes[s.name]
	}
	parts := whole.Parts
	if len(parts) == 0 {
		return nil
	}
	names := slice.Map(parts, func(p checkpart.Part) string { return p.Name })
	added := check.AddedParts(config.CheckRecord(spec.Dir), names, w.host.RanBefore)
	for _, p := range parts {
		if p.Try == nil {
			w.health.AddCheck(monitor.CheckConfig{Part: p})
			continue
		}
		cfg := config.PartCheck(p, spec.Dir, w.attempt)
		c, err := w.newCheck(cfg, spec)
		if err != nil {
			return err
		}
		c.Part, c.Added = p, p.MayNotFit || slices.Contains(added, p.Name)
		c.Excuses = w.excuses(p, spec)
		w.health.AddCheck(c)
	}
	return nil
}

// excuses returns the function for monitor.CheckConfig.Excuses, or nil.
func (w *Worker) excuses(p checkpart.Part, spec daemon.Spec) func(context.Context, time.Time) bool {
	witness, has := mailserver.As[mailserver.Witness](w.server)
	if !has || p.Name == checkpart.Clients { // the clients of another service say nothing about its own
		return nil
	}
	return func(ctx context.Context, since time.Time) bool {
		if witness.LastServed(ctx).Before(since) {
			return false
		}
		check.ExcusePart(config.CheckRecord(spec.Dir), p.Name)
		return true
	}
}

// attempt adds what depends on the daemon to the circumstances of a part.
func (w *Worker) attempt() checkpart.Attempt {
	is := w.host.attempt()
	is.LastClient, is.FailsBeside = w.meter.LastClient, w.health.FailsBeside
	is.Answers = func(service string) bool {
		return w.host.Monitor.StateOf(service) == v1.ServiceState_SERVICE_STATE_SERVING
	}
	is.MayReplace = func() bool {
		goal, _ := w.host.Goals.GoalOf(w.name)
		return goal.AllowsReplacement(w.host.NeverStop)
	}
	is.RepairRefusal = func() string {
		ack, arrived := w.host.Monitor.LastAck()
		return decide.RepairRefusal(ack, time.Since(arrived))
	}
	return is
}

func (w *Worker) newCheck(cfg check.Config, spec daemon.Spec) (c monitor.CheckConfig, err error) {
	c = monitor.CheckConfig{
		Interval: cfg.Interval, Fingerprint: check.Fingerprint(cfg.Command, cfg.User, cfg.PasswordFile),
		IsCommand: len(cfg.Command) > 0, Gated: w.mode == v1.ChangeMode_CHANGE_MODE_GATE,
	}
	if c.Check, err = check.New(cfg, spec.Services); err != nil {
		return c, err
	}
	c.LastPassed, err = check.ReadRecord(cfg.Record)
	return c, err
}

// awaitStep makes the worker observe and probe its daemon again, and waits for that.
func (w *Worker) awaitStep(ctx context.Context) {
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
	is.Spare = settled && d.Goal.IsSpare() && !d.Stray
	is.Lingers = slices.ContainsFunc(d.Services, func(s decide.Service) bool {
		return s.Asked.Wanted == v1.Wanted_WANTED_DRAINING && s.Is.Mode == daemon.Open && plan.Choices[s.Name].Mode == daemon.Open
	})
	return is
}

// attempt returns the circumstances in which the running agent tries a part now.
func (h *Host) attempt() checkpart.Attempt {
	is := checkpart.Attempt{Observes: h.LacksRights || !h.Goals.Acts()}
	for _, d := range h.States {
		if users := d.health.Report().GetUsers(); usergroup.On(users.GetGrouping()) {
			is.Owns = owner(users.GetGrouping(), usergroup.TestsOf(users.GetTestAccounts()), usergroup.From(users.GetOwned()))
		}
	}
	return is
}

// owner returns the function for checkpart.Attempt.Owns. A server may drop the domain of a name, so a
// name must be in an owned group both with and without it.
func owner(by v1.Grouping, tests usergroup.Tests, owned usergroup.Set) func(string) bool {
	owned = owned.OfUsers() // the test group soon moves on
	return func(user string) bool {
		user = strings.ToLower(user)
		local, _, _ := strings.Cut(user, "@")
		if by == v1.Grouping_GROUPING_BY_NAME && !owned.Has(tests.Of(by, local)) {
			return false
		}
		return owned.Has(tests.Of(by, user))
	}
}
