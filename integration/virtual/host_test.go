package virtual

import (
	"context"
	"errors"
	"log/slog"
	"path/filepath"
	"sync"
	"time"

	"roster/agent"
	"roster/agent/daemon"
	"roster/integration/virtual/judge"
	"roster/integration/virtual/wire"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// host is a mail host with a real agent and simulated services. Each service has its
// own daemon. The services continue when the agent ends, but not when the host fails.
// The host records what the services really do.
type host struct {
	w    *world
	id   string
	wire *wire.Host
	cfg  agent.Config

	mu       sync.Mutex
	services map[string]*service

	agent *agent.Agent       // nil: it does not run
	stop  context.CancelFunc // stops the agent
	done  chan struct{}
}

// service is one service of a host.
type service struct {
	running, draining, answers bool
	// hung is true if the service runs but does not answer.
	hung bool
	// answered is when the service last began to answer.
	answered time.Time
	started  time.Time
	drained  time.Time // when its drain began
	ended    chan struct{}
	// runNumber changes whenever the service starts or ends. Older timers then have
	// another number and do nothing.
	runNumber int

	// Faults of this service on this host.
	broken  bool // starts fail
	mute    bool // it starts and never answers
	starts  time.Duration
	drains  time.Duration
	ignores bool // a stop fails
}

var errBroken = errors.New("it exits at once: no such mailbox store")

func newHost(w *world, id string, claims *v1.NodeClaims, services []string, members []string) *host {
	h := &host{w: w, id: id, wire: w.net.Host(id), services: map[string]*service{}}
	drivers := make(map[string]daemon.Driver)
	var daemons []*filev1.DaemonConfig
	for i, name := range services {
		h.services[name] = &service{starts: w.between(200*time.Millisecond, 3*time.Second), drains: w.between(100*time.Millisecond, 8*time.Second)}
		drivers[name] = driver{h, name}
		daemons = append(daemons, &filev1.DaemonConfig{Name: name, Services: []*filev1.ServiceConfig{
			{Name: name, Endpoints: []*filev1.EndpointConfig{{Host: "127.0.0.1", Port: uint32(1000 + i)}}}, //nolint:gosec // a port
		}})
	}
	h.cfg = agent.Config{
		Node: id, Dir: filepath.Join(w.dir, id), Members: members, Claims: claims, Daemons: daemons, Version: "virtual",
		Logger: slog.New(slog.DiscardHandler), Drivers: drivers,
		Probe: h.probe, Dial: h.wire.Dial, ProbeInterval: 2 * time.Second,
	}
	return h
}

// start starts the agent.
func (h *host) start() {
	if h.agent != nil {
		return
	}
	a, err := agent.New(h.cfg)
	if err != nil {
		h.w.t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	h.agent, h.stop, h.done = a, cancel, done
	go func() {
		defer close(done)
		if err := a.Run(ctx); err != nil {
			h.w.t.Errorf("seed %d: agent of %s: %v", h.w.seed, h.id, err)
		}
	}()
}

// end ends the agent. Its services continue.
func (h *host) end() {
	if h.agent == nil {
		return
	}
	h.stop()
	<-h.done
	h.agent = nil
}

// die ends the services, and then the agent.
func (h *host) die() {
	h.mu.Lock()
	for name, s := range h.services {
		h.endService(name, s, judge.Fails)
	}
	h.mu.Unlock()
	h.end()
}

// endService ends a service and records it.
func (h *host) endService(name string, s *service, how judge.Kind) {
	h.silence(name, s, how)
	if s.running {
		close(s.ended)
	}
	s.running, s.draining, s.hung = false, false, false
	s.runNumber++
}

// silence records that a service no longer answers.
func (h *host) silence(name string, s *service, how judge.Kind) {
	if s.answers {
		h.w.note(judge.Fact{Kind: how, Node: h.id, Service: name})
	}
	s.answers = false
}

// settle lets a service answer if nothing prevents it.
func (h *host) settle(name string, s *service) {
	if s.answers || !s.running || s.draining || s.hung || s.mute {
		return
	}
	// The timer of a start may end during a drain, and the timer of an undrain may end
	// during a start.
	if time.Since(s.started) < s.starts {
		return
	}
	s.answers, s.answered = true, time.Now()
	h.w.note(judge.Fact{Kind: judge.Answers, Node: h.id, Service: name})
}

// crash ends a service without a command.
func (h *host) crash(name string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.endService(name, h.services[name], judge.Fails)
}

// hang makes a running service stop answering, or answer again.
func (h *host) hang(name string, hung bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	s := h.services[name]
	if s.hung = hung && s.running; s.hung {
		h.silence(name, s, judge.Fails)
		return
	}
	h.settle(name, s)
}

func (h *host) change(name string, do func(*service)) {
	h.mu.Lock()
	defer h.mu.Unlock()
	do(h.services[name])
}

func (h *host) look(name string) service {
	h.mu.Lock()
	defer h.mu.Unlock()
	if s := h.services[name]; s != nil {
		return *s
	}
	return service{}
}

// acts records that the agent begins an action on a service.
func (h *host) acts(verb judge.Verb, name string) {
	h.w.note(judge.Fact{Kind: judge.Acts, Node: h.id, Service: name, Verb: verb})
}

// holds records which set the agent has.
func (h *host) holds() {
	if h.agent == nil {
		return
	}
	if epoch, generation := h.agent.Held(); epoch != 0 {
		h.w.note(judge.Fact{Kind: judge.Held, Node: h.id, Version: judge.Version{Epoch: epoch, Generation: generation}})
	}
}

// driver runs one service of a host.
type driver struct {
	h    *host
	name string
}

var _ daemon.SessionEnder = driver{}

// Set implements daemon.Driver.
func (d driver) Set(_ context.Context, want daemon.Set) error {
	is := d.h.look(d.name)
	switch want[d.name] {
	case daemon.Open:
		if is.running && is.draining {
			d.h.acts(judge.Undrain, d.name)
		} else {
			d.h.acts(judge.Ensure, d.name)
		}
		return d.h.ensure(d.name)
	case daemon.Closed:
		d.h.acts(judge.Drain, d.name)
		d.h.drain(d.name)
		return nil
	}
	d.h.acts(judge.Remove, d.name)
	return d.h.remove(d.name)
}

func (h *host) ensure(name string) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	s := h.services[name]
	if s.running {
		h.undrained(name, s)
		return nil
	}
	if s.broken {
		return errBroken
	}
	s.runNumber++
	s.running, s.draining, s.hung, s.ended, s.started = true, false, false, make(chan struct{}), time.Now()
	h.later(name, s, s.starts)
	return nil
}

// later makes a service answer after a time, unless it has ended by then.
func (h *host) later(name string, s *service, d time.Duration) {
	serviceState := s.runNumber
	time.AfterFunc(d, func() {
		h.mu.Lock()
		defer h.mu.Unlock()
		if s.runNumber == serviceState {
			h.settle(name, s)
		}
	})
}

// reopens is how long a service takes to accept sessions again. It must not be zero,
// since the judge orders facts by their times.
const reopens = 50 * time.Millisecond

func (h *host) undrained(name string, s *service) {
	if s.draining {
		s.draining = false
		h.later(name, s, reopens)
	}
}

func (h *host) drain(name string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	s := h.services[name]
	if s.running && !s.draining {
		s.draining, s.drained = true, time.Now()
		h.silence(name, s, judge.Stops)
	}
}

func (h *host) remove(name string) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	s := h.services[name]
	if s.ignores && s.running {
		return errors.New("it ignores every signal")
	}
	h.endService(name, s, judge.Stops)
	return nil
}

