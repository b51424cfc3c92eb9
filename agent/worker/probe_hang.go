package worker

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"roster/agent/daemon/sockets"
	"roster/agent/decide"
	"roster/agent/health/probe"
	"roster/agent/host/procfs"
	"roster/internal/diagnosis"
	traits "roster/internal/mail/service"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// A daemon that hangs accepts connections and says nothing. Each probe leaves lines in the
// daemon's log, so the agent does not find a hang by probing more often. It asks the kernel for
// signs of one, and its two probes wait at the same time.

const (
	// lookEvery is how often the agent asks the kernel for signs of a hang.
	lookEvery = time.Second
	// longWait is how long a client must wait for its greeting to be a sign of a hang.
	longWait = 500 * time.Millisecond
	// restAfterSign lets at most every third look make the probes due. A busy port 25 always has clients
	// that wait, because of slow lookups of their names, or on purpose.
	restAfterSign = 2*lookEvery + lookEvery/2
	// slowObservation is how long due probes wait for an observation. The commands of a
	// driver may hang with the daemon.
	slowObservation = 500 * time.Millisecond
	// InboundSilence replaces probe.Timeout for inbound SMTP: without a banner, postscreen
	// says nothing for 6 s.
	InboundSilence = 7 * time.Second
	// silenceMargin is added to the longest wait for an inbound greeting so far.
	silenceMargin = 2 * time.Second
	// lastChance is how long the second probe may take after the time of the first is over.
	lastChance = 250 * time.Millisecond
)

// hangSigns follows the signs of a hang. A sign only makes the probes due.
type hangSigns struct {
	// waiting is how many clients the daemon had not accepted at the last look.
	waiting int
	// last is when a sign last made the probes due.
	last time.Time
}

// kernelView is what one look shows of a daemon.
type kernelView struct {
	suspended bool
	// waiting is how many clients it has not accepted. ungreeted has how long clients have waited for a greeting.
	waiting   int
	ungreeted []time.Duration
}

// look asks the kernel about the services that serve, and reports whether their probes are due.
func (h *hangSigns) look(pid int64, services []*service) bool {
	var all, greeting []*v1.Endpoint
	for _, s := range services {
		if s.managed && s.serves() {
			all = append(all, s.claim.GetEndpoints()...)
			greeting = append(greeting, s.watchedGreetings()...)
		}
	}
	if len(all) == 0 {
		return false
	}
	return h.judge(kernelView{procfs.Suspended(int(pid)), sockets.Waiting(all), sockets.Ungreeted(greeting)}, time.Now())
}

// watchedGreetings returns the endpoints at which a client that has got nothing waits for the server. With
// implicit TLS, the client speaks first. IMAP has too many sessions to list them each second, and
// HAProxy checks it more often.
func (s *service) watchedGreetings() []*v1.Endpoint {
	if is := traits.Of(s.name); is.Greeting == "" || is.EndsWhenSick() {
		return nil
	}
	return slice.Filter(s.claim.GetEndpoints(), func(e *v1.Endpoint) bool { return e.GetTls() != v1.Tls_TLS_IMPLICIT })
}

// judge reports whether the daemon's process is stopped, has accepted none of the clients that waited at
// the last look, or lets a new client wait for its greeting.
func (h *hangSigns) judge(seen kernelView, now time.Time) bool {
	acceptsNone := h.waiting > 0 && seen.waiting >= h.waiting
	h.waiting = seen.waiting
	// The probes after the last sign have answered for the clients that waited then.
	sinceSign := now.Sub(h.last)
	greetsLate := slices.ContainsFunc(seen.ungreeted, func(age time.Duration) bool { return age >= longWait && age < sinceSign })
	hasSign := seen.suspended || acceptsNone || greetsLate
	if !hasSign || sinceSign < restAfterSign {
		return false
	}
	h.last = now
	return true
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
func probeEarly(ctx context.Context, goal decide.Goal, services []*service) (observed func()) {
	begun := make(chan struct{})
	timer := time.AfterFunc(slowObservation, func() {
		defer close(begun)
		for _, s := range services {
			if s.managed && s.serves() && len(s.claim.GetEndpoints()) > 0 && !time.Now().Before(s.next) &&
				!s.greetedByCheck() && goal.Services[s.name].Wanted == v1.Wanted_WANTED_SERVING {
				s.early = s.beginProbe(ctx)
			}
		}
	})
	return func() {
		if !timer.Stop() {
			<-begun
		}
	}
}

func (s *service) beginProbe(ctx context.Context) *attempt {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	var err error
	running.Go(func() { err = s.probeEndpoints(ctx) })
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
func (s *service) probeTwice(ctx context.Context, e *v1.Endpoint) error {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	defer running.Wait()
	defer cancel()
	begin := func() <-chan error {
		result := make(chan error, 1)
		running.Go(func() { result <- s.probeOnce(ctx, e) })
		return result
	}
	began, silence := time.Now(), probe.Timeout
	again, knowsWait := silence/2, false
	if s.name == "smtp-inbound" {
		silence, again = max(InboundSilence, s.slowest+silenceMargin), max(InboundSilence/2, s.slowest+silenceMargin/4)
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
			if knowsWait || !s.prober.ToldToWait(e) {
				second, over = begin(), time.After(silence-again+lastChance)
			}
		case got := <-second:
			if got == nil {
				return nil
			}
		case <-over:
			over = nil
			s.reportSilent(e, began)
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return err
}

func (s *service) reportSilent(e *v1.Endpoint, since time.Time) {
	detail := diagnosis.Sprintf("probe %s at port %d: %v; fix: read the log of the daemon", s.name, e.GetPort(), probe.ErrTimeout)
	if s.health.PutSilent(since, detail) {
		s.host.Log.Info("service", "service", s.name, "state", "failing", "detail", detail.String())
	}
}
