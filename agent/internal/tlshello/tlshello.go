// Package tlshello lets the agent see and steer the TLS handshakes of package probe. They meet in a
// context, since a field of the released Prober would be promised for ever. It must not judge a certificate.
package tlshello

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"strings"
)

// Handshake is what a server has shown.
type Handshake struct {
	// Address is the endpoint as host:port. Name is the name that was asked for, or "".
	Address, Name string
	// Chain begins with the server's own certificate.
	Chain []*x509.Certificate
}

// Wish chooses one of a server's certificates.
type Wish struct {
	// Name is sent as SNI, unless it is empty.
	Name string
	// Key is the only type of key that is accepted, unless it is zero.
	Key x509.PublicKeyAlgorithm
}

// Observer follows the handshakes of a context.
type Observer struct {
	// Wish is nil for the usual handshake.
	Wish *Wish
	Saw  func(Handshake)
}

type contextKey struct{}

// With returns a context whose handshakes go to o alone.
func With(ctx context.Context, o Observer) context.Context {
	return context.WithValue(ctx, contextKey{}, o)
}

// From returns the observer of a context, or zero.
func From(ctx context.Context) Observer {
	o, _ := ctx.Value(contextKey{}).(Observer)
	return o
}

// Config returns the settings of a client that usually asks for a name. It verifies nothing.
func (o Observer) Config(name string) *tls.Config {
	c := &tls.Config{ServerName: name, InsecureSkipVerify: true}
	if o.Wish == nil {
		return c
	}
	c.ServerName = o.Wish.Name
	if o.Wish.Key != x509.UnknownPublicKeyAlgorithm {
		// With TLS 1.3, crypto/tls always offers all types.
		c.MaxVersion = tls.VersionTLS12
		for _, suite := range tls.CipherSuites() {
			if strings.Contains(suite.Name, "_RSA_") == (o.Wish.Key == x509.RSA) {
				c.CipherSuites = append(c.CipherSuites, suite.ID)
			}
		}
	}
	return c
}

// Done reports a handshake that has succeeded.
func (o Observer) Done(address string, state tls.ConnectionState) {
	if o.Saw != nil {
		o.Saw(Handshake{Address: address, Name: state.ServerName, Chain: state.PeerCertificates})
	}
}
