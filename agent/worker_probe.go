package agent

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/agent/daemon"
	"roster/agent/probe"
	"roster/proto/enum"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

const (
	// startTimeout is how long a service may take to start before it counts as failing.
	startTimeout = 60 * time.Second
	// quickProbe and slowProbe bound the pause between probes while a service starts.
	quickProbe = 50 * time.Millisecond
	slowProbe  = time.Second
)

// errNotServed means that a service without endpoints is not served by its
// daemon.
var errNotServed = errors.New("its daemon does not serve it")

// service is the probe state of one service.
type service struct {
	claim *v1.ServiceClaim
	name  string
	// since is when the service began to start.
	since time.Time
	// next is when the service is probed again.
	next time.Time
	// failures counts failed probes in a row. The first of them began at failedAt.
	failures int
	failedAt time.Time
	// answered is true if a probe has passed since its start. refused is true if the last probe
	// found no listener.
	answered, refused bool
	// quiet is nil unless the service drains with drain_idle.
	quiet *quietDrain
	// managed is true if the agent managed a running daemon at the last probe.
	managed bool
	// slowest is the longest time that a successful probe of this process took.
	slowest time.Duration
	// early is the probe that began during this step's observation, or nil.
	early *attempt
}

// resetProbes resets the probe state, because the service starts now.
func (s *service) resetProbes() {
	s.dropEarly()
	s.since, s.next, s.failures, s.slowest, s.answered = time.Now(), time.Time{}, 0, 0, false
}

// unproven reports whether probe.ErrClosed should count as a failed probe. It should if
// the service has not answered since it started or failed. If the service has answered,
// it probably refuses only this host, because of a rate limit or a ban. Stalwart is an
// exception: its bans survive a restart, so ErrClosed never counts.
func (s *service) unproven(was v1.ServiceState, err error) bool {
	return errors.Is(err, probe.ErrClosed) && s.claim.GetDriver() != DriverStalwart &&
		(was == v1.ServiceState_SERVICE_STATE_STARTING || was == v1.ServiceState_SERVICE_STATE_FAILING)
}

// count adds the service's process, its sessions, its queue and its notices to a report.
func (s *service) count(report *v1.ServiceReport, seen daemon.Observation) {
	report.Service, report.Pid, report.Sessions = s.name, seen.PID, seen.Services[s.name].Sessions
	if s.claim.GetLocalQueue() {
		report.QueuedMessages = seen.Queued
	}
	for _, n := range seen.Notices {
		if n.GetUnknown() == v1.Observed_OBSERVED_SESSIONS && report.Sessions != nil {
			continue // the driver has another way to count them
		}
		if n.Service == s.name || n.Service == "" && (n.GetUnknown() != v1.Observed_OBSERVED_QUEUE || s.claim.GetLocalQueue()) {
			report.Notices = append(report.Notices, n.Notice)
		}
	}
}

// reportServices probes each service, reports its state, and returns the pause until the
// next call. It does not change the daemon.
func (w *worker) reportServices(ctx context.Context, t task, seen daemon.Observation, all choices) time.Duration {
	pauses := make([]time.Duration, len(w.services))
	var wait sync.WaitGroup
	for i, s := range w.services {
		wait.Go(func() {
			report, pause := w.nextReport(ctx, t, s, seen, all[s.name])
			if pauses[i] = pause; report == nil || ctx.Err() != nil {
				return
			}
			s.count(report, seen)
			report.DaemonStopped = t.StopsDaemon && !seen.Running
			report.Detail = joinDetails(seen.Detail, report.GetDetail())
			if was := w.a.reports.state(s.name); was != report.GetState() {
				w.a.log.Info("service", "service", s.name, "state", enum.Word(report.GetState()), "detail", report.GetDetail())
			}
			w.a.reports.put(t, report)
		})
	}
	wait.Wait()
	return slices.Min(pauses)
}

// nextReport returns the new report of a service, and the pause until the next
// call. The report is nil if the last one is still valid.
func (w *worker) nextReport(ctx context.Context, t task, s *service, seen daemon.Observation, c choice) (*v1.ServiceReport, time.Duration) {
	const failing, draining, drained = v1.ServiceState_SERVICE_STATE_FAILING, v1.ServiceState_SERVICE_STATE_DRAINING, v1.ServiceState_SERVICE_STATE_DRAINED
	is, observes := seen.Services[s.name].Mode, t.Services[s.name].Blocked.Observe
	switch pause := w.retry.pause(); {
	case c.mode != is && !c.kept && (w.retry.why != "" || !seen.Running && pause > 0):
		report := &v1.ServiceReport{State: failing, Detail: w.retry.why, Gone: is != daemon.Open}
		if c.drains {
			report.State, report.Gone = draining, false
		}
		if pause > 0 {
			report.RetryTime = timestamppb.New(time.Now().Add(pause))
		}
		return report, pause
	case c.drains && c.drained:
		return &v1.ServiceReport{State: drained}, w.a.cfg.ProbeInterval
	case c.drains:
		return &v1.ServiceReport{State: draining}, countEvery
	case !seen.Running || observes || c.mode == daemon.Open || is == daemon.Open:
		return w.probe(ctx, s, seen, c, observes)
	case is == daemon.Absent:
		return &v1.ServiceReport{State: v1.ServiceState_SERVICE_STATE_STOPPED, Detail: c.why}, w.a.cfg.ProbeInterval
	case w.a.reports.state(s.name) == drained:
		return &v1.ServiceReport{State: drained, Detail: c.why}, w.a.cfg.ProbeInterval
	}
	return &v1.ServiceReport{State: draining, Detail: c.why}, w.a.cfg.ProbeInterval
}

