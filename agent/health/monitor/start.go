package monitor

import (
	"time"

	"google.golang.org/protobuf/proto"

	"roster/agent/decide"
	"roster/internal/diagnosis"
	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

const (
	// quickStart is the time below which no report has the duration of a start.
	quickStart = 5 * time.Second
	// progressStep rounds the time of a start that goes on. Members store each new value.
	progressStep = 10 * time.Second
)

// startTimes has how long the starts of a daemon take.
type startTimes struct {
	// last is that of the last start that has succeeded.
	last time.Duration
	// advancedFor is how long the present start had lasted at its last progress, or 0.
	advancedFor time.Duration
	// resumed is true if an earlier agent process began the present start.
	resumed bool
}

// learn takes the time of a start that has succeeded. Of a resumed one, the agent has seen only a part.
func (t *startTimes) learn(took time.Duration) {
	if !t.resumed || took > t.last {
		t.last = took
	}
}

// reported returns ServiceReport.start_duration, or 0.
func (t startTimes) reported() time.Duration {
	known := max(t.last.Round(time.Second), t.advancedFor.Truncate(progressStep))
	if known < quickStart {
		return 0
	}
	return min(known, node.LongestStart)
}

// StartAdvanced takes the news that the daemon's start makes progress. That gives it more time. It also
// makes the services start again whose attempt has outlasted the failed ones; see decide.FailedStart.
func (d *Daemon) StartAdvanced() {
	d.m.mu.Lock()
	defer d.m.mu.Unlock()
	for _, s := range d.services {
		if s.state() == failing && s.probed.GetGone() && !d.activity.Runs && !time.Now().Before(s.failsUntil) {
			s.probed = proto.CloneOf(s.probed)
			decide.StartAgain(s.probed, diagnosis.Detail(s.probed))
		}
		if s.report.GetState() == starting && s.report.GetChangeTime() != nil {
			d.starts.advancedFor = max(d.starts.advancedFor, time.Since(s.report.GetChangeTime().AsTime()))
		}
	}
	d.m.update(d.services...)
}

// KeepFailure makes the service stay failed until a time, whatever progress the next attempt makes.
func (s *Service) KeepFailure(until time.Time) {
	s.m.mu.Lock()
	defer s.m.mu.Unlock()
	s.failsUntil = until
}

// followStart learns from a service whose start ends with a new probe. A port that opens in a running daemon
// says nothing about a start. It reports whether the reports of the daemon's services change.
func (d *Daemon) followStart(s *Service, found *v1.ServiceReport) bool {
	if s.state() != starting || found.GetState() == starting || s.report.GetChangeTime() == nil {
		return false
	}
	was, began := d.starts.reported(), s.report.GetChangeTime().AsTime()
	hasNewProcess := d.starts.advancedFor > 0 || !d.started.Before(began)
	if found.GetState() == serving && hasNewProcess {
		d.starts.learn(time.Since(began))
	}
	d.starts.advancedFor, d.starts.resumed = 0, false
	return d.starts.reported() != was
}

// StartLimit returns how long the service's start may take, as far as is known now.
func (s *Service) StartLimit() time.Duration {
	s.m.mu.Lock()
	defer s.m.mu.Unlock()
	return node.StartLimit(s.report)
}
