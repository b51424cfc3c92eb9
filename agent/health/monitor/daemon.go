package monitor

import (
	"cmp"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"roster/agent/health/check"
	"roster/agent/health/report"
	"roster/internal/health/checkpart"
	v1 "roster/proto/roster/v1"
)

// Daemon has the facts that the services of one daemon share.
type Daemon struct {
	m        *Monitor
	name     string
	services []*Service
	// needs and dependents are the daemons that it needs and that need it, also through others.
	needs, dependents []*Daemon

	// report is nil at first. It is never changed, only replaced.
	report   *v1.DaemonReport
	activity Activity
	// started is when the agent last saw its process appear, or zero.
	started time.Time
	starts  startTimes
	// down is true if it has failed, and certainly does not run.
	down bool
	// hasUsers is true while it owns groups of users.
	hasUsers bool
	block    report.Block

	checks []*daemonCheck
	// untried has the parts of its default check that never run.
	untried []checkpart.Part
}

// Activity is what a worker knows about its daemon before it acts.
type Activity struct {
	// Runs is true if the daemon has a process.
	Runs bool
	// Spare is true if it has no service, could get one, and is neither about to start nor to stop.
	Spare bool
	// Lingers is true while a service is in its drain_delay.
	Lingers bool
}

// Needs makes the health of another daemon count for this one. Call it before any other method.
func (d *Daemon) Needs(other *Daemon) {
	d.needs, other.dependents = append(d.needs, other), append(other.dependents, d)
}

// PutActivity takes the activity of the daemon.
func (d *Daemon) PutActivity(is Activity) {
	d.m.mu.Lock()
	defer d.m.mu.Unlock()
	if is.Runs && !d.activity.Runs && d.services[0].seen {
		d.started = time.Now()
	}
	if is != d.activity {
		d.activity = is
		d.m.updateAll()
	}
}

// PutDown takes whether the daemon has failed, and certainly does not run.
func (d *Daemon) PutDown(down bool) {
	d.m.mu.Lock()
	defer d.m.mu.Unlock()
	if down != d.down {
		d.down = down
		d.m.updateAll()
	}
}

// PutUsers takes whether the daemon owns groups of users, and why it must get no clients because of
// them. It reports whether more than a text has changed.
func (d *Daemon) PutUsers(has bool, block report.Block) bool {
	d.m.mu.Lock()
	defer d.m.mu.Unlock()
	changed := has != d.hasUsers || block.Daemon != d.block.Daemon || block.Gone != d.block.Gone
	d.hasUsers, d.block = has, block
	if changed {
		d.m.updateAll()
	}
	return changed
}

// Users returns the values of the last PutUsers.
func (d *Daemon) Users() (has bool, block report.Block) {
	d.m.mu.Lock()
	defer d.m.mu.Unlock()
	return d.hasUsers, d.block
}

// HasUnprobedUsers reports whether the daemon has users, and none of its services passes a probe.
func (d *Daemon) HasUnprobedUsers() bool {
	d.m.mu.Lock()
	defer d.m.mu.Unlock()
	return d.hasUsers && !slices.ContainsFunc(d.services, (*Service).answers)
}

// FailsWhileUsersLeave reports whether the check of a drained daemon fails before its users have moved.
func (d *Daemon) FailsWhileUsersLeave() bool {
	d.m.mu.Lock()
	defer d.m.mu.Unlock()
	return d.usersLeave() && d.resultsFor("").State(time.Now()).Status == check.Fails
}

// hasClients reports whether the daemon may get clients, or has some that a failed check would move.
func (d *Daemon) hasClients() bool {
	return d.activity.Lingers || d.usersLeave() || slices.ContainsFunc(d.services, (*Service).hasClients)
}

func (d *Daemon) usersLeave() bool {
	return d.hasUsers && !d.down && d.allAre(draining, drained, stopped)
}

// allAre reports whether each service of the daemon has one of some states.
func (d *Daemon) allAre(states ...v1.ServiceState) bool {
	return !slices.ContainsFunc(d.services, func(s *Service) bool { return !slices.Contains(states, s.state()) })
}

// blocks returns those of the daemon, and of the daemons that it needs.
func (d *Daemon) blocks() (all []report.Block) {
	for _, other := range append([]*Daemon{d}, d.needs...) {
		if other.block != (report.Block{}) {
			all = append(all, other.block)
		}
	}
	return all
}

// Report returns the report on the daemon, or nil.
func (d *Daemon) Report() *v1.DaemonReport {
	d.m.mu.Lock()
	defer d.m.mu.Unlock()
	return d.report
}

// PutReport changes the report on the daemon.
func (d *Daemon) PutReport(change func(*v1.DaemonReport)) {
	d.m.mu.Lock()
	defer d.m.mu.Unlock()
	next := proto.CloneOf(cmp.Or(d.report, &v1.DaemonReport{Name: d.name}))
	change(next)
	if !proto.Equal(next, d.report) {
		d.report = proto.CloneOf(next)
		wake(d.m.due)
	}
}
