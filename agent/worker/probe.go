package worker

import (
	"context"
	"errors"
	"slices"
	"time"

	"roster/agent/daemon"
	"roster/agent/decide"
	"roster/agent/health/envelope"
	"roster/agent/health/monitor"
	"roster/agent/health/probe"
	"roster/agent/health/report"
	"roster/agent/mailserver"
	"roster/agent/watch"
	"roster/internal/diagnosis"
	"roster/proto/enum"
	v1 "roster/proto/roster/v1"
)

// service is the state of one service in its worker.
type service struct {
	host     *Host
	watchers *watch.List
	prober   *probe.Prober
	server   mailserver.Server
	claim    *v1.ServiceClaim
	name     string
	health   *monitor.Service
	probes   decide.Probes
	// next is when the service is probed again.
	next time.Time
	// managed is true if the agent managed a running daemon at the last probe.
	managed bool
	// slowest is the longest time that a successful probe of this process took.
	slowest time.Duration
	// answeredPorts has the index of each endpoint that has answered this agent process.
	answeredPorts map[int]bool
	// envelope is the check whose connections replace probes, or nil.
	envelope *envelope.Check
	// early is the probe that began during this step's observation, or nil.
	early *attempt
	drain drain
	start decide.FailedStart
}

// resetProbes discards the results of an earlier process. If answered is false, the service starts now.
func (s *service) resetProbes(answered bool) {
	s.dropEarly()
	s.probes, s.next, s.slowest = decide.Probes{Since: time.Now(), Answered: answered, Greeted: answered}, time.Time{}, 0
}

// retryProbes makes the probes due, also those that wait after a wrong setting.
func (s *service) retryProbes() {
	for _, e := range s.claim.GetEndpoints() {
		s.prober.EndBackoff(e)
	}
	s.next = time.Time{}
}

// probeNow makes the probes of services due.
func probeNow(services []*service) {
	for _, s := range services {
		s.next = time.Time{}
	}
}

// serves reports whether the service passes its probes.
func (s *service) serves() bool {
	return s.health.State() == v1.ServiceState_SERVICE_STATE_SERVING
}

// put gives a report to the monitor.
func (s *service) put(goal decide.Goal, r *v1.ServiceReport, seen daemon.Observation) {
	s.start = s.start.Amend(r, time.Now())
	if s.health.State() != r.GetState() {
		s.host.Log.Info("service", "service", s.name, "state", enum.Word(r.GetState()), "detail", r.GetDetail())
	}
	s.health.PutProbe(goal.Serial, s.count(r, seen))
}

// count adds the service's process, its sessions, its queue and its notices to a report, and returns it.
func (s *service) count(r *v1.ServiceReport, seen daemon.Observation) *v1.ServiceReport {
	r.Service, r.Pid, r.Sessions = s.name, seen.PID, seen.Services[s.name].Sessions
	if s.claim.GetLocalQueue() {
		r.QueuedMessages = seen.Queued
	}
	for _, n := range seen.Notices {
		if n.GetUnknown() == v1.Observed_OBSERVED_SESSIONS && r.Sessions != nil {
			continue // the driver has another way to count them
		}
		if n.Service == s.name || n.Service == "" && (n.GetUnknown() != v1.Observed_OBSERVED_QUEUE || s.claim.GetLocalQueue()) {
			r.Notices = append(r.Notices, n.Notice)
		}
	}
	r.Notices = append(r.Notices, s.watchers.Notices()...)
	return r
}

