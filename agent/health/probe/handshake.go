package probe

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"strings"

	v1 "roster/proto/roster/v1"
)

// Handshake is what a server has shown in a TLS handshake.
type Handshake struct {
	// Address is the endpoint as host:port. Name is the name that was asked for, or "".
	Address, Name string
	// Chain begins with the server's own certificate.
	Chain []*x509.Certificate
}

// wish chooses one of a server's certificates. See Prober.Chain.
type wish struct {
	name string
	key  x509.PublicKeyAlgorithm
}

// Chain checks an endpoint like Check, and returns the chain of one of the server's certificates, or nil
// if no handshake succeeds. It sends name as SNI, unless that is empty. It accepts only one type of key,
// unless key is zero. OnHandshake is not called, since the usual clients may get another certificate.
func (p *Prober) Chain(ctx context.Context, e *v1.Endpoint, name string, key x509.PublicKeyAlgorithm) (chain []*x509.Certificate) {
	asker := &Prober{
		Dial: p.Dial, HeaderOptional: p.HeaderOptional, NoHeaderHint: p.NoHeaderHint, Saw: p.Saw,
		OnHandshake: func(h Handshake) { chain = h.Chain },
		wish:        &wish{name: name, key: key},
		shared:      p.memory(),
	}
	_ = asker.Check(ctx, e) // a service that fails after its handshake has still shown the chain
	return chain
}

// tlsConfig returns the settings of a handshake. They verify no certificate. The probe only checks
// that the port uses its protocol. A mail host's certificate has the name that clients use, and
// rarely the address that the agent uses.
func (p *Prober) tlsConfig(e *v1.Endpoint) *tls.Config {
	name := cmp.Or(p.ServerName, e.GetHost()) // crypto/tls sends no SNI for an address
	c := &tls.Config{ServerName: name, InsecureSkipVerify: true}
	if p.wish == nil {
		return c
	}
	c.ServerName = p.wish.name
	if p.wish.key != x509.UnknownPublicKeyAlgorithm {
		// With TLS 1.3, crypto/tls always offers all types.
		c.MaxVersion = tls.VersionTLS12
		for _, suite := range tls.CipherSuites() {
			if strings.Contains(suite.Name, "_RSA_") == (p.wish.key == x509.RSA) {
				c.CipherSuites = append(c.CipherSuites, suite.ID)
			}
		}
	}
	return c
}

// report passes on a handshake that has succeeded.
func (p *Prober) report(e *v1.Endpoint, state tls.ConnectionState) {
	if p.OnHandshake != nil {
		p.OnHandshake(Handshake{Address: address(e), Name: state.ServerName, Chain: state.PeerCertificates})
	}
	if p.Saw != nil {
		p.Saw(e.GetPort(), state.PeerCertificates[0])
	}
}
