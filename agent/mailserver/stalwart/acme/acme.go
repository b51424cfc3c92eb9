// Package acme finds out whether a balancer keeps Stalwart from renewing its certificates. It dials a name as
// the authority and the clients do. It must not know Stalwart's API. Begin reading at Renewal.Try.
package acme

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"slices"
	"strings"
	"syscall"
	"time"

	"roster/internal/diagnosis"
	"roster/internal/mail/service"
	v1 "roster/proto/roster/v1"
)

// The challenges that come to the name of a certificate, as Stalwart calls them.
const (
	TLSChallenge  = "TlsAlpn01"
	HTTPChallenge = "Http01"
)

const (
	// challengeProtocol is the only protocol that the handshake of a TLSChallenge offers.
	challengeProtocol = "acme-tls/1"
	// tryWithin limits all connections for one renewal.
	tryWithin = 10 * time.Second
)

// Findings about a renewal.
var (
	ErrNoTLSPort = errors.New("the node has no port for its challenge")
	ErrTLSEnded  = errors.New("its challenge does not pass port 443")
	ErrNoPort80  = errors.New("its challenge does not pass port 80")
	ErrOldCopy   = errors.New("port 443 still has the old certificate")
)

// Renewal is a certificate that Stalwart renews itself.
type Renewal struct {
	// Name is one of its names.
	Name      string
	Challenge string
	// Ends has the end of each certificate that Stalwart has for the name.
	Ends []time.Time
}

// Dial opens a TCP connection, like net.Dialer.DialContext.
type Dial func(ctx context.Context, network, address string) (net.Conn, error)

// HasTLSPort reports whether a web service has an endpoint at which Stalwart answers a TLSChallenge.
func HasTLSPort(services []*v1.ServiceClaim) bool {
	isTLS := func(e *v1.Endpoint) bool { return e.GetTls() == v1.Tls_TLS_IMPLICIT }
	return slices.ContainsFunc(services, func(s *v1.ServiceClaim) bool {
		return IsWeb(s) && slices.ContainsFunc(s.GetEndpoints(), isTLS)
	})
}

// IsWeb reports whether a service can get challenges.
func IsWeb(s *v1.ServiceClaim) bool { return service.Of(s.GetName()).Web }

// LacksPort returns an error if the challenge needs a port with TLS, and the node has none.
func (r Renewal) LacksPort(hasTLSPort bool) error {
	if r.Challenge != TLSChallenge || hasTLSPort {
		return nil
	}
	return r.blocked(ErrNoTLSPort, "give `jmap` an endpoint with `tls: implicit` in the agent's config")
}

// Try returns what keeps a new certificate from the clients, with the fix. A name that does not answer is no
// finding, since a node may have no route to its own public address.
func (r Renewal) Try(ctx context.Context, dial Dial) error {
	ctx, cancel := context.WithTimeout(ctx, tryWithin)
	defer cancel()
	switch {
	case r.Challenge == TLSChallenge && r.endsBeforeStalwart(ctx, dial):
		return r.blocked(ErrTLSEnded, "upgrade Roster on HAProxy's host, or let the nodes end TLS")
	case r.Challenge == HTTPChallenge && r.refusesHTTP(ctx, dial):
		return r.blocked(ErrNoPort80, "give HAProxy's renderer --acme-http")
	case r.servesOldCopy(ctx, dial):
		return diagnosis.Errorf("Stalwart has renewed the certificate of %s, but %w; fix: renew the balancer's file of --https-cert, "+
			"or let the nodes end TLS, as docs/operate/traffic.md#nodes-that-renew-their-certificates says", r.Name, ErrOldCopy)
	}
	return nil
}

func (r Renewal) blocked(cause error, fix string) error {
	return diagnosis.Errorf("Stalwart cannot renew the certificate of %s, because %w; fix: %s, as docs/operate/traffic.md#nodes-that-renew-their-certificates says", r.Name, cause, fix)
}

// endsBeforeStalwart reports whether the handshake of a challenge ends at a program that knows no challenges.
// Stalwart itself answers "access denied" while it has no order.
func (r Renewal) endsBeforeStalwart(ctx context.Context, dial Dial) bool {
	state, err := r.handshake(ctx, dial, challengeProtocol)
	if err != nil { // crypto/tls has no type for the alerts of a peer
		return errors.Is(err, syscall.ECONNREFUSED) || strings.HasSuffix(err.Error(), "no application protocol")
	}
	return state.NegotiatedProtocol != challengeProtocol
}

func (r Renewal) refusesHTTP(ctx context.Context, dial Dial) bool {
	conn, err := dial(ctx, "tcp", net.JoinHostPort(r.Name, "80"))
	if err == nil {
		_ = conn.Close()
	}
	return errors.Is(err, syscall.ECONNREFUSED)
}

// servesOldCopy reports whether clients get a certificate that Stalwart has replaced. A balancer's valid
// certificate from another source is no finding.
func (r Renewal) servesOldCopy(ctx context.Context, dial Dial) bool {
	if len(r.Ends) == 0 {
		return false
	}
	state, err := r.handshake(ctx, dial, "http/1.1")
	if err != nil {
		return false
	}
	end := state.PeerCertificates[0].NotAfter
	isCopy := slices.ContainsFunc(r.Ends, end.Equal) || end.Before(time.Now()) // Stalwart deletes an expired one
	return isCopy && slices.ContainsFunc(r.Ends, end.Before)
}

func (r Renewal) handshake(ctx context.Context, dial Dial, protocol string) (tls.ConnectionState, error) {
	conn, err := dial(ctx, "tcp", net.JoinHostPort(r.Name, "443"))
	if err != nil {
		return tls.ConnectionState{}, err
	}
	// It sends no data, and must also see a certificate that is not valid.
	secure := tls.Client(conn, &tls.Config{ServerName: r.Name, NextProtos: []string{protocol}, InsecureSkipVerify: true})
	defer func() { _ = secure.Close() }()
	err = secure.HandshakeContext(ctx)
	return secure.ConnectionState(), err
}
