// Package dns answers on a member's DNS port: queries, zone transfers and NOTIFY. It serves the
// zone that internal/zone computes from the member's own state, so it needs no leader. It must not
// decide which addresses a name has. It also knows which serial each secondary has.
// Begin reading at Server.Run.
package dns

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"sync/atomic"
	"syscall"
	"time"

	miekg "github.com/miekg/dns"
	"golang.org/x/sync/errgroup"

	"roster/fsm"
	"roster/internal/slice"
	"roster/server/trust/accept"
)

// connTimeout is how long a TCP client may take to send a query, or to read one message.
const connTimeout = 5 * time.Second

// Server is a member's DNS port.
type Server struct {
	// Dial reaches the secondaries if the port is simulated.
	Dial func(ctx context.Context, address string) (net.Conn, error)

	settings
	machine *fsm.Machine
	file    string
	log     *slog.Logger
	udp     net.PacketConn
	tcp     net.Listener
	targets []*target

	// current is never nil.
	current atomic.Pointer[prepared]
	// turn rotates the order of addresses.
	turn     atomic.Uint32
	warnings accept.LogLimiter
}

// New opens the port for UDP and TCP. The server keeps its last zone in the folder dir.
// simulated replaces TCP, unless it is nil. The port then has no UDP.
func New(cfg Config, machine *fsm.Machine, dir string, log *slog.Logger, simulated func(string) (net.Listener, error)) (*Server, error) {
	parsed, err := cfg.parse()
	if err != nil {
		return nil, err
	}
	s := &Server{settings: parsed, machine: machine, file: storedFile(dir), log: log, targets: slice.Map(parsed.notify, newTarget)}
	if simulated != nil {
		s.tcp, err = simulated(cfg.Listen)
	} else {
		err = s.listen(cfg.Listen)
	}
	if err != nil {
		fix := "is the port taken?"
		if errors.Is(err, syscall.EACCES) {
			fix = "use a port above 1023, or give the member CAP_NET_BIND_SERVICE"
		}
		return nil, fmt.Errorf("listen for DNS on %s: %w: %s (--dns-listen)", cfg.Listen, err, fix)
	}
	s.current.Store(prepare(s.load()))
	return s, nil
}

// listen opens one port for TCP and UDP. It tries again, because for port 0 the kernel chooses one
// that is only known to be free for TCP.
func (s *Server) listen(address string) (err error) {
	for range 10 {
		if s.tcp, err = net.Listen("tcp", address); err != nil {
			return err
		}
		if s.udp, err = net.ListenPacket("udp", s.tcp.Addr().String()); err == nil {
			return nil
		}
		_ = s.tcp.Close() // nothing was served
	}
	return err
}

// Address returns the address of the port.
func (s *Server) Address() string { return s.tcp.Addr().String() }

// Close closes the port of a server that never ran.
func (s *Server) Close() error {
	if s.udp == nil {
		return s.tcp.Close()
	}
	return errors.Join(s.udp.Close(), s.tcp.Close())
}

// Run answers until ctx ends.
func (s *Server) Run(ctx context.Context) error {
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error {
		return s.serve(ctx, &miekg.Server{Listener: timedListener{accept.New(s.tcp, s.log), ctx}})
	})
	if s.udp != nil {
		group.Go(func() error { return s.serve(ctx, &miekg.Server{PacketConn: s.udp}) })
	}
	for _, secondary := range s.targets {
		group.Go(func() error { s.keepNotified(ctx, secondary); return nil })
		group.Go(func() error { s.keepAsking(ctx, secondary); return nil })
	}
	group.Go(func() error { s.follow(ctx); return nil })
	return group.Wait()
}

func (s *Server) serve(ctx context.Context, port *miekg.Server) error {
	// The library verifies signatures only if it has a provider, so it gets one even without a key.
	port.Handler, port.TsigProvider, port.UDPSize = miekg.HandlerFunc(s.answer), s.key, miekg.DefaultMsgSize
	port.ReadTimeout, port.IdleTimeout = connTimeout, func() time.Duration { return connTimeout }
	stop := func() bool { return false }
	port.NotifyStartedFunc = func() { stop = context.AfterFunc(ctx, func() { _ = port.Shutdown() }) } // it fails only before the start
	err := port.ActivateAndServe()
	stop()
	if err != nil {
		return fmt.Errorf("answer DNS on %s: %w", s.Address(), err)
	}
	return nil
}

// timedListener limits how long a write may take, which the library does not.
type timedListener struct {
	net.Listener
	ctx context.Context
}

func (l timedListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return timedConn{conn, l.ctx}, nil
}

type timedConn struct {
	net.Conn
	ctx context.Context
}

func (c timedConn) Write(message []byte) (int, error) {
	if err := errors.Join(c.ctx.Err(), c.SetWriteDeadline(time.Now().Add(connTimeout))); err != nil {
		return 0, err
	}
	return c.Conn.Write(message)
}
