package agent

import (
	"context"
	"io"
	"log/slog"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"roster/agent/daemon"
	"roster/agent/internal/health/monitor"
	"roster/agent/internal/watch"
	"roster/agent/probe"
	"roster/integration/rig/await"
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
	}{{"imap", 0, probe.Timeout}, {"imap", 10 * time.Second, probe.Timeout}, {"smtp-inbound", 0, inboundSilence}} {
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

// servingService returns a service that serves, with the real prober.
func servingService(e *v1.Endpoint) *service {
	s := &service{name: e.GetService(), managed: true, watchers: new(watch.List), prober: new(probe.Prober), claim: &v1.ServiceClaim{Name: e.GetService(), Endpoints: []*v1.Endpoint{e}}}
	s.a = &Agent{log: slog.New(slog.DiscardHandler)}
	s.health = monitor.New([]*v1.ServiceClaim{s.claim}).Service(s.name)
	s.health.PutProbe(1, &v1.ServiceReport{Service: s.name, State: isServing})
	return s
}

func TestPostscreenMayLetTheProbeWaitButNotHang(t *testing.T) {
	const banner, never = "220-mx\r\n", time.Minute
	for _, c := range []struct {
		first string
		// waits are the times to the end of the greeting, in one probe after the other.
		waits []time.Duration
		// failsAfter is the silence in the last probe after which the service fails. 0: it does not.
		failsAfter time.Duration
	}{
		{"", []time.Duration{0, 6 * time.Second, 0, 6 * time.Second}, 0},
		{banner, []time.Duration{0, 20 * time.Second, 20 * time.Second}, 0},
		{"", []time.Duration{0, never}, inboundSilence},
		{banner, []time.Duration{6 * time.Second, never}, 6*time.Second + silenceMargin},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := servingService(&v1.Endpoint{Service: "smtp-inbound"})
			for i, wait := range c.waits {
				s.prober.Dial = func(context.Context, string, string) (net.Conn, error) {
					client, server := net.Pipe()
					go func() {
						defer server.Close()
						if c.first != "" {
							_, _ = io.WriteString(server, c.first)
						}
						time.Sleep(wait)
						_, _ = io.WriteString(server, "220 mx\r\n")
					}()
					return client, nil
				}
				probing := s.beginProbe(t.Context())
				if c.failsAfter > 0 && i == len(c.waits)-1 {
					advance(c.failsAfter)
					early := !s.serves()
					if advance(lastChance); early || s.serves() {
						t.Errorf("%+v: it fails too early (%t) or too late", c, early)
					}
				} else if err := probing.wait(); err != nil || !s.serves() {
					t.Errorf("%+v: probe %d: %v", c, i, err)
				}
				probing.stop()
			}
			advance(never) // the servers end
		})
	}
}

func TestADaemonThatAcceptsNoWaitingClientLooksHung(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	s := servingService(&v1.Endpoint{Service: "imap", Host: "127.0.0.1", Port: uint32(l.Addr().(*net.TCPAddr).Port)})
	var signs hangSigns
	looksHung := func() bool { return signs.look(0, []*service{s}) }
	for range 2 {
		if looksHung() {
			t.Fatal("it looks hung without a client")
		}
	}
	client, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	if looksHung() {
		t.Fatal("one look is enough")
	}
	await.True(t, time.Minute, "it looks hung", looksHung)
}
