package probe

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"time"

	"roster/internal/diagnosis"
	"roster/internal/mail/mailclient"
	v1 "roster/proto/roster/v1"
)

const (
	// greetingWait is how long the probe waits for a plain-text greeting from a port that
	// is configured for implicit TLS.
	greetingWait = time.Second
	// closeWait is how long the probe waits to see whether the server closes a new connection.
	closeWait = 200 * time.Millisecond
	// refusalTime is the part of the timeout that is reserved to find out why a
	// port sends nothing.
	refusalTime = 2 * time.Second
	// teaser begins an SMTP greeting whose last line comes later.
	teaser = "220-"
	// alert is the first byte of a TLS alert.
	alert = 0x15
)

var (
	// errNeither means that the port refuses both a plain-text command of the
	// service and TLS.
	errNeither = settingError{
		Cause: "the port speaks neither this protocol nor TLS",
		Fix:   "correct its number, or write proxy_protocol: v2 for it in the agent's config if it expects that",
	}
	// errHeader means that the port answers without a PROXY header, although
	// the endpoint's settings say that it needs one.
	errHeader = settingError{
		Cause: "the port does not expect the PROXY protocol from this host",
		Fix:   "remove proxy_protocol from the endpoint in the agent's config, or add this host to the server's trusted proxies",
	}
	// errGreets means that the server sends a greeting, although an HTTP server
	// would wait for a request.
	errGreets = settingError{
		Cause: "the port does not speak HTTP",
		Fix:   "correct its number in the agent's config",
	}
)

// errLate means that the server sent its greeting after the probe had ended the
// session. The service works.
var errLate = fmt.Errorf("%w: the greeting came late", ErrTimeout)

// These errors are for a refusal that is aimed at this host. With errLimited, the service works.
var (
	errLimited = errors.New("the server limits this host's connections")
	errPolicy  = errors.New("a policy refuses this host")
)

// Open opens a session of a mail protocol. The caller must close it. For a
// service with an unknown name, Open only checks that the port accepts
// connections.
func (p *Prober) Open(ctx context.Context, e *v1.Endpoint) (*Session, error) {
	return p.openWithin(ctx, ctx, p.forThisHost(ctx, e))
}

// openWithin is like Open. If the server asks clients to wait, patient replaces ctx.
func (p *Prober) openWithin(ctx, patient context.Context, e *v1.Endpoint) (*Session, error) {
	if err := p.backoffError(e); err != nil {
		return nil, err
	}
	s, err := p.open(ctx, patient, e)
	if err != nil {
		if err = p.failed(ctx, e, err); !refusesOnlyThisAddress(err) {
			return nil, err
		}
		// Many servers trust the loopback address, and exempt it from their limits.
		p.switchSource(e)
		if s, _ = p.open(ctx, patient, e); s == nil {
			p.switchSource(e)
			return nil, err
		}
	}
	p.answered(e)
	return s, nil
}

// refusesOnlyThisAddress reports whether the server may answer a client with another address.
func refusesOnlyThisAddress(err error) bool {
	return errors.Is(err, ErrDistrusted) || errors.Is(err, errLimited) || errors.Is(err, errPolicy)
}

func (p *Prober) open(ctx, patient context.Context, e *v1.Endpoint) (*Session, error) {
	if !mailclient.Speaks(e.GetService()) {
		return p.dial(ctx, e)
	}
	waitEnded := func() {}
	if p.OnWait != nil && p.answeredAsConfigured(e) {
		waitEnded = p.OnWait(e)
	}
	s, err := p.connect(ctx, e)
	if waitEnded(); err != nil {
		return nil, err
	}
	in := s.conn.Reader()
	if start, _ := in.Peek(min(in.Buffered(), len(teaser))); string(start) == teaser {
		s.stop()
		s.endWith(patient)
		p.memory().told.Store(address(e), true)
		defer p.memory().told.Delete(address(e))
	}
	if err := s.greet(); err != nil {
		err = fromOpening(err)
		if errors.Is(err, ErrUnknown) {
			s.Close() // the server works, so say goodbye
		} else {
			s.disconnect()
		}
		return nil, err
	}
	return s, nil
}