// probe tests the endpoints of the service if that is due. It returns the new report, or nil if the
// last one is still valid, and the pause until the next probe.
func (s *service) probe(ctx context.Context, d decide.Daemon, is decide.Service, c decide.Choice, keepsBans bool) (*v1.ServiceReport, time.Duration) {
	if time.Now().Before(s.next) {
		return nil, time.Until(s.next)
	}
	p := decide.Probe{Began: time.Now(), Was: s.health.LastProbe().GetState(), KeepsBans: keepsBans, StartLimit: s.health.StartLimit()}
	switch runs := d.Seen.Running || d.Seen.Adoptable; {
	case s.early != nil:
		p.Began, p.Err = s.early.began, s.early.wait()
	case len(s.claim.GetEndpoints()) == 0 && (!runs || is.Is.Mode == daemon.Absent):
		p.Err = decide.ErrNotServed
	default:
		s.managed = d.Seen.Running && !is.Asked.Blocked.Observe
		if !runs || !s.greetedByCheck() {
			p.Err = s.probeEndpoints(ctx)
		}
	}
	if p.Ended = time.Now(); ctx.Err() != nil {
		return nil, 0
	}
	usual := s.host.ProbeInterval
	if p.Err == nil || errors.Is(p.Err, report.ErrPortNotTried) {
		usual = s.host.ServingInterval
	}
	s.probes = s.probes.After(p)
	r, pause := d.Probed(is, c, p, s.probes, usual)
	if s.next = p.Ended.Add(pause); p.Err != nil && r.GetState() == v1.ServiceState_SERVICE_STATE_SERVING {
		decide.AddDetail(r, diagnosis.Of(p.Err))
		r.Notices = []*v1.Notice{report.UnclearProbe(p.Err)}
		if s.probes.MayStillStart(p.Ended) {
			r.Notices = []*v1.Notice{report.UnclearStart(p.Err)}
		}
	}
	return r, pause
}

// greetedByCheck reports whether the check has done the work of a routine probe. Each connection leaves
// lines in the daemon's log, and counts for its limits.
func (s *service) greetedByCheck() bool {
	isRoutine := !s.next.IsZero() && s.serves() && s.probes.Failures == 0
	return isRoutine && !s.host.WantsQuickProbes && s.envelope.ReplacesProbe()
}

// probeEndpoints probes every endpoint, each with its own timeout. All must answer.
func (s *service) probeEndpoints(ctx context.Context) error {
	if s.answeredPorts == nil {
		s.answeredPorts = map[int]bool{}
	}
	var results []error
	for i, e := range s.claim.GetEndpoints() {
		var err error
		began := time.Now()
		if s.managed && s.serves() {
			err = s.probeTwice(ctx, e)
		} else {
			err = s.probeOnce(ctx, e)
		}
		if err == nil {
			s.slowest, s.answeredPorts[i] = max(s.slowest, time.Since(began)), true
		}
		if errors.Is(err, probe.ErrRefused) && s.acceptsBeside(ctx, e) {
			// The service is sick and not gone. So one wrong port in all configs closes no node.
			return diagnosis.Of(err).Wrap(nil)
		}
		if err != nil && !errors.Is(err, probe.ErrUnknown) {
			return err
		}
		results = append(results, err)
	}
	refusesBalancers := func() bool { return s.server.RefusesBalancers(ctx, s.host.Balancers()) }
	return report.WorstProbe(report.MarkNotTried(results, s.answeredPorts, refusesBalancers))
}

// acceptsBeside reports whether another endpoint of the service accepts connections.
func (s *service) acceptsBeside(ctx context.Context, refused *v1.Endpoint) bool {
	return slices.ContainsFunc(s.claim.GetEndpoints(), func(e *v1.Endpoint) bool {
		return e != refused && !errors.Is(s.probeOnce(ctx, e), probe.ErrRefused)
	})
}

// answersNow reports whether all endpoints pass a probe.
func (s *service) answersNow(ctx context.Context) bool {
	return !slices.ContainsFunc(s.claim.GetEndpoints(), func(e *v1.Endpoint) bool { return s.probeOnce(ctx, e) != nil })
}

func (s *service) probeOnce(ctx context.Context, e *v1.Endpoint) error {
	if s.host.Probe == nil {
		if err := s.prober.Check(ctx, e); !s.envelope.Judges(err) {
			return err
		}
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, probe.Timeout)
	defer cancel()
	return s.host.Probe(ctx, e)
}
