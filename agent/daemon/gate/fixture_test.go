package gate

import (
	"context"
	"errors"
	"io"
	"net"
	"os/exec"
	"path/filepath"
	"strconv"
	"sync"
	"syscall"
	"testing"

	"roster/agent/daemon"
	"roster/integration/rig/netns"
	v1 "roster/proto/roster/v1"
)

// listener is a driver whose daemon echoes its input. While any service is
// wanted, the daemon listens on all of its ports at every address. It cannot
// drain.
type listener struct {
	t    *testing.T
	spec daemon.Spec

	mu   sync.Mutex
	set  daemon.Set
	open []net.Listener
	wait sync.WaitGroup
}

func (l *listener) Set(_ context.Context, want daemon.Set) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !want.Runs() {
		l.end()
	} else if l.open == nil {
		for _, s := range l.spec.Services {
			for _, e := range s.GetEndpoints() {
				port, err := net.Listen("tcp", ":"+strconv.Itoa(int(e.GetPort())))
				if errors.Is(err, syscall.EADDRINUSE) {
					continue // another service has opened this port
				}
				if err != nil {
					return err
				}
				l.open = append(l.open, port)
				l.wait.Go(func() { l.serve(port) })
			}
		}
	}
	l.set = want
	return nil
}

func (l *listener) end() {
	for _, port := range l.open {
		_ = port.Close()
	}
	l.open = nil
}

func (l *listener) serve(port net.Listener) {
	for {
		conn, err := port.Accept()
		if err != nil {
			return
		}
		l.wait.Go(func() {
			_, _ = io.Copy(conn, conn)
			_ = conn.Close()
		})
	}
}

func (l *listener) Observe(context.Context) (daemon.Observation, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	o := daemon.Observation{Running: l.set.Runs(), Services: make(map[string]daemon.Service)}
	for _, s := range l.spec.Services {
		o.Services[s.GetName()] = daemon.Service{Mode: l.set[s.GetName()]}
	}
	return o, nil
}

func (l *listener) Close() error { return nil }

// host is a mail host in the test's own network namespace, with a client host
// next to it.
type host struct {
	*testing.T
	client *netns.Host
	dir    string
}

func newHost(t *testing.T, network *netns.Network) host {
	return host{T: t, client: network.Host(), dir: t.TempDir()}
}

func service(name string, endpoints ...string) *v1.ServiceClaim {
	claim := &v1.ServiceClaim{Name: name}
	for _, e := range endpoints {
		name, port, err := net.SplitHostPort(e)
		if err != nil {
			panic(err)
		}
		number, err := strconv.ParseUint(port, 10, 16)
		if err != nil {
			panic(err)
		}
		claim.Endpoints = append(claim.Endpoints, &v1.Endpoint{Host: name, Port: uint32(number)})
	}
	return claim
}

// daemon returns a driver with the gate, and its inner driver.
func (h host) daemon(table *Table, name string, services ...*v1.ServiceClaim) (daemon.Driver, *listener) {
	h.Helper()
	spec := daemon.Spec{Name: name, Dir: filepath.Join(h.dir, name), Services: services}
	inner := &listener{t: h.T, spec: spec}
	h.Cleanup(func() {
		inner.end()
		inner.wait.Wait()
	})
	return New(inner, table, spec), inner
}

func (h host) set(d daemon.Driver, want daemon.Set) {
	h.Helper()
	if err := d.Set(h.Context(), want); err != nil {
		h.Fatal(err)
	}
}

// observes fails the test unless the driver reports these modes.
func (h host) observes(d daemon.Driver, want daemon.Set) {
	h.Helper()
	o, err := d.Observe(h.Context())
	if err != nil {
		h.Fatal(err)
	}
	for name, mode := range want {
		if o.Services[name].Mode != mode {
			h.Errorf("%s has mode %d, want %d", name, o.Services[name].Mode, mode)
		}
	}
}

// accepts and refuses check connections from a client on another host.
func (h host) accepts(addresses ...string) {
	h.Helper()
	for _, a := range addresses {
		h.session(a).lives()
	}
}

func (h host) refuses(addresses ...string) {
	h.Helper()
	for _, a := range addresses {
		conn, err := h.client.Dial(a)
		if err == nil {
			_ = conn.Close()
		}
		if !errors.Is(err, syscall.ECONNREFUSED) {
			h.Errorf("%s: %v, want a refusal", a, err)
		}
	}
}

// session is a connection from another host.
type session struct {
	host
	net.Conn
}

func (h host) session(address string) session {
	h.Helper()
	conn, err := h.client.Dial(address)
	if err != nil {
		h.Fatal(err)
	}
	h.Cleanup(func() { _ = conn.Close() })
	s := session{h, conn}
	s.lives()
	return s
}

func (s session) lives() {
	s.Helper()
	if err := s.echo(); err != nil {
		s.Errorf("session at %s: %v", s.RemoteAddr(), err)
	}
}

func (s session) dies() {
	s.Helper()
	if err := s.echo(); err == nil {
		s.Errorf("session at %s lives on", s.RemoteAddr())
	}
}

func (s session) echo() error {
	if _, err := s.Write([]byte{'x'}); err != nil {
		return err
	}
	_, err := io.ReadFull(s, make([]byte, 1))
	return err
}

func (h host) run(argv ...string) {
	h.Helper()
	if out, err := exec.Command(argv[0], argv[1:]...).CombinedOutput(); err != nil {
		h.Fatalf("%v: %v\n%s", argv, err, out)
	}
}
