package identity

import (
	"crypto/tls"
	"crypto/x509"
	"time"
)

// Recheck checks the certificates of open connections again. A handshake is the only
// check that TLS makes. The zero value checks nothing.
type Recheck struct {
	config *tls.Config
	roots  *x509.CertPool
	full   time.Time
}

// fullEvery is how often Recheck verifies signatures, even if the authority's file has
// not changed. The authority's own certificate may have expired.
const fullEvery = 10 * time.Minute

// NewRecheck returns a Recheck for connections that a server accepted with a
// configuration of ServerTLS or WebTLS.
func NewRecheck(config *tls.Config) *Recheck { return &Recheck{config: config} }

// Begin returns a function that returns an error if a chain of certificates, leaf first,
// is no longer accepted at a time. Use it for all open connections, and call Begin again
// for the next time.
func (r *Recheck) Begin(now time.Time) (check func(chain []*x509.Certificate) error) {
	full := func([]*x509.Certificate) error { return nil }
	if r.config != nil {
		settings, err := r.config.GetConfigForClient(&tls.ClientHelloInfo{})
		if err == nil && (settings.ClientCAs != r.roots || now.Sub(r.full) >= fullEvery) {
			r.roots, r.full = settings.ClientCAs, now
			full = func(chain []*x509.Certificate) error {
				return settings.VerifyConnection(tls.ConnectionState{PeerCertificates: chain})
			}
		}
	}
	return func(chain []*x509.Certificate) error {
		if len(chain) > 0 && now.After(chain[0].NotAfter) {
			return checkValidity(chain[0], now)
		}
		return full(chain)
	}
}