// EndSessions implements daemon.SessionEnder.
func (d driver) EndSessions(context.Context, string, int) error {
	d.h.change(d.name, func(s *service) { s.drained = time.Now().Add(-s.drains) })
	return nil
}

// Observe implements daemon.Driver.
func (d driver) Observe(context.Context) (daemon.Observation, error) {
	s := d.h.look(d.name)
	sessions, one := uint32(0), daemon.Service{}
	o := daemon.Observation{Running: s.running, Services: make(map[string]daemon.Service), Queued: new(uint32)}
	if s.running {
		o.PID, one.Mode = int64(4000+s.runNumber), daemon.Open
	}
	if s.draining {
		one.Mode = daemon.Closed
		if time.Since(s.drained) < s.drains {
			sessions = 1
		}
	}
	one.Sessions = &sessions
	o.Services[d.name] = one
	return o, nil
}

// Ended implements daemon.Watcher.
func (d driver) Ended() <-chan struct{} {
	if s := d.h.look(d.name); s.running {
		return s.ended
	}
	return nil
}

// Close implements daemon.Driver.
func (driver) Close() error { return nil }

func (h *host) probe(_ context.Context, e *v1.Endpoint) error {
	if !h.look(e.GetService()).answers {
		return errors.New("connection refused")
	}
	return nil
}
