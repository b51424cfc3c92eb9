package agent

import (
	"context"
	"strings"
	"sync"
	"sync/atomic"

	"roster/agent/daemon"
	"roster/agent/health/probe"
	v1 "roster/proto/roster/v1"
)

// fakeDriver simulates the daemons of a host.
type fakeDriver struct {
	mu       sync.Mutex
	services map[string]*fakeService
	calls    []string
	// before is called before each change of a service, without the lock.
	before func(ctx context.Context, verb, service string) error
	probes atomic.Int64
	// pid is added to the pid of each process.
	pid atomic.Int64
	// countsDead means that the queue can be counted while the daemon does not
	// run.
	countsDead bool
}

type fakeService struct {
	running, draining bool
	// foreign makes the probe succeed although this driver started nothing.
	foreign bool
	// adoptable means that the driver can take over the foreign service.
	adoptable bool
	// mute makes the probe fail.
	mute bool
	// closes makes the port accept the probe's connection and close it without
	// an answer.
	closes   bool
	sessions uint32
	queued   uint32
	starts   int
	// crashed means that the daemon failed. unfinished means that a Set was interrupted.
	crashed, unfinished bool
	ended               chan struct{}
}

func newFakeDriver(services ...string) *fakeDriver {
	f := &fakeDriver{services: make(map[string]*fakeService)}
	for _, s := range services {
		f.services[s] = &fakeService{}
	}
	return f
}

func (f *fakeDriver) do(ctx context.Context, verb, service string, change func(*fakeService) error) error {
	if f.before != nil {
		if err := f.before(ctx, verb, service); err != nil {
			return err
		}
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.calls = append(f.calls, verb+" "+service)
	return change(f.services[service])
}

// fakeDaemon is the driver of some of the services.
type fakeDaemon struct {
	*fakeDriver
	names []string
}

// Set changes one service after the other. Each change is recorded as a call
// that tests can read.
func (d fakeDaemon) Set(ctx context.Context, want daemon.Set) error {
	for _, name := range d.names {
		verb, change := "", func(*fakeService) {}
		switch s := d.state(name); {
		case s.adoptable:
			verb, change = "adopt", func(s *fakeService) { s.adoptable, s.running, s.ended = false, true, make(chan struct{}) }
		case want[name] != daemon.Absent && !s.running:
			verb, change = "start", func(s *fakeService) {
				s.crashed = false
				s.running, s.draining, s.ended = true, want[name] == daemon.Closed, make(chan struct{})
				s.starts++
			}
		case want[name] == daemon.Open && s.draining:
			verb, change = "open", func(s *fakeService) { s.draining = false }
		case want[name] == daemon.Closed && s.running && !s.draining:
			verb, change = "close", func(s *fakeService) { s.draining = true }
		case want[name] == daemon.Absent && s.running:
			verb, change = "stop", func(s *fakeService) { s.running, s.draining, s.sessions = false, false, 0; close(s.ended) }
		case s.unfinished:
			verb, change = "finish", func(s *fakeService) { s.unfinished = false }
		default:
			continue
		}
		err := d.do(ctx, verb, name, func(s *fakeService) error {
			if s.foreign && verb == "start" {
				return daemon.ErrPortTaken
			}
			change(s)
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func (d fakeDaemon) Observe(context.Context) (daemon.Observation, error) {
	o := daemon.Observation{Services: make(map[string]daemon.Service), Queued: new(uint32)}
	for _, name := range d.names {
		s := d.state(name)
		o.Running, o.Adoptable = o.Running || s.running, o.Adoptable || s.adoptable
		o.Crashed, o.Unfinished = o.Crashed || s.crashed, o.Unfinished || s.unfinished
		*o.Queued += s.queued
		one := daemon.Service{Sessions: &s.sessions}
		switch {
		case s.running && s.draining:
			one.Mode = daemon.Closed
		case s.running || s.adoptable:
			one.Mode = daemon.Open
		}
		o.Services[name] = one
	}
	if o.Running || o.Adoptable {
		o.PID = 4711 + d.pid.Load()
	} else if !d.countsDead {
		o.Queued = nil // most daemons can count only while they run
	}
	return o, nil
}

func (d fakeDaemon) EndSessions(_ context.Context, service string, most int) error {
	d.change(service, func(s *fakeService) { s.sessions -= min(s.sessions, uint32(most)) })
	return nil
}

// Ended returns a channel that is closed when one of the running services ends.
func (d fakeDaemon) Ended() <-chan struct{} {
	for _, name := range d.names {
		if s := d.state(name); s.running {
			return s.ended
		}
	}
	return nil
}

func (d fakeDaemon) Close() error { return nil }

func (f *fakeDriver) state(service string) fakeService {
	f.mu.Lock()
	defer f.mu.Unlock()
	return *f.services[service]
}

func (f *fakeDriver) change(service string, do func(*fakeService)) {
	f.mu.Lock()
	defer f.mu.Unlock()
	do(f.services[service])
}

// crash simulates the crash of a service.
func (f *fakeDriver) crash(service string) {
	f.change(service, func(s *fakeService) { s.running, s.crashed = false, true; close(s.ended) })
}

func (f *fakeDriver) callLog() string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return strings.Join(f.calls, ", ")
}

// probe succeeds if the service runs, or if a foreign one does.
func (f *fakeDriver) probe(_ context.Context, e *v1.Endpoint) error {
	// In virtual time, a loop without a pause would never end.
	if f.probes.Add(1) > 100_000 {
		panic("a service is probed without end")
	}
	s := f.state(e.GetService())
	if s.running && s.closes {
		return probe.ErrClosed
	}
	if (s.running && !s.draining || s.foreign || s.adoptable) && !s.mute {
		return nil
	}
	return probe.ErrRefused
}
