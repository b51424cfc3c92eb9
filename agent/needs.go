package agent

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"roster/agent/check"
	"roster/agent/internal/decide"
	"roster/proto/pause"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// neededWithin limits how long the start of a daemon waits for the daemons that it needs.
// One of them may be broken or frozen, and the daemon can still do a part of its work.
const neededWithin = 15 * time.Second

// daemonState is the part of a daemon's state that the workers of other daemons read. This file has
// the methods that say whether it must run, and health.go those that say whether it works.
type daemonState struct {
	a           *Agent
	name        string
	keepRunning bool
	// needs and users are the daemons that it needs and that need it, also through others.
	needs, users []*daemonState
	// changed has one element if the state of a user has changed.
	changed chan struct{}
	// observed is false until the first put.
	observed, runs, shouldRun atomic.Bool

	check *check.Check // nil if there is none
	// checksIdle is true if the check can pass while the daemon has no service. A login needs a port.
	checksIdle bool
	// checking is true while the check runs. down is true if the daemon certainly does not run.
	checking, down atomic.Bool
	// lingers is true while a service is in its drain_delay. passedInDelay is true if the check has
	// passed in that time, or when it began.
	lingers, passedInDelay atomic.Bool
	// hasUsers is true while it owns groups of users. closed is what its services report while it
	// must get no clients because of those groups, or nil.
	hasUsers atomic.Bool
	closed   atomic.Pointer[v1.ServiceReport]
}

// newDaemonStates returns the state of each daemon, without its check. The config has no cycle of needs.
func (a *Agent) newDaemonStates(daemons []*filev1.DaemonConfig) map[string]*daemonState {
	all, direct := make(map[string]*daemonState), make(map[string][]string)
	for _, d := range daemons {
		direct[nameOf(d)] = d.GetNeeds()
		all[nameOf(d)] = &daemonState{
			a: a, name: nameOf(d), keepRunning: d.GetKeepRunning() || d.GetDriver() == DriverExternal, changed: make(chan struct{}, 1),
			checksIdle: len(d.GetCheck().GetCommand()) > 0 || a.modes[nameOf(d)].ChangeMode == v1.ChangeMode_CHANGE_MODE_GATE,
		}
	}
	for _, config := range daemons {
		d := all[nameOf(config)]
		for open := slices.Clone(config.GetNeeds()); len(open) > 0; open = open[1:] {
			if other := all[open[0]]; !slices.Contains(d.needs, other) {
				d.needs, other.users = append(d.needs, other), append(other.users, d)
				open = append(open, direct[other.name]...)
			}
		}
	}
	return all
}

// put stores whether the daemon runs, whether it should, and whether it certainly does not.
func (d *daemonState) put(runs, shouldRun, down bool) {
	if d.down.Swap(down) != down {
		d.a.reports.refresh()
	}
	if d.observed.Load() && d.runs.Load() == runs && d.shouldRun.Load() == shouldRun {
		return
	}
	d.shouldRun.Store(shouldRun)
	d.runs.Store(runs)
	d.observed.Store(true)
	for _, other := range d.needs {
		signal(other.changed)
	}
}

// need says why the daemon must run without a service.
func (d *daemonState) need() (need decide.Need) {
	if d.hasUsers.Load() {
		return decide.Need{Why: "its users have not moved yet", Sure: true, HasUsers: true}
	}
	if d.keepRunning {
		return decide.Need{Why: "it has `keep_running`", Sure: true}
	}
	for _, user := range d.users {
		unknown := !user.observed.Load()
		t, _ := d.a.held.taskOf(user.name) // its worker may not have seen the newest set yet
		if user.runs.Load() || user.shouldRun.Load() || user.keepRunning || t.Starts() {
			return decide.Need{Why: user.name + " needs it", Sure: true}
		}
		if unknown {
			need.Why = user.name + " needs it"
		}
	}
	return need
}

// awaitNeeds waits until the daemons that it needs are running, and reports whether it has waited.
// If Postfix gets a client before Dovecot runs, it refuses that port for a minute.
func (d *daemonState) awaitNeeds(ctx context.Context) (waited bool) {
	ctx, cancel := context.WithTimeout(ctx, neededWithin)
	defer cancel()
	for ctx.Err() == nil && slices.ContainsFunc(d.needs, func(other *daemonState) bool { return !other.runs.Load() }) {
		pause.For(ctx, decide.QuickProbe)
		waited = true
	}
	return waited
}
