package builtin

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"syscall"
	"time"

	"roster/agent/daemon"
	"roster/proto/hostport"
	v1 "roster/proto/roster/v1"
)

// service is one small server. The driver's lock protects all its fields.
type service struct {
	d         *Driver
	name      string
	endpoints []*v1.Endpoint
	mode      daemon.Mode
	listeners []net.Listener
	// opening is the timer of a delayed start, or nil.
	opening  *time.Timer
	sessions map[*session]struct{}
}

// listen opens all endpoints, or none if one fails.
func (s *service) listen() error {
	for _, e := range s.endpoints {
		address := hostport.Join(e.GetHost(), e.GetPort())
		l, err := net.Listen("tcp", address)
		if err != nil {
			s.closeListeners()
			if errors.Is(err, syscall.EADDRINUSE) {
				return fmt.Errorf("builtin: start %s: %s: %w; stop it, or give the service another port", s.name, address, daemon.ErrPortTaken)
			}
			return fmt.Errorf("builtin: start %s: listen: %w", s.name, err)
		}
		s.listeners = append(s.listeners, l)
		s.d.running.Go(func() { s.accept(l) })
	}
	return nil
}

func (s *service) accept(l net.Listener) {
	for {
		conn, err := l.Accept()
		if err != nil {
			return
		}
		s.d.mu.Lock()
		if !slices.Contains(s.listeners, l) {
			s.d.mu.Unlock()
			_ = conn.Close()
			return
		}
		ses := &session{service: s, conn: conn, in: bufio.NewReaderSize(conn, longestLine), hook: s.d.hook}
		ses.open, ses.beginDrain = context.WithCancel(context.Background())
		s.sessions[ses] = struct{}{}
		s.d.running.Go(ses.run)
		s.d.mu.Unlock()
	}
}

func (s *service) closeListeners() {
	if s.opening != nil {
		s.opening.Stop()
		s.opening = nil
	}
	for _, l := range s.listeners {
		_ = l.Close()
	}
	s.listeners = nil
}

// change applies a mode. For Open, the listeners must already be open.
func (s *service) change(mode daemon.Mode) {
	if mode != daemon.Open {
		s.closeListeners()
	}
	for ses := range s.sessions {
		switch mode {
		case daemon.Absent:
			_ = ses.conn.Close()
		case daemon.Closed:
			ses.drain()
		}
	}
	s.mode = mode
}

func (s *service) closeSessions() {
	for ses := range s.sessions {
		_ = ses.conn.Close()
	}
}

// openLater closes the ports and opens them again after the delay.
func (s *service) openLater(delay time.Duration) {
	if s.mode != daemon.Open {
		return
	}
	s.closeListeners()
	var timer *time.Timer
	timer = time.AfterFunc(delay, func() {
		s.d.mu.Lock()
		defer s.d.mu.Unlock()
		if s.opening != timer {
			return
		}
		s.opening = nil
		if err := s.listen(); err != nil {
			s.d.stop(err.Error())
		}
	})
	s.opening = timer
}

func (d *Driver) stop(why string) {
	if d.runs() {
		close(d.ended)
		d.detail = why
	}
	for _, s := range d.services {
		s.change(daemon.Absent)
	}
	d.idle = false
}

// runs reports whether any service is served, or the daemon runs without one.
func (d *Driver) runs() bool {
	for _, s := range d.services {
		if s.mode != daemon.Absent {
			return true
		}
	}
	return d.idle
}
