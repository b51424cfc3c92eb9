// Package probe checks whether a service works, in the service's own protocol.
// Some servers permanently ban an address after a few invalid connections, on
// every port. To avoid that, a probe follows these rules:
//
//   - It starts a TLS handshake only with a port that has refused plain text,
//     or that has used TLS before. Plain text on a TLS port does no harm, but
//     TLS on a plain-text port counts as an attack.
//   - It sends only commands that the server knows, and ends with QUIT or LOGOUT.
//   - If the `tls` setting is wrong, it reports the correct one and rarely
//     connects again.
//
// Package mailclient speaks the mail protocols. This one must not know drivers,
// assignments or members. Begin reading at Prober.Check. A Prober is safe for
// concurrent use.
package probe

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"time"

	"roster/internal/diagnosis"
	"roster/proto/enum"
	v1 "roster/proto/roster/v1"
)

// Reasons for a failed check.
var (
	// ErrRefused means that no program listens on the port.
	ErrRefused = errors.New("connection refused")
	// ErrTimeout means that there was no answer in time.
	ErrTimeout = errors.New("no answer in time")
	// ErrAnswer means that the answer does not belong to this service's
	// protocol, or reports a failure.
	ErrAnswer = errors.New("unexpected answer")
	// ErrUnknown means that the probe cannot tell whether the service works. It must not
	// count as a failure of the service. ErrClosed and ErrSetting errors also match
	// ErrUnknown in errors.Is.
	ErrUnknown = errors.New("the probe has no clear result")
	// ErrSetting means that the endpoint's settings are wrong. TLSError is one
	// example.
	ErrSetting = errors.New("wrong setting of the endpoint")
	// ErrClosed means that the server closed the connection without sending
	// anything. Servers do that to addresses that are banned or that connect
	// too often.
	ErrClosed = fmt.Errorf("%w: the server closed the connection without an answer", ErrUnknown)
)

// ErrDistrusted means that a port with the PROXY protocol closes this host's connections
// before it has read a header. The balancer's connections may work. It also matches ErrUnknown.
var ErrDistrusted = diagnosis.Errorf("%w: the server does not trust a PROXY header from this host; fix: add 127.0.0.1 and ::1 to its trusted proxies (Dovecot: haproxy_trusted_networks)", ErrUnknown)

// settingError is an ErrSetting. Its text has the mistake and the fix.
type settingError diagnosis.Text

func (e settingError) Error() string { return e.Unwrap().Error() }
func (e settingError) Unwrap() error { return diagnosis.Text(e).Wrap(nil) }

// Is makes errors.Is true for ErrSetting and ErrUnknown.
func (e settingError) Is(target error) bool { return target == ErrSetting || target == ErrUnknown }

// TLSError means that the endpoint's `tls` setting is wrong. Right is the
// correct value.
type TLSError struct{ Configured, Right v1.Tls }

func (e *TLSError) Error() string { return e.text().String() }

func (e *TLSError) text() diagnosis.Text {
	return diagnosis.Sprintf("the endpoint says tls: %s, which the port does not speak; fix: write tls: %s for it in the agent's config",
		enum.Word(cmp.Or(e.Configured, v1.Tls_TLS_NONE)), enum.Word(e.Right))
}

// wrongTLS returns a TLSError whose fix package diagnosis can find.
func wrongTLS(configured, right v1.Tls) error {
	err := &TLSError{configured, right}
	return err.text().Wrap(err)
}

// Is makes errors.Is true for ErrSetting and ErrUnknown.
func (e *TLSError) Is(target error) bool { return target == ErrSetting || target == ErrUnknown }

const (
	// Timeout is the longest duration of a check, unless the server asks clients to wait.
	Timeout = 5 * time.Second
	// PatientTimeout replaces Timeout once an SMTP server has begun its greeting. postscreen
	// lets a new client wait for the last line, by default for 6 s.
	PatientTimeout = 30 * time.Second
	// silentTimeout replaces Timeout for inbound SMTP. Without a banner, postscreen sends
	// nothing while it lets a client wait, and punishes one that talks first.
	silentTimeout = 11*time.Second + refusalTime
	// FirstBackoff is how long a Prober repeats the error of a wrong setting
	// before it connects again. It doubles each time, up to MaxBackoff.
	FirstBackoff = 10 * time.Minute
	// MaxBackoff is the longest pause of a Prober.
	MaxBackoff = time.Hour
	// banRiskBackoff replaces FirstBackoff if the probe may count as an attack. It
	// doubles up to a day.
	banRiskBackoff = time.Hour
)

// Prober checks endpoints. It remembers which of them answered as configured,
// and which have a wrong setting. The zero value is ready to use.
type Prober struct {
	// Dial opens connections. Default: TCP.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
	// HeaderOptional is for a server that expects the PROXY header only from the proxies that
	// it trusts, as Stalwart does. This host may then be none of them.
	HeaderOptional bool
	// NoHeaderHint means that a silent server does not wait for a PROXY header. Dovecot and Postfix
	// close the connection instead.
	NoHeaderHint bool
	// ServerName is the name that TLS handshakes ask for. Default: the endpoint's host.
	ServerName string
	// Saw gets the server's certificate after each handshake. It may be nil.
	Saw func(port uint32, leaf *x509.Certificate)
	// OnHandshake gets each handshake that has succeeded, before its session continues. It may be nil.
	OnHandshake func(Handshake)
	// OnWait is called when a mail endpoint that has answered before gets a new connection. Its result
	// is called at the server's first byte, or at the failure. It may be nil.
	OnWait func(*v1.Endpoint) (ended func())

	own memory
	// Chain uses a second Prober. That has a wish, and shares the memory of the first.
	wish   *wish
	shared *memory
}

// Check returns nil if the endpoint's service works.
func (p *Prober) Check(ctx context.Context, endpoint *v1.Endpoint) error {
	endpoint = p.forThisHost(ctx, endpoint)
	patient, cancel := context.WithTimeout(ctx, PatientTimeout)
	defer cancel()
	limit := Timeout
	if endpoint.GetService() == "smtp-inbound" && endpoint.GetTls() != v1.Tls_TLS_IMPLICIT {
		limit = silentTimeout
	}
	ctx, cancel = context.WithTimeout(patient, limit)
	defer cancel()
	switch endpoint.GetService() {
	case "jmap":
		return p.jmap(ctx, endpoint)
	case "webdav":
		return p.webdav(ctx, endpoint)
	case "exchange":
		return p.exchange(ctx, endpoint)
	}
	s, err := p.openWithin(ctx, patient, endpoint)
	if err == nil {
		s.Close()
	}
	if errors.Is(err, errLate) || errors.Is(err, errLimited) {
		return nil
	}
	return err
}

// ToldToWait reports whether the endpoint's server has begun its greeting, and a check waits
// for the rest of it now.
func (p *Prober) ToldToWait(endpoint *v1.Endpoint) bool {
	_, told := p.memory().told.Load(address(endpoint))
	return told
}

// Forget discards the stored results of all endpoints, including their backoffs. Call it
// after a restart of the daemon, because the daemon's config may have changed.
func (p *Prober) Forget() {
	m := p.memory()
	m.mu.Lock()
	defer m.mu.Unlock()
	clear(m.records)
	clear(m.fromLoopback)
}
