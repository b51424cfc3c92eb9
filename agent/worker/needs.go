package worker

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"roster/agent/config"
	"roster/agent/decide"
	"roster/agent/health/monitor"
	"roster/proto/pause"
	filev1 "roster/proto/roster/file/v1"
)

// neededWithin limits how long the start of a daemon waits for the daemons that it needs.
// One of them may be broken or frozen, and the daemon can still do a part of its work.
const neededWithin = 15 * time.Second

// State is the part of a daemon's state that the workers of other daemons read. It says whether
// the daemon must run.
type State struct {
	goals       Goals
	name        string
	keepRunning bool
	// needs and dependents are the daemons that it needs and that need it, also through others.
	needs, dependents []*State
	// changed has one element if the state of a dependent has changed.
	changed chan struct{}
	// observed is false until the first put.
	observed, runs, shouldRun, hasWork atomic.Bool
	health                             *monitor.Daemon
}

// NewStates returns the state of each daemon, by name. The config has no cycle of needs.
func NewStates(daemons []*filev1.DaemonConfig, goals Goals, health *monitor.Monitor) map[string]*State {
	all, direct := make(map[string]*State), make(map[string][]string)
	for _, d := range daemons {
		direct[config.NameOf(d)] = d.GetNeeds()
		all[config.NameOf(d)] = &State{
			goals: goals, name: config.NameOf(d), keepRunning: d.GetKeepRunning() || d.GetDriver() == config.DriverExternal, changed: make(chan struct{}, 1),
			health: health.Daemon(config.NameOf(d)),
		}
	}
	for _, own := range daemons {
		d := all[config.NameOf(own)]
		for open := slices.Clone(own.GetNeeds()); len(open) > 0; open = open[1:] {
			if other := all[open[0]]; !slices.Contains(d.needs, other) {
				d.needs, other.dependents = append(d.needs, other), append(other.dependents, d)
				d.health.Needs(other.health)
				open = append(open, direct[other.name]...)
			}
		}
	}
	return all
}

// put stores whether the daemon runs, whether it should, whether it has work, and whether it certainly does not run.
func (d *State) put(runs, shouldRun, hasWork, down bool) {
	d.health.PutDown(down)
	if d.observed.Load() && d.runs.Load() == runs && d.shouldRun.Load() == shouldRun && d.hasWork.Load() == hasWork {
		return
	}
	d.hasWork.Store(hasWork)
	d.shouldRun.Store(shouldRun)
	d.runs.Store(runs)
	d.observed.Store(true)
	for _, other := range d.needs {
		other.Wake()
	}
}

// need says why the daemon must run without a service.
func (d *State) need() (need decide.Need) {
	if hasUsers, _ := d.health.Users(); hasUsers {
		return decide.Need{Why: "its users have not moved yet", Sure: true, InUse: true, HasUsers: true}
	}
	for _, other := range d.dependents {
		goal, _ := d.goals.GoalOf(other.name) // its worker may not have seen the newest set yet
		if other.hasWork.Load() || goal.Starts() {
			return decide.Need{Why: other.name + " needs it", Sure: true, InUse: true}
		}
	}
	if d.keepRunning {
		return decide.Need{Why: "it has `keep_running`", Sure: true}
	}
	for _, other := range d.dependents {
		unknown := !other.observed.Load()
		if other.runs.Load() || other.shouldRun.Load() || other.keepRunning {
			return decide.Need{Why: other.name + " needs it", Sure: true}
		}
		if unknown {
			need.Why = other.name + " needs it"
		}
	}
	return need
}

// awaitNeeds waits until the daemons that it needs are running, and reports whether it has waited.
// If Postfix gets a client before Dovecot runs, it refuses that port for a minute.
func (d *State) awaitNeeds(ctx context.Context) (waited bool) {
	ctx, cancel := context.WithTimeout(ctx, neededWithin)
	defer cancel()
	for ctx.Err() == nil && slices.ContainsFunc(d.needs, func(other *State) bool { return !other.runs.Load() }) {
		pause.For(ctx, decide.QuickProbe)
		waited = true
	}
	return waited
}

// unsafe returns the value of decide.Daemon.Unsafe.
func (d *State) unsafe() string {
	if _, block := d.health.Users(); block.Gone {
		return block.Why.Cause
	}
	return ""
}

// Wake makes the daemon's worker take its next step now.
func (d *State) Wake() {
	select {
	case d.changed <- struct{}{}:
	default:
	}
}