// connect returns a session whose server is about to send its greeting. If the
// port begins with TLS, the session uses TLS, whatever the setting says.
//
// A mail server sends a greeting first, but with implicit TLS it waits for the client.
// So connect waits for a greeting. If none arrives, it sends the protocol's QUIT or
// LOGOUT command in plain text. A TLS port refuses that without counting it as an
// attack, and a slow plain-text server knows the command.
func (p *Prober) connect(ctx context.Context, e *v1.Endpoint) (*Session, error) {
	implicit := e.GetTls() == v1.Tls_TLS_IMPLICIT
	if implicit && p.answeredAsConfigured(e) {
		return p.dialTLS(ctx, e)
	}
	if err := p.expectsHeader(ctx, e, func(s *Session) error {
		_, err := s.peek(ctx, greetingWait)
		return err
	}); err != nil {
		return nil, err
	}
	s, err := p.dial(ctx, e)
	if err != nil {
		return nil, err
	}
	wait := time.Until(s.deadline)
	if implicit {
		wait = min(wait/2, greetingWait)
	} else {
		wait -= min(wait/2, refusalTime)
	}
	first, err := s.peek(ctx, wait)
	if err == nil && first != alert {
		return s, nil
	}
	defer s.disconnect()
	if err != nil && (!mailclient.IsTimeout(err) || ctx.Err() != nil) {
		return nil, err
	}
	if err = s.conn.SendGoodbye(); err == nil {
		first, err = s.peek(ctx, time.Until(s.deadline))
	}
	switch {
	case err == nil && first != alert && implicit:
		return nil, wrongTLS(e.GetTls(), v1.Tls_TLS_NONE)
	case err == nil && first != alert:
		if err := s.conn.ReadGreeting(); err != nil {
			return nil, fromOpening(err)
		}
		return nil, errLate
	case err == nil, isClosed(err):
		return p.openTLSAfterRefusal(ctx, e)
	case mailclient.IsTimeout(err):
		return nil, p.silence(e)
	}
	return nil, err
}

// silence returns the error for a port that accepts connections and says nothing.
func (p *Prober) silence(e *v1.Endpoint) error {
	fix := "read the log of the daemon, and restart it if it hangs"
	if e.GetProxyProtocol() <= 0 && !p.NoHeaderHint && !p.answeredAsConfigured(e) {
		fix = "read the log of the daemon; if it expects the PROXY protocol, write proxy_protocol: v2 for the endpoint in the agent's config"
	}
	return diagnosis.Errorf("%w: it accepts connections and says nothing; fix: %s", ErrTimeout, fix)
}

// expectsHeader returns an error if a port answers without a PROXY header
// although its setting says that it needs one. Such a server would treat the
// header as an unknown command.
func (p *Prober) expectsHeader(ctx context.Context, e *v1.Endpoint, answers func(*Session) error) error {
	if e.GetProxyProtocol() <= 0 || p.answeredAsConfigured(e) {
		return nil
	}
	s, err := p.dial(ctx, withoutHeader(e))
	if err != nil {
		return err
	}
	s.deadline = time.Now().Add(min(greetingWait, time.Until(s.deadline)/4))
	_ = s.conn.SetDeadline(s.deadline)
	if answers(s) != nil {
		s.disconnect()
		return nil
	}
	s.Close()
	return errHeader
}

// closesAtOnce reports whether a port closes a connection on which nothing was sent. A port
// that waits for a PROXY header or for TLS keeps it open.
func (p *Prober) closesAtOnce(ctx context.Context, e *v1.Endpoint) bool {
	s, err := p.dial(ctx, withoutHeader(e))
	if err != nil {
		return false
	}
	defer s.disconnect()
	_, err = s.peek(ctx, greetingWait)
	return isClosed(err)
}

// dialTLS opens a TLS session with a port that has used TLS before.
func (p *Prober) dialTLS(ctx context.Context, e *v1.Endpoint) (*Session, error) {
	s, err := p.dial(ctx, e)
	if err != nil {
		return nil, err
	}
	if err := s.handshake(); err != nil {
		s.disconnect()
		if plain := (tls.RecordHeaderError{}); errors.As(err, &plain) {
			return nil, wrongTLS(e.GetTls(), v1.Tls_TLS_NONE)
		}
		return nil, err
	}
	return s, nil
}

// openTLSAfterRefusal opens a TLS session with a port that has just refused plain text.
// If the server closes the new connection before the client sends anything, the server
// is blocking this host, and the first refusal was not about TLS.
func (p *Prober) openTLSAfterRefusal(ctx context.Context, e *v1.Endpoint) (*Session, error) {
	s, err := p.dial(ctx, e)
	if err != nil {
		return nil, err
	}
	if _, err = s.peek(ctx, closeWait); err == nil {
		err = fmt.Errorf("%w: it answers now one way, now another", ErrUnknown)
	} else if mailclient.IsTimeout(err) && ctx.Err() == nil {
		if err = s.handshake(); err == nil {
			return s, nil
		}
		if plain := (tls.RecordHeaderError{}); isClosed(err) || errors.As(err, &plain) {
			err = fmt.Errorf("%w (%w)", errNeither, err)
		}
	}
	s.disconnect()
	return nil, err
}