// probe tests the endpoints of a service if its next probe is due. It returns the same
// results as nextReport.
func (w *worker) probe(ctx context.Context, s *service, seen daemon.Observation, c choice, observes bool) (*v1.ServiceReport, time.Duration) {
	const (
		stopped  = v1.ServiceState_SERVICE_STATE_STOPPED
		starting = v1.ServiceState_SERVICE_STATE_STARTING
		serving  = v1.ServiceState_SERVICE_STATE_SERVING
		failing  = v1.ServiceState_SERVICE_STATE_FAILING
	)
	if time.Now().Before(s.next) {
		return nil, time.Until(s.next)
	}
	report := func(state v1.ServiceState, pause time.Duration, detail ...string) (*v1.ServiceReport, time.Duration) {
		s.next = time.Now().Add(pause)
		s.answered = s.answered || state == serving
		return &v1.ServiceReport{State: state, Detail: joinDetails(detail...), Gone: state == failing && (s.refused || !s.answered)}, pause
	}
	if seen.Adoptable && w.retry.why != "" {
		c.why = "it could not be taken over: " + w.retry.why
	}
	was, began := w.a.reports.state(s.name), time.Now()
	var err error
	switch runs := seen.Running || seen.Adoptable; {
	case s.early != nil:
		began, err = s.early.began, s.early.wait()
	case len(s.claim.GetEndpoints()) == 0 && (!runs || seen.Services[s.name].Mode == daemon.Absent):
		err = errNotServed
	default:
		s.managed = seen.Running && !observes
		err = w.probeEndpoints(ctx, s)
	}
	s.refused = errors.Is(err, probe.ErrRefused) || errors.Is(err, errNotServed)
	switch {
	case ctx.Err() != nil:
		return nil, 0
	case errors.Is(err, probe.ErrUnknown) && !s.unproven(was, err):
		// The service answers, but the probe could not finish, because of a
		// wrong setting or a ban. That is not a failure of the service.
		s.failures = 0
		r, pause := report(serving, w.a.cfg.ProbeInterval, c.why, err.Error())
		r.Notices = []*v1.Notice{unclearProbe(err)}
		return r, pause
	case err == nil:
		s.failures = 0
		if !seen.Running && c.why == "" && !observes {
			c.why = detailUnmanaged
		}
		return report(serving, w.a.servingInterval, c.why)
	}
	if s.failures++; s.failures == 1 {
		s.failedAt = began
	}
	switch {
	case was == serving && s.failures < 2:
		return nil, quickProbe // a single failed probe is not reported
	case observes:
		return report(stopped, w.a.cfg.ProbeInterval, err.Error())
	case !seen.Running && c.why == detailNotAdoptable:
		return report(stopped, slowProbe) // the next step starts it
	case !seen.Running && c.why == detailUnmanaged:
		return report(stopped, w.a.cfg.ProbeInterval)
	case !seen.Running:
		return report(stopped, w.a.cfg.ProbeInterval, c.why)
	case was == serving:
		r, pause := report(failing, slowProbe, c.why, err.Error())
		r.ChangeTime = timestamppb.New(s.failedAt) // down_after counts from it
		return r, pause
	case was == failing || c.kept:
		return report(failing, slowProbe, c.why, err.Error())
	case time.Since(s.since) >= startTimeout:
		return report(failing, slowProbe, fmt.Sprintf("started, but no answer within %s: %v", startTimeout, err))
	}
	return report(starting, pause.Doubled(quickProbe, slowProbe, s.failures-1), err.Error())
}

// probeEndpoints probes every endpoint, each with its own timeout. All must answer.
func (w *worker) probeEndpoints(ctx context.Context, s *service) error {
	var results []error
	for _, e := range s.claim.GetEndpoints() {
		var err error
		began := time.Now()
		if s.managed && w.isServing(s) {
			err = w.probeTwice(ctx, s, e)
		} else {
			err = w.probeOnce(ctx, e)
		}
		if err == nil {
			s.slowest = max(s.slowest, time.Since(began))
		}
		if err != nil && !errors.Is(err, probe.ErrUnknown) {
			return err
		}
		results = append(results, err)
	}
	return cmp.Or(withoutExcused(results)...)
}

func (w *worker) probeOnce(ctx context.Context, e *v1.Endpoint) error {
	if w.a.cfg.Probe == nil {
		return w.prober.Check(ctx, e)
	}
	ctx, cancel := context.WithTimeout(ctx, probe.Timeout)
	defer cancel()
	return w.a.cfg.Probe(ctx, e)
}

// withoutExcused removes errors from the probe results of one service that say nothing against
// it. A port may be for the balancer alone, if another port proves that the service works.
func withoutExcused(results []error) []error {
	if !slices.Contains(results, nil) {
		return results
	}
	return slices.DeleteFunc(slices.Clone(results), func(err error) bool { return errors.Is(err, probe.ErrDistrusted) })
}

// unclearProbe returns the notice for a probe that ended with probe.ErrUnknown.
func unclearProbe(err error) *v1.Notice {
	if !strings.Contains(err.Error(), "fix: ") {
		err = fmt.Errorf("%w; fix: read the daemon's log, and exempt this host's addresses from bans and rate limits", err)
	}
	return unknownHealth(err)
}
