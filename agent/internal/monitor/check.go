package monitor

import (
	"context"
	"slices"
	"sync"
	"time"

	"roster/agent/check"
	"roster/agent/internal/report"
	"roster/internal/health"
)

// CheckConfig says how a daemon is checked.
type CheckConfig struct {
	// Check is nil if the daemon has none. Interval is its pause.
	Check    *check.Check
	Interval time.Duration
	// Fingerprint is that of its config. LastPassed is that of the config that has last passed, or empty.
	Fingerprint, LastPassed string
	// IsCommand is true if the check is a command. Gated is true if the daemon keeps its ports open for
	// this host while it has no service.
	IsCommand, Gated bool
	// Idle checks the stopped daemon once, and changes nothing. It is nil if that is not possible.
	Idle func(context.Context) error
	// Observe returns when the worker has looked at the daemon again, or when its context has ended.
	Observe func(context.Context)
}

// needsNoService reports whether the check may pass while its daemon has no service. A login needs a port.
func (c CheckConfig) needsNoService() bool { return c.IsCommand || c.Gated }

// mode says how a daemon is checked.
type mode uint8

const (
	// undecided: the first probes have not ended, so the results of the last agent process stay.
	undecided mode = iota
	notChecked
	// inUse: clients depend on the daemon, so its check runs.
	inUse
	// asSpare: the daemon runs without a service, and so does its check.
	asSpare
	// onTrial: the same, but its command may need a port that is closed. So no failure counts yet.
	onTrial
	// whileStopped: the idle check runs.
	whileStopped
)

func (m mode) runsCheck() bool { return m == inUse || m == asSpare }

// SetCheck gives the daemon its check. Call it before Monitor.Recall.
func (d *Daemon) SetCheck(cfg CheckConfig) {
	d.m.mu.Lock()
	defer d.m.mu.Unlock()
	d.cfg, d.state = cfg, cfg.Check.State()
}

func (d *Daemon) wantedMode() mode {
	if d.cfg.Check == nil {
		return notChecked
	}
	needed := d.cfg.needsNoService() && !d.down && slices.ContainsFunc(d.dependents, (*Daemon).hasClients)
	switch {
	case d.hasClients(), needed:
		return inUse
	case d.m.unprobed > 0 && d.mode == undecided:
		return undecided
	case d.activity.Spare && d.allAre(stopped):
		return d.spareMode()
	}
	return notChecked
}

// hasClients reports whether the daemon may get clients, or has some that a failed check would move.
func (d *Daemon) hasClients() bool {
	return d.activity.Lingers || d.usersLeave() ||
		slices.ContainsFunc(d.services, func(s *Service) bool { return s.answers() || s.drainsSick() })
}

// setMode stores a mode, and reports whether it is new. A check that ends loses its value.
func (d *Daemon) setMode(next mode) bool {
	if next == d.mode {
		return false
	}
	d.mode = next
	d.round++
	if !next.runsCheck() {
		d.result = d.result.Ended()
	}
	if next != whileStopped {
		d.idleResult = d.idleResult.Ended()
	}
	return true
}

// RunChecks checks the daemon as its mode says, until ctx ends. It reports each result at once, also while
// the worker waits for a daemon that hangs.
func (d *Daemon) RunChecks(ctx context.Context) {
	for d.cfg.Check != nil && ctx.Err() == nil {
		d.runRound(ctx)
	}
}

// runRound checks the daemon until its mode changes.
func (d *Daemon) runRound(ctx context.Context) {
	d.m.mu.Lock()
	mode, round, started := d.mode, d.round, d.started
	d.m.mu.Unlock()

	var running sync.WaitGroup
	defer running.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	switch mode {
	case inUse:
		running.Go(func() { _ = d.cfg.Check.Run(ctx) }) // it returns only the error of ctx
	case asSpare:
		running.Go(func() { d.checkAsSpare(ctx, started) })
	case onTrial:
		running.Go(func() { d.checkOnTrial(ctx, round) })
	case whileStopped:
		running.Go(func() { d.checkWhileStopped(ctx, round) })
	}
	for ctx.Err() == nil {
		d.m.mu.Lock()
		updated, over := d.m.updated, d.round != round
		d.m.mu.Unlock()
		if over {
			return
		}
		select {
		case <-ctx.Done():
		case <-updated:
		case <-d.cfg.Check.Changed():
			d.putState(d.cfg.Check.State())
		}
	}
}

// putState takes a new state of the check.
func (d *Daemon) putState(is check.State) {
	d.m.mu.Lock()
	defer d.m.mu.Unlock()
	d.state, d.result = is, d.result.After(report.ValueOf(is), is.Err, time.Now())
	if !d.mode.runsCheck() {
		d.result = d.result.Ended()
	}
	if is.Status == check.Works && !is.Began.Before(d.m.failureHeard) {
		d.knownFailure = d.m.failure
	}
	d.m.updateAll()
}

// parts returns the daemons whose checks count for this one's services.
func (d *Daemon) parts() (all []*Daemon) {
	if d.cfg.Check != nil {
		all = append(all, d)
	}
	for _, other := range d.needs {
		if other.cfg.needsNoService() || other.mode.runsCheck() {
			all = append(all, other)
		}
	}
	return all
}

func (d *Daemon) checks() (c report.Checks) {
	if i := slices.IndexFunc(d.needs, func(other *Daemon) bool { return other.down }); i >= 0 {
		c.Missing = d.needs[i].name
	}
	for _, other := range d.parts() {
		p := report.Part{State: other.state, Result: other.result, KnownFailure: other.knownFailure}
		if other != d {
			p.Needed = other.name
		}
		c.Parts = append(c.Parts, p)
	}
	return c
}

func (d *Daemon) fails() bool { return d.checks().State(time.Now()).Status == check.Fails }

// stalled reports whether a check that counts for the daemon waits for its store.
func (d *Daemon) stalled() bool {
	return slices.ContainsFunc(d.parts(), func(other *Daemon) bool { return other.cfg.Check.Stalled() })
}

// hurry ends the pause of the daemon's own check.
func (d *Daemon) hurry() {
	if d.mode.runsCheck() {
		d.cfg.Check.Hurry()
	}
}

func (d *Daemon) hurryParts() {
	for _, other := range d.parts() {
		other.hurry()
	}
}

// FailsAgain checks again, and waits for the result until ctx ends. It reports whether the newest result
// is a failure of a check that began after the order to end sessions.
func (d *Daemon) FailsAgain(ctx context.Context, ordered time.Time) bool {
	asked := time.Now()
	d.m.mu.Lock()
	d.hurryParts()
	d.m.mu.Unlock()
	for {
		d.m.mu.Lock()
		updated, s := d.m.updated, d.checks().State(time.Now())
		d.m.mu.Unlock()
		if ctx.Err() != nil || !s.Began.Before(asked) {
			return report.ValueOf(s) == health.False && !s.Held && !s.Began.Before(ordered)
		}
		select {
		case <-updated:
		case <-ctx.Done():
		}
	}
}
