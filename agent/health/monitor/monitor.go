// Package monitor keeps the health of a host's services. It runs the checks, collects what probes and
// other watchers find, and holds the content of the next heartbeat. It must not know drivers, the
// config file or the connection to members.
//
// Every change takes the same steps, under one lock: a method stores a fact, package report makes the
// new reports, and those who wait are notified. Begin reading at Monitor.update.
package monitor

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/agent/health/report"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// Monitor has the health of all services of a host. It is safe for concurrent use.
type Monitor struct {
	// services are those of the config, sorted by name.
	services []*Service
	daemons  []*Daemon
	checks   []*daemonCheck
	// due has one element if members must get a heartbeat.
	due chan struct{}
	// probed is closed when each service has its first report.
	probed chan struct{}

	// mu protects the fields below, and those of all services and daemons.
	mu sync.Mutex
	// host has the parts of the heartbeat that are about the whole host.
	host *v1.Heartbeat
	// set is the newest one that the agent has begun to apply, or nil.
	set *v1.AssignmentSet
	// unknown has the reports of services that the set names, and the config lacks.
	unknown []*v1.ServiceReport
	// updated is closed and replaced after each change that may concern clients or checks.
	updated chan struct{}
	// unprobed counts the services without a first report.
	unprobed int
	// ack is a member's last acknowledgement. It arrived at acked.
	ack   *v1.HeartbeatAck
	acked time.Time
	// led is when the last acknowledgement with a leader arrived.
	led time.Time
	// failure is the last failure time that a member has sent. It first arrived at failureHeard.
	failure, failureHeard time.Time
	// work is the last work time that a member has sent, or nil. It first arrived at workHeard.
	work      *timestamppb.Timestamp
	workHeard time.Time
}

// New returns a monitor for the services of a config, and for their daemons.
func New(claims []*v1.ServiceClaim) *Monitor {
	m := &Monitor{
		host: new(v1.Heartbeat), unprobed: len(claims),
		due: make(chan struct{}, 1), probed: make(chan struct{}), updated: make(chan struct{}),
	}
	if m.unprobed == 0 {
		close(m.probed)
	}
	for _, c := range claims {
		d := m.Daemon(c.GetDaemon())
		if d == nil {
			d = &Daemon{m: m, name: c.GetDaemon()}
			m.daemons = append(m.daemons, d)
		}
		empty := &v1.ServiceReport{Service: c.GetName()}
		s := &Service{m: m, daemon: d, claim: c, probed: empty, report: empty, announced: empty}
		s.signals, s.earlier = map[string]*v1.Signal{}, map[string]report.Entry{}
		m.services, d.services = append(m.services, s), append(d.services, s)
	}
	slices.SortFunc(m.services, func(a, b *Service) int { return cmp.Compare(a.name(), b.name()) })
	slices.SortFunc(m.daemons, func(a, b *Daemon) int { return cmp.Compare(a.name, b.name) })
	return m
}

// Service returns a service of the config, or nil.
func (m *Monitor) Service(name string) *Service { return slice.Find(m.services, (*Service).name, name) }

// StateOf returns the state in which a worker last found a service.
func (m *Monitor) StateOf(service string) v1.ServiceState { return m.Service(service).State() }

// Daemon returns a daemon of the config, or nil.
func (m *Monitor) Daemon(name string) *Daemon {
	return slice.Find(m.daemons, func(d *Daemon) string { return d.name }, name)
}

// update follows each change of a fact about some services. The caller holds the lock.
func (m *Monitor) update(services ...*Service) {
	now := time.Now()
	var changed, announced bool
	for _, c := range m.checks {
		if c.setMode(c.wantedMode()) {
			changed, services = true, m.services
		}
	}
	for _, s := range services {
		last, lastAnnounced := s.report, s.announced
		s.setReport(report.Of(s.facts(now), last, now), now)
		changed = changed || report.Differs(last, s.report)
		announced = announced || report.Differs(lastAnnounced, s.announced)
	}
	if changed {
		m.broadcast()
	}
	if announced {
		wake(m.due)
	}
}

// updateAll follows a change of a fact that is about more than one service, or that no report shows.
func (m *Monitor) updateAll() {
	m.update(m.services...)
	m.broadcast()
}

// Updated returns a channel that is closed at the next change.
func (m *Monitor) Updated() <-chan struct{} {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.updated
}

// Probed returns a channel that is closed when each service has its first report.
func (m *Monitor) Probed() <-chan struct{} { return m.probed }

func (m *Monitor) broadcast() {
	close(m.updated)
	m.updated = make(chan struct{})
}

// wake puts an element into a channel that has room for one.
func wake(to chan<- struct{}) {
	select {
	case to <- struct{}{}:
	default:
	}
}
