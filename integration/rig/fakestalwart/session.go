package fakestalwart

import (
	"bufio"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"strings"
	"sync"
	"time"

	"github.com/pires/go-proxyproto"
)

// session is one connection of a client.
type session struct {
	p           *Process
	listener    listener
	tcp         net.Conn
	conn        net.Conn // tcp itself, or TLS over it
	in          *bufio.Reader
	remote      netip.Addr
	imapUser    string // the name of the account; guarded by the process's mu
	secure      bool
	idleTimeout time.Duration // from the settings at the start of the session

	writing sync.Mutex
	goodbye string // sent when the process ends; empty: nothing
}

// serve answers one client until either side closes the connection.
func (p *Process) serve(conn net.Conn, l listener) {
	s := &session{p: p, listener: l, tcp: conn, conn: conn, in: bufio.NewReader(conn)}
	p.mu.Lock()
	p.sessions[s] = true
	p.mu.Unlock()
	defer func() {
		p.mu.Lock()
		delete(p.sessions, s)
		p.mu.Unlock()
		s.conn.Close() // with TLS, this also sends the TLS close message
	}()
	if p.alive.Err() != nil {
		return
	}
	s.remote = addressOf(conn.RemoteAddr())
	c := p.config()
	s.idleTimeout = c.idleTimeout
	if contains(l.trusted, s.remote) {
		// If the client sends no header, this waits until it sends something else or
		// closes the connection.
		header, err := proxyproto.Read(s.in)
		if err != nil {
			return
		}
		if header.SourceAddr != nil {
			s.remote = addressOf(header.SourceAddr)
		}
	}
	if contains(c.blocked, s.remote) {
		p.log("INFO", "Blocked IP address (security.ip-blocked)", "remoteIp", s.remote)
		return
	}
	if l.implicitTLS && s.startTLS() != nil {
		return
	}
	switch l.protocol {
	case "imap":
		s.imap()
	case "smtp":
		s.smtp()
	case "http":
		s.http()
	default: // POP3 and ManageSieve: Roster has no service of that name for Stalwart
	}
}

func addressOf(a net.Addr) netip.Addr {
	address, _ := netip.ParseAddrPort(a.String())
	return address.Addr().Unmap()
}

// startTLS continues with TLS.
func (s *session) startTLS() error {
	conn := tls.Server(buffered{s.conn, s.in}, s.p.tls.Load())
	if err := conn.HandshakeContext(s.p.alive); err != nil {
		return err
	}
	s.writing.Lock()
	defer s.writing.Unlock()
	s.conn, s.in, s.secure = conn, bufio.NewReader(conn), true
	return nil
}

// buffered is a connection from which some data was read already.
type buffered struct {
	net.Conn
	in *bufio.Reader
}

func (b buffered) Read(p []byte) (int, error) { return b.in.Read(p) }

// say sends lines, each with its line end.
func (s *session) say(format string, values ...any) {
	s.writing.Lock()
	defer s.writing.Unlock()
	_, _ = fmt.Fprintf(s.conn, format+"\r\n", values...) // the next read notices a closed connection
}

// errGarbage means that the client does not send text. A TLS handshake at a port that
// expects text looks like this.
var errGarbage = errors.New("no text")

// line reads a line without its end.
func (s *session) line() (string, error) {
	first, err := s.in.Peek(1)
	if err != nil {
		return "", err
	}
	if first[0] < ' ' && first[0] != '\r' && first[0] != '\n' {
		garbage := make([]byte, s.in.Buffered())
		_, err := io.ReadFull(s.in, garbage)
		return string(garbage), errors.Join(errGarbage, err)
	}
	line, err := s.in.ReadString('\n')
	return strings.TrimRight(line, "\r\n"), err
}

// pause delays the answer to a client, unless the process ends.
func (s *session) pause(d time.Duration) {
	select {
	case <-time.After(d):
	case <-s.p.alive.Done():
	}
}

// endWith sets the goodbye that the client gets when the process ends.
func (s *session) endWith(goodbye string) {
	s.writing.Lock()
	defer s.writing.Unlock()
	s.goodbye = goodbye
}

// closeOnShutdown sends the goodbye and closes the session when the process ends.
func (s *session) closeOnShutdown() {
	_ = s.tcp.SetWriteDeadline(time.Now().Add(time.Second)) // the client may not read
	s.writing.Lock()
	defer s.writing.Unlock()
	if s.goodbye != "" {
		_, _ = fmt.Fprintf(s.conn, "%s\r\n", s.goodbye)
		s.conn.Close()
	}
}
