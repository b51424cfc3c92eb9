package monitor

import (
	"context"
	"slices"
	"sync"
	"time"

	"roster/agent/health/check"
	"roster/agent/health/report"
	"roster/internal/health/checkpart"
)

// CheckConfig describes one check of a daemon: the operator's own, or a part of the default check.
type CheckConfig struct {
	// Check is nil for a part that is never tried. Interval is its pause.
	Check    *check.Check
	Interval time.Duration
	// Part is zero for the operator's own check. Added is that of report.Part.
	Part  checkpart.Part
	Added bool
	// Excuses reports whether real clients have worked since a time. The part then counts as Added. It may be nil.
	Excuses func(ctx context.Context, since time.Time) bool
	// Fingerprint is that of its config. LastPassed is that of the config that has last passed, or empty.
	Fingerprint, LastPassed string
	// IsCommand is true if the check is a command. Gated is true if the daemon keeps its ports open for
	// this host while it has no service.
	IsCommand, Gated bool
	// Idle checks the stopped daemon once, and changes nothing. It is nil if that is not possible.
	Idle func(context.Context) error
	// Observe goes with Idle. It returns when the worker has looked at the daemon again, or when its context has ended.
	Observe func(context.Context)
}

// needsNoService reports whether the check may pass while its daemon has no service. A login needs a port.
func (c CheckConfig) needsNoService() bool { return c.IsCommand || c.Gated || c.isPartOfDaemon() }

// isPartOfDaemon reports whether the check is a part that uses no port of a service.
func (c CheckConfig) isPartOfDaemon() bool { return c.Part.Name != "" && c.Part.Service == "" }

// daemonCheck runs one check, and has its results.
type daemonCheck struct {
	m      *Monitor
	daemon *Daemon
	cfg    CheckConfig
	// mode says how it runs now. round counts the changes of mode.
	mode  mode
	round int
	// state, result and knownFailure are those of report.Part.
	state        check.State
	result       report.Result
	knownFailure time.Time
	// failsSince is when a part that has never passed began to fail, or zero.
	failsSince time.Time
	// passesAsSpare is true if its command has passed while the daemon ran without a service.
	passesAsSpare bool
	// checksStopped is true while the idle check may run.
	checksStopped bool
	idleResult    report.Result
	// idleDue has one element if the pause before the next idle check must end.
	idleDue chan struct{}
}

// mode says how a check runs.
type mode uint8

const (
	// undecided: the first probes have not ended, so the results of the last agent process stay.
	undecided mode = iota
	notChecked
	// inUse: clients depend on the daemon, so its check runs.
	inUse
	// asSpare: no client depends on the check, and it runs too.
	asSpare
	// onTrial: the same, but its command may need a port that is closed. So no failure counts yet.
	onTrial
	// whileStopped: the idle check runs.
	whileStopped
)

func (m mode) runsCheck() bool { return m == inUse || m == asSpare }

// AddCheck gives the daemon a check. Call it before Monitor.Recall.
func (d *Daemon) AddCheck(cfg CheckConfig) {
	d.m.mu.Lock()
	defer d.m.mu.Unlock()
	if cfg.Check == nil {
		d.untried = append(d.untried, cfg.Part)
		return
	}
	c := &daemonCheck{m: d.m, daemon: d, cfg: cfg, state: cfg.Check.State(), checksStopped: cfg.Idle != nil, idleDue: make(chan struct{}, 1)}
	d.checks, d.m.checks = append(d.checks, c), append(d.m.checks, c)
}

func (c *daemonCheck) wantedMode() mode {
	d := c.daemon
	switch {
	case c.hasClients():
		return inUse
	case c.m.unprobed > 0 && c.mode == undecided:
		return undecided
	case d.activity.Spare && d.allAre(stopped), c.idlesBesideOthers():
		return c.spareMode()
	}
	return notChecked
}

