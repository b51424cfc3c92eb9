package agent

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"roster/agent/daemon"
	"roster/agent/health/probe"
	"roster/agent/worker"
	v1 "roster/proto/roster/v1"
)

// slowDaemon is a daemon whose greetings and observations take time.
type slowDaemon struct {
	daemon.Driver
	// greeting returns how long the probe with this number waits. Numbers count from the last change.
	greeting  atomic.Pointer[func(number int64) time.Duration]
	probes    atomic.Int64
	observing atomic.Int64
}

func (d *slowDaemon) greets(after func(int64) time.Duration) {
	d.probes.Store(0)
	d.greeting.Store(&after)
}

func always(d time.Duration) func(int64) time.Duration { return func(int64) time.Duration { return d } }

func (d *slowDaemon) Observe(ctx context.Context) (daemon.Observation, error) {
	select {
	case <-time.After(time.Duration(d.observing.Load())):
	case <-ctx.Done():
	}
	return d.Driver.Observe(ctx)
}

// startSlow returns an agent whose service serves.
func startSlow(t *testing.T, service string) (*fixture, *slowDaemon) {
	r := newFixture(t, service)
	d := &slowDaemon{Driver: r.cfg.Drivers[service]}
	d.greets(always(0))
	r.cfg.Drivers[service], r.cfg.Probe = d, func(ctx context.Context, e *v1.Endpoint) error {
		select {
		case <-time.After((*d.greeting.Load())(d.probes.Add(1))):
			return r.driver.probe(ctx, e)
		case <-ctx.Done():
			return probe.ErrTimeout
		}
	}
	r.net.member(t, r.cfg.Members[0]).sendSet(set(1, service, serving))
	r.start()
	r.waitFor("it serves", r.hasState(service, isServing))
	advance(time.Second)
	return r, d
}

func TestAHangIsReportedWithTheTimeOfTheFirstFailedProbe(t *testing.T) {
	for _, c := range []struct {
		service            string
		observing, silence time.Duration
	}{{"imap", 0, probe.Timeout}, {"imap", 10 * time.Second, probe.Timeout}, {"smtp-inbound", 0, worker.InboundSilence}} {
		synctest.Test(t, func(t *testing.T) {
			r, d := startSlow(t, c.service)
			d.greets(always(time.Hour))
			d.observing.Store(int64(c.observing))
			hung := time.Now()
			r.waitFor("it fails", r.hasState(c.service, isFailing))
			since := r.report(c.service).GetChangeTime().AsTime()
			if since.Sub(hung) > defaultServingInterval || time.Since(since) < c.silence || time.Since(since) > c.silence+time.Second/2 || d.probes.Load() != 2 {
				t.Errorf("%+v: it fails after %v and %d probes, since %v", c, time.Since(hung), d.probes.Load(), time.Since(since))
			}
			advance(time.Minute)
			if got := r.report(c.service); got.GetState() != isFailing || !got.GetChangeTime().AsTime().Equal(since) {
				t.Errorf("%+v: a minute later: %v", c, got)
			}
			d.greets(always(0))
			r.waitFor("it serves again", r.hasState(c.service, isServing))
		})
	}
}

func TestASlowDaemonOrOneLostProbeIsNoFailure(t *testing.T) {
	for name, c := range map[string]struct {
		greeting func(int64) time.Duration
		most     int64 // probes in a minute
	}{
		"fast":                       {always(0), 12},
		"slow":                       {always(probe.Timeout - time.Second/10), 14},
		"every second probe is lost": {func(n int64) time.Duration { return time.Duration(n%2) * time.Hour }, 16},
	} {
		synctest.Test(t, func(t *testing.T) {
			r, d := startSlow(t, "imap")
			before := r.report("imap").GetChangeTime()
			d.greets(c.greeting)
			advance(time.Minute)
			if got := r.report("imap"); got.GetState() != isServing || !same(got.GetChangeTime(), before) || d.probes.Load() > c.most {
				t.Errorf("%s: %v after %d probes", name, got, d.probes.Load())
			}
		})
	}
}
