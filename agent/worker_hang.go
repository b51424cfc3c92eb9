package agent

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"roster/agent/daemon/procfs"
	"roster/agent/daemon/sockets"
	"roster/agent/probe"
	v1 "roster/proto/roster/v1"
)

// A daemon that hangs accepts connections and says nothing. Each probe leaves lines in the
// daemon's log, so the agent does not find a hang by probing more often. It asks the kernel for
// signs of one, and its two probes wait at the same time.

const (
	// lookEvery is how often the agent asks the kernel for signs of a hang.
	lookEvery = time.Second
	// slowObservation is how long due probes wait for an observation. The commands of a
	// driver may hang with the daemon.
	slowObservation = 500 * time.Millisecond
	// inboundSilence replaces probe.Timeout for inbound SMTP: without a banner, postscreen
	// says nothing for 6 s.
	inboundSilence = 7 * time.Second
	// silenceMargin is added to the longest wait for an inbound greeting so far.
	silenceMargin = 2 * time.Second
	// lastChance is how long the second probe may take after the time of the first is over.
	lastChance = 250 * time.Millisecond
)

// looksHung reports whether the daemon's process is stopped, or has accepted none of the
// clients that waited at the last look. That only makes the probes due.
func (w *worker) looksHung() bool {
	var endpoints []*v1.Endpoint
	for _, s := range w.services {
		if s.managed && w.isServing(s) {
			endpoints = append(endpoints, s.claim.GetEndpoints()...)
		}
	}
	before := w.waiting
	if w.waiting = 0; len(endpoints) == 0 || w.a.cfg.Probe != nil {
		return false
	}
	if procfs.Suspended(int(w.process.pid)) {
		return true
	}
	w.waiting = sockets.Waiting(endpoints)
	return before > 0 && w.waiting >= before
}

// attempt is a probe of a service that began before the observation had ended.
type attempt struct {
	began time.Time
	// wait returns the result. stop ends the probe, and waits for that.
	wait func() error
	stop func()
}

// probeEarly begins the due probes of services that serve, if the observation is slow. It returns
// a function that must be called after the observation.
func (w *worker) probeEarly(ctx context.Context, t task) (observed func()) {
	begun := make(chan struct{})
	timer := time.AfterFunc(slowObservation, func() {
		defer close(begun)
		for _, s := range w.services {
			if s.managed && w.isServing(s) && len(s.claim.GetEndpoints()) > 0 && !time.Now().Before(s.next) &&
				t.Services[s.name].Wanted == v1.Wanted_WANTED_SERVING {
				s.early = w.beginProbe(ctx, s)
			}
		}
	})
	return func() {
		if !timer.Stop() {
			<-begun
		}
	}
}

func (w *worker) beginProbe(ctx context.Context, s *service) *attempt {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	var err error
	running.Go(func() { err = w.probeEndpoints(ctx, s) })
	return &attempt{began: time.Now(), wait: func() error { running.Wait(); return err }, stop: func() { cancel(); running.Wait() }}
}

// dropEarly ends the early probe of a service, if there is one.
func (s *service) dropEarly() {
	if s.early != nil {
		s.early.stop()
		s.early = nil
	}
}

// probeTwice probes an endpoint of a service that serves. If half of the allowed silence has
// passed, a second probe begins, and one answer is enough. If both stay silent, the service is
// reported as failing at once. The first probe still gets its whole time. A server that has begun
// its greeting is not silent, unless the agent knows how long that greeting takes.
func (w *worker) probeTwice(ctx context.Context, s *service, e *v1.Endpoint) error {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	defer running.Wait()
	defer cancel()
	begin := func() <-chan error {
		result := make(chan error, 1)
		running.Go(func() { result <- w.probeOnce(ctx, e) })
		return result
	}
	began, silence := time.Now(), probe.Timeout
	again, knowsWait := silence/2, false
	if s.name == "smtp-inbound" {
		silence, again = max(inboundSilence, s.slowest+silenceMargin), max(inboundSilence/2, s.slowest+silenceMargin/4)
		knowsWait = s.slowest > time.Second
	}
	first, half := begin(), time.After(again)
	var second <-chan error
	var over <-chan time.Time
	var err error
	for first != nil || over != nil {
		select {
		case err = <-first:
			if first = nil; !errors.Is(err, probe.ErrTimeout) && !errors.Is(err, context.DeadlineExceeded) {
				return err
			}
		case <-half:
			if knowsWait || !w.prober.ToldToWait(e) {
				second, over = begin(), time.After(silence-again+lastChance)
			}
		case got := <-second:
			if got == nil {
				return nil
			}
		case <-over:
			over = nil
			w.reportSilent(s, e, began)
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return err
}

func (w *worker) reportSilent(s *service, e *v1.Endpoint, since time.Time) {
	detail := fmt.Sprintf("probe %s at port %d: %v; fix: read the log of the daemon", s.name, e.GetPort(), probe.ErrTimeout)
	if w.a.reports.putSilent(s.name, since, detail) {
		w.a.log.Info("service", "service", s.name, "state", "failing", "detail", detail)
	}
}