// hasClients reports whether clients depend on the result of the check.
func (c *daemonCheck) hasClients() bool {
	d := c.daemon
	if s := c.m.Service(c.cfg.Part.Service); s != nil {
		return s.hasClients() || s.lingers()
	}
	needed := c.cfg.needsNoService() && !d.down && slices.ContainsFunc(d.dependents, (*Daemon).hasClients)
	return d.hasClients() || needed
}

// idlesBesideOthers reports whether the check is for a stopped service of a daemon that has clients.
func (c *daemonCheck) idlesBesideOthers() bool {
	s := c.m.Service(c.cfg.Part.Service)
	return s != nil && s.state() == stopped && c.daemon.hasClients()
}

// setMode stores a mode, and reports whether it is new. A check that ends loses its value.
func (c *daemonCheck) setMode(next mode) bool {
	if next == c.mode {
		return false
	}
	c.mode = next
	c.round++
	if !next.runsCheck() {
		c.result = c.result.Ended()
	}
	if next != whileStopped {
		c.idleResult = c.idleResult.Ended()
	}
	return true
}

// RunChecks runs each check of the daemon as its mode says, until ctx ends. It reports each result at
// once, also while the worker waits for a daemon that hangs.
func (d *Daemon) RunChecks(ctx context.Context) {
	var running sync.WaitGroup
	defer running.Wait()
	for _, c := range d.checks {
		running.Go(func() {
			for ctx.Err() == nil {
				c.runRound(ctx)
			}
		})
	}
}

// runRound runs the check until its mode changes.
func (c *daemonCheck) runRound(ctx context.Context) {
	c.m.mu.Lock()
	mode, round, started := c.mode, c.round, c.daemon.started
	c.m.mu.Unlock()

	var running sync.WaitGroup
	defer running.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	switch mode {
	case inUse:
		running.Go(func() { _ = c.cfg.Check.Run(ctx) }) // it returns only the error of ctx
	case asSpare:
		running.Go(func() { c.checkAsSpare(ctx, started) })
	case onTrial:
		running.Go(func() { c.checkOnTrial(ctx, round) })
	case whileStopped:
		running.Go(func() { c.checkWhileStopped(ctx, round) })
	}
	for ctx.Err() == nil {
		c.m.mu.Lock()
		updated, over := c.m.updated, c.round != round
		c.m.mu.Unlock()
		if over {
			return
		}
		select {
		case <-ctx.Done():
		case <-updated:
		case <-c.cfg.Check.Changed():
			is := c.cfg.Check.State()
			c.putState(is)
			c.askClients(ctx, is)
		}
	}
}

// askClients lets a part that has never passed only warn, if real clients work while it fails.
func (c *daemonCheck) askClients(ctx context.Context, is check.State) {
	if is.Status != check.Misconfigured || c.cfg.Added || c.cfg.Excuses == nil {
		c.failsSince = time.Time{}
		return
	}
	if c.failsSince.IsZero() {
		c.failsSince = time.Now()
	}
	if c.cfg.Excuses(ctx, c.failsSince) {
		c.m.mu.Lock()
		defer c.m.mu.Unlock()
		c.cfg.Added = true
		c.m.updateAll()
	}
}

// putState takes a new state of the check.
func (c *daemonCheck) putState(is check.State) {
	worked := is.Began
	if lastDone := c.cfg.Part.LastDone; lastDone != nil {
		worked = lastDone()
	}
	c.m.mu.Lock()
	defer c.m.mu.Unlock()
	c.state, c.result = is, c.result.After(report.ValueOf(is), is.Err, time.Now())
	if !c.mode.runsCheck() {
		c.result = c.result.Ended()
	}
	if is.Status == check.Works && !worked.Before(c.m.failureHeard) {
		c.knownFailure = c.m.failure
	}
	c.m.updateAll()
}

// hurry ends the pause of the check.
func (c *daemonCheck) hurry() {
	if c.mode.runsCheck() {
		c.cfg.Check.Hurry()
	}
}
