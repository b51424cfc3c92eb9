// Package builtin is a driver whose daemon is a group of small servers in the
// agent's own process. They listen on the endpoints of their services, send a
// greeting in each protocol, count sessions and drain. They are for `roster
// dev` and for tests, and store no mail.
//
// The driver simulates the change mode in the claims. With overlap, a change closes all
// sessions. With restart, it also closes all ports during the start delay.
package builtin

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"sync"
	"time"

	"roster/agent/daemon"
	v1 "roster/proto/roster/v1"
)

// Driver runs one daemon. All methods are safe for concurrent use.
type Driver struct {
	spec     daemon.Spec
	mu       sync.Mutex
	services map[string]*service
	mode     v1.ChangeMode
	closed   bool
	idle     bool // it runs without a service
	// started is when the daemon last started or restarted. ended is closed
	// when it ends.
	started time.Time
	ended   chan struct{}
	detail  string
	// running counts the goroutines of listeners and sessions. Close waits for them.
	running sync.WaitGroup

	// startDelay delays the opening of ports after each start.
	startDelay time.Duration
	// hook serves sessions in place of the small servers. It may be nil.
	hook func(Session) bool
}

var (
	_ daemon.Driver       = (*Driver)(nil)
	_ daemon.Watcher      = (*Driver)(nil)
	_ daemon.SessionEnder = (*Driver)(nil)
)

// New returns a driver that runs nothing yet.
func New(spec daemon.Spec) (*Driver, error) {
	d := &Driver{spec: spec, services: make(map[string]*service)}
	var faults []error
	for _, claim := range spec.Services {
		for _, e := range claim.GetEndpoints() {
			if e.GetTls() > v1.Tls_TLS_NONE {
				faults = append(faults, fmt.Errorf("builtin: service %s: its small servers speak no TLS: leave tls out", claim.GetName()))
			}
		}
		d.mode = claim.GetChangeMode()
		d.services[claim.GetName()] = &service{d: d, name: claim.GetName(), endpoints: claim.GetEndpoints(), sessions: make(map[*session]struct{})}
	}
	return d, errors.Join(faults...)
}

// SetStartDelay delays the opening of ports after each start of the daemon.
func (d *Driver) SetStartDelay(delay time.Duration) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.startDelay = delay
}

// Session is one connection of a client.
type Session struct {
	Service string
	Conn    net.Conn
	// Open ends when the service begins to drain.
	Open context.Context
}

// ServeWith lets another server speak the protocols. The driver still opens the ports, and counts and
// ends the sessions. serve returns when its session ends, or false at once if it does not speak that protocol.
func (d *Driver) ServeWith(serve func(Session) bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.hook = serve
}

// Set opens and closes listeners.
func (d *Driver) Set(_ context.Context, want daemon.Set) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.closed {
		return daemon.ErrClosed
	}
	if err := d.spec.CheckSet(want); err != nil {
		return err
	}
	if !want.Runs() {
		d.stop("")
		return nil
	}
	ran := d.runs()
	// Open new listeners first. If a port is in use, no session is lost.
	begins, changes := []*service{}, !ran
	for name, s := range d.services {
		changes = changes || (want[name] == daemon.Absent) != (s.mode == daemon.Absent)
		if want[name] == daemon.Open && s.mode != daemon.Open {
			if err := s.listen(); err != nil {
				for _, begun := range begins {
					begun.closeListeners()
				}
				return err
			}
			begins = append(begins, s)
		}
	}
	for name, s := range d.services {
		s.change(want[name])
	}
	d.idle = want[daemon.Idle] != daemon.Absent
	switch {
	case !ran:
		d.ended = make(chan struct{})
	case !changes || d.mode != v1.ChangeMode_CHANGE_MODE_OVERLAP && d.mode != v1.ChangeMode_CHANGE_MODE_RESTART:
		return nil
	}
	d.started, d.detail = time.Now(), ""
	for _, s := range d.services {
		s.closeSessions()
		if d.startDelay > 0 && (!ran || d.mode == v1.ChangeMode_CHANGE_MODE_RESTART) {
			s.openLater(d.startDelay)
		}
	}
	return nil
}

// Observe returns the state of the servers.
func (d *Driver) Observe(context.Context) (daemon.Observation, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.closed {
		return daemon.Observation{}, daemon.ErrClosed
	}
	o := daemon.Observation{Running: d.runs(), Detail: d.detail, Queued: new(uint32), Services: make(map[string]daemon.Service)}
	if o.Running {
		o.PID, o.Started = int64(os.Getpid()), d.started
	}
	for name, s := range d.services {
		sessions := uint32(len(s.sessions))
		o.Services[name] = daemon.Service{Mode: s.mode, Sessions: &sessions}
	}
	return o, nil
}

// Ended returns a channel that is closed when the daemon ends.
func (d *Driver) Ended() <-chan struct{} {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.runs() {
		return d.ended
	}
	return nil
}

// EndSessions closes connections of the named service, up to the limit most.
func (d *Driver) EndSessions(_ context.Context, name string, most int) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	for ses := range d.services[name].sessions {
		if most--; most < 0 {
			break
		}
		_ = ses.conn.Close()
	}
	return nil
}

// Close closes all listeners and sessions and waits for their goroutines.
func (d *Driver) Close() error {
	d.mu.Lock()
	d.closed = true
	d.stop("the agent has ended")
	d.mu.Unlock()
	d.running.Wait()
	return nil
}
