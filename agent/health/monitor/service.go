package monitor

import (
	"cmp"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/agent/health/report"
	"roster/internal/diagnosis"
	"roster/internal/health"
	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

const (
	starting = v1.ServiceState_SERVICE_STATE_STARTING
	serving  = v1.ServiceState_SERVICE_STATE_SERVING
	failing  = v1.ServiceState_SERVICE_STATE_FAILING
	draining = v1.ServiceState_SERVICE_STATE_DRAINING
	drained  = v1.ServiceState_SERVICE_STATE_DRAINED
	stopped  = v1.ServiceState_SERVICE_STATE_STOPPED
)

const detailRestarts = "its daemon restarts"

// Service has the facts about one service, and the report that follows from them.
type Service struct {
	m      *Monitor
	daemon *Daemon
	claim  *v1.ServiceClaim

	// probed is what the worker found. Until seen is true, it is from the last agent process.
	probed *v1.ServiceReport
	seen   bool
	// stale is the serial of the last goal before the daemon's restart. A probe for that goal, or for an
	// older one, does not show that the service answers now.
	stale uint64
	// answered is when the first probe of its start passed. It is zero once a newer check has ended.
	answered time.Time
	// failsUntil is the time of the last KeepFailure.
	failsUntil time.Time
	// These five are those of report.Facts.
	checkFailedSince time.Time
	certificate      v1.Validity
	signals          map[string]*v1.Signal
	earlier          map[string]report.Entry
	portTests        []*v1.PortTest
	// history has its recent failures.
	history report.History
	clients

	// report is never changed, only replaced. announced is the newest one that members may hear.
	report, announced *v1.ServiceReport
}

func (s *Service) name() string { return s.claim.GetName() }

func (s *Service) facts(now time.Time) report.Facts {
	return report.Facts{
		Probed: s.probed, Recalled: !s.seen,
		Checks: s.daemon.resultsFor(s.name()), AwaitsCheck: s.awaitsCheck(now), CheckFailedSince: s.checkFailedSince,
		IdleCheck: s.daemon.idleResult(), Certificate: s.certificate, Blocks: s.daemon.blocks(),
		DrainsSick: s.drainsSick(), RefusesClients: s.refuses,
		Signals: s.signals, Earlier: s.earlier, StartDuration: s.daemon.starts.reported(), PortTests: s.portTests,
		CheckedWork: s.checkedWork(),
	}
}

// setReport stores the next report, and the times that later decisions need.
func (s *Service) setReport(next *v1.ServiceReport, now time.Time) {
	s.noteFailure(next, now)
	s.history.AddTo(next, now)
	if health.OfReport(s.report).MayLoseClients || health.OfReport(next).MayLoseClients {
		s.lastFault = now
	}
	s.noteFault(next, now)
	s.report = next
	for _, signal := range next.GetSignals() {
		s.earlier[signal.GetName()] = report.EntryOf(signal)
	}
	if !s.awaitsCheck(now) {
		s.answered = time.Time{}
	}
	if !next.GetCheckFailed() {
		s.checkFailedSince = time.Time{}
	} else if s.checkFailedSince.IsZero() {
		s.checkFailedSince = now
	}
	ready := s.standing().Ready()
	if ready {
		s.closed = time.Time{}
	}
	// Members hear that a service is ready only after its gate has opened.
	awaitsGate := ready && s.mayRefuse()
	if !s.seen || awaitsGate {
		return
	}
	if ready && s.wasUnready {
		s.readySince = now
	}
	s.isFound = s.isFound && next.GetState() == starting && s.daemon.activity.Runs && s.daemon.started.IsZero()
	s.announced, s.wasUnready = next, !ready && !s.isFound && !s.isNeeded()
}

// noteFault follows the beginning of the fault that the next report shows.
func (s *Service) noteFault(next *v1.ServiceReport, now time.Time) {
	wasReady := s.announced == s.report && !s.wasUnready && node.Serves(s.report)
	switch {
	case !health.OfReport(next).Sick:
		s.faultBegan = time.Time{}
	case !wasReady:
	case next.GetCheckFailed():
		s.faultBegan = cmp.Or(s.checkState(now).Began, now)
	default:
		// The time in a report has no monotonic part, so a later step of the clock would change its age.
		s.faultBegan = now.Add(-max(0, now.Sub(next.GetChangeTime().AsTime())))
	}
}

// awaitsCheck reports whether a service that has begun to answer still lacks the result of its first check.
func (s *Service) awaitsCheck(now time.Time) bool {
	return !s.answered.IsZero() && s.checkState(now).Began.Before(s.answered)
}

func (s *Service) state() v1.ServiceState {
	if !s.seen {
		return v1.ServiceState_SERVICE_STATE_UNSPECIFIED
	}
	return s.probed.GetState()
}

func (s *Service) answers() bool { return s.state() == serving }

// hasClients reports whether the service may get clients, or has some that a failed check would move.
func (s *Service) hasClients() bool { return s.answers() || s.drainsSick() }

// lingers reports whether the service may be in its drain_delay.
func (s *Service) lingers() bool { return s.state() == draining && s.daemon.activity.Lingers }

// drainsSick reports whether the service drains, and has refused its clients since before that,
// or still accepts them with a failed check.
func (s *Service) drainsSick() bool {
	if s.probed.GetState() != draining {
		return false
	}
	acceptsSick := s.daemon.activity.Lingers && s.checkFails()
	return s.refuses || acceptsSick
}

// State returns the state that the worker last found. It ignores the check.
func (s *Service) State() v1.ServiceState {
	s.m.mu.Lock()
	defer s.m.mu.Unlock()
	return s.state()
}

// LastProbe returns what the worker last found, or else the last agent process.
func (s *Service) LastProbe() *v1.ServiceReport {
	s.m.mu.Lock()
	defer s.m.mu.Unlock()
	return s.probed
}

// PutProbe takes what the worker has found. serial is that of the goal under which it looked.
func (s *Service) PutProbe(serial uint64, found *v1.ServiceReport) {
	m := s.m
	m.mu.Lock()
	defer m.mu.Unlock()
	if found.GetState() == serving && serial <= s.stale {
		found.State, found.Detail = starting, detailRestarts
	}
	learned := s.daemon.followStart(s, found)
	s.probed = found
	if learned {
		m.update(s.daemon.services...)
	}
	if s.seen {
		m.update(s)
		return
	}
	s.seen = true
	m.unprobed--
	m.updateAll()
	if m.unprobed == 0 {
		close(m.probed)
	}
}

// PutSilent makes a service that answered fail since a time. It reports whether the service answered.
func (s *Service) PutSilent(since time.Time, detail diagnosis.Text) bool {
	s.m.mu.Lock()
	defer s.m.mu.Unlock()
	if !s.answers() {
		return false
	}
	s.probed = proto.CloneOf(s.probed)
	s.probed.State, s.probed.ChangeTime = failing, timestamppb.New(since)
	s.probed.Detail, s.probed.Diagnosis = detail.Fields()
	s.m.update(s)
	return true
}

// PutCertificate takes the validity of the service's certificate. Before the first probe, an unknown one
// does not replace that of the last agent process.
func (s *Service) PutCertificate(is v1.Validity) {
	s.m.mu.Lock()
	defer s.m.mu.Unlock()
	if s.seen || is != v1.Validity_VALIDITY_UNSPECIFIED {
		s.certificate = is
		s.m.update(s)
	}
}

// PutSignal takes the value of any further signal. The table of package health says what follows from it.
func (s *Service) PutSignal(name string, value v1.SignalValue, detail string) {
	s.m.mu.Lock()
	defer s.m.mu.Unlock()
	if was := s.signals[name]; was.GetValue() == value && was.GetDetail() == detail {
		return
	}
	if value == health.NotApplicable {
		delete(s.signals, name)
	} else {
		s.signals[name] = &v1.Signal{Name: name, Value: value, Detail: detail}
	}
	s.m.update(s)
}

// PutPortTests takes the results for a service on silent nodes.
func (m *Monitor) PutPortTests(service string, all []*v1.PortTest) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if s := m.Service(service); s != nil {
		s.portTests = all
		m.update(s)
	}
}

// AwaitCheck keeps a service that has just begun to answer from being ready, until a new check has ended.
func (s *Service) AwaitCheck() {
	s.m.mu.Lock()
	defer s.m.mu.Unlock()
	s.answered = time.Now()
	s.hurryChecks()
}
