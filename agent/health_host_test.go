package agent

import (
	"context"
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"roster/agent/balancer"
	"roster/agent/daemon"
	"roster/agent/health/witness"
	v1 "roster/proto/roster/v1"
)

// checkedHost is a host whose daemons have a gate, and a check whose result the test sets.
type checkedHost struct {
	*fixture
	member *member

	mu sync.Mutex
	// results has the result of each daemon's check. With errHangs, it waits for another one.
	results map[string]error
	// probeErr replaces the result of a probe that passes.
	probeErr error
	closed   map[string]time.Time
	// beforeGate is called before each change of a gate, unless it is nil.
	beforeGate func()
}

var errHangs = errors.New("it hangs")

// gated is a driver with a gate.
type gated struct {
	fakeDaemon
	h *checkedHost
}

func (g gated) Refuse(_ context.Context, want daemon.Set, lasts time.Duration) (map[string][]*v1.Endpoint, error) {
	var before func()
	if g.h.with(func() { before = g.h.beforeGate }); before != nil {
		before()
	}
	name := g.names[0]
	g.h.with(func() { g.h.closed[name] = time.Now().Add(lasts) })
	if want[name] != daemon.Closed {
		return nil, nil
	}
	return map[string][]*v1.Endpoint{name: {{}}}, nil
}

func newCheckedHost(t *testing.T, services ...string) *checkedHost {
	h := &checkedHost{fixture: newFixture(t, services...), results: make(map[string]error), closed: make(map[string]time.Time)}
	h.member = h.net.member(t, "127.0.0.1:1")
	h.cfg.Host = &SimulatedHost{Checks: make(map[string]func(context.Context) error), TestPort: witness.Probe()}
	for _, name := range services {
		h.cfg.Drivers[name] = gated{h.cfg.Drivers[name].(fakeDaemon), h}
		h.addCheck(name)
	}
	h.cfg.Probe = func(ctx context.Context, e *v1.Endpoint) (err error) {
		if err = h.driver.probe(ctx, e); err == nil {
			h.with(func() { err = h.probeErr })
		}
		return err
	}
	return h
}

func (h *checkedHost) addCheck(name string) {
	h.cfg.Host.Checks[name] = func(ctx context.Context) (err error) {
		for h.with(func() { err = h.results[name] }); errors.Is(err, errHangs) && ctx.Err() == nil; h.with(func() { err = h.results[name] }) {
			time.Sleep(10 * time.Millisecond)
		}
		return err
	}
}

// hasCommand makes the check of a daemon count as a command. "NAME/idle" names its idle check.
func (h *checkedHost) hasCommand(name string) { h.addCheck(name + "/idle") }

func (h *checkedHost) with(do func())                { h.mu.Lock(); defer h.mu.Unlock(); do() }
func (h *checkedHost) checks(name string, err error) { h.with(func() { h.results[name] = err }) }

// serve starts the agent, and waits until a service is ready.
func (h *checkedHost) serve(service string) {
	h.member.sendSet(set(7, service, serving))
	h.start()
	h.becomes(service, standing{state: isServing, ready: true})
	advance(time.Second)
}

func (h *checkedHost) refuse(endSessions bool) {
	h.member.with(func() { h.member.refused = []*v1.RefusedService{{Service: "imap", EndSessions: endSessions}} })
}

// standing is what members, balancers and clients see of a service.
type standing struct {
	state                     v1.ServiceState
	sick, gone, ready, closed bool
}

func (h *checkedHost) standing(service string) standing {
	r := h.report(service)
	s := standing{state: r.GetState(), sick: r.GetCheckFailed(), gone: r.GetGone(), ready: h.agent.answer(service).State == balancer.Ready}
	h.with(func() { s.closed = time.Now().Before(h.closed[service]) })
	return s
}

func (h *checkedHost) becomes(service string, want standing) {
	h.t.Helper()
	h.waitFor("the wanted standing", func() bool { return h.standing(service) == want })
}

// stays checks a standing for some time. Before the first report, only clients see it.
func (h *checkedHost) stays(service string, lasts time.Duration, want standing) {
	h.t.Helper()
	for end := time.Now().Add(lasts); time.Now().Before(end); time.Sleep(10 * time.Millisecond) {
		synctest.Wait()
		if got := h.standing(service); got != want && got != (standing{ready: want.ready, closed: want.closed}) {
			h.t.Fatalf("%v before the end: %+v, want %+v", time.Until(end), got, want)
		}
	}
}

// restart restarts the agent with a slow first probe.
func (h *checkedHost) restart(meanwhile func()) {
	h.stop()
	meanwhile()
	fast, until := h.cfg.Probe, time.Now().Add(time.Second)
	h.cfg.Probe = func(ctx context.Context, e *v1.Endpoint) error { time.Sleep(time.Until(until)); return fast(ctx, e) }
	h.start()
}
