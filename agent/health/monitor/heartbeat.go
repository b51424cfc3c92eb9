package monitor

import (
	"cmp"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/agent/health/check"
	"roster/agent/health/report"
	v1 "roster/proto/roster/v1"
)

// Due returns a channel that has an element while members lack a change.
func (m *Monitor) Due() <-chan struct{} { return m.due }

// Heartbeat returns the next heartbeat without its sequence number. Its reports must not be changed.
func (m *Monitor) Heartbeat() *v1.Heartbeat {
	m.mu.Lock()
	defer m.mu.Unlock()
	h := proto.CloneOf(m.host)
	for _, s := range m.services {
		h.Reports = append(h.Reports, s.announced)
	}
	h.Reports = append(h.Reports, m.unknown...)
	slices.SortFunc(h.Reports, func(a, b *v1.ServiceReport) int { return cmp.Compare(a.GetService(), b.GetService()) })
	for _, d := range m.daemons {
		if d.report != nil {
			h.Daemons = append(h.Daemons, d.report)
		}
	}
	return report.Fit(h)
}

// PutHost changes the parts of the heartbeat that are about the whole host.
func (m *Monitor) PutHost(change func(*v1.Heartbeat)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	was := proto.CloneOf(m.host)
	change(m.host)
	if !proto.Equal(was, m.host) {
		wake(m.due)
	}
}

// Begin records that the agent begins to apply a set. Services that the set restarts are starting from
// now on, so no heartbeat has that set's version and a report from before the restart. serial is that of
// the newest goal before this set.
func (m *Monitor) Begin(set *v1.AssignmentSet, restarts []string, serial uint64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, name := range restarts {
		s := m.Service(name)
		s.stale = serial
		if s.answers() {
			s.probed = &v1.ServiceReport{Service: name, State: starting, Detail: detailRestarts}
			m.update(s)
		}
	}
	m.followRetries(set)
	m.unknown = nil
	for _, a := range set.GetAssignments() {
		if m.Service(a.GetService()) == nil {
			m.unknown = append(m.unknown, &v1.ServiceReport{
				Service: a.GetService(), State: failing, Gone: true, ChangeTime: timestamppb.Now(),
				Detail: "no daemon in this agent's config serves it: add it there, or take it from the topology",
			})
		}
	}
	m.host.Epoch, m.host.Generation = set.GetEpoch(), set.GetGeneration()
	wake(m.due)
}

// Hear takes a member's acknowledgement.
func (m *Monitor) Hear(ack *v1.HeartbeatAck) {
	m.mu.Lock()
	defer m.mu.Unlock()
	newFailure := ack.GetFailedChecks() > 0 && m.ack.GetFailedChecks() == 0
	workEnded := m.ack.GetDrained() && !ack.GetDrained()
	m.ack, m.acked = ack, time.Now()
	if ack.GetHasLeader() {
		m.led = m.acked
	}
	// After a restore, a new time may be older than the last one.
	if at := ack.GetFailureTime(); at != nil && !at.AsTime().Equal(m.failure) {
		m.failure, m.failureHeard, newFailure = at.AsTime(), m.acked, true
	}
	m.followWork(ack.GetWorkTime())
	for _, c := range m.checks {
		// If the shared store has failed, all nodes must find out before one ends sessions.
		if newFailure && c.state.Status != check.Fails {
			c.hurry()
		}
		if workEnded {
			c.hurry()
			wake(c.idleDue)
		}
	}
	for _, s := range m.services {
		if slices.Contains(ack.GetSharedFaults(), s.name()) {
			s.lastShared = m.acked
		}
		if ack.GetHasLeader() && s.notePeers(ack, m.acked) {
			m.update(s)
		}
		switch {
		case s.refusal() != nil:
			s.lastRefused = m.acked
			m.update(s)
		case ack.GetHasLeader() && !s.lastRefused.IsZero():
			s.lastRefused = time.Time{}
			m.update(s)
		}
	}
	m.broadcast()
}

// LastAck returns a member's last acknowledgement, or nil, and when it arrived.
func (m *Monitor) LastAck() (*v1.HeartbeatAck, time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.ack, m.acked
}
