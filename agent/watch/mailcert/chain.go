package mailcert

import (
	"bytes"
	"crypto/sha256"
	"crypto/x509"
	"errors"
	"os"
	"slices"
	"time"

	"roster/agent/host/hosttool"
	"roster/internal/slice"
)

// chain is a certificate, followed by those that lead to its authority. It may be empty.
type chain []*x509.Certificate

// parseChain leaves out a later certificate that crypto/x509 refuses. OpenSSL may accept it.
func parseChain(text string) (all chain, _ error) {
	for _, block := range blocksIn(text) {
		if block.Type != "CERTIFICATE" {
			continue
		}
		if one, err := x509.ParseCertificate(block.Bytes); err == nil {
			all = append(all, one)
		} else if len(all) == 0 {
			return nil, err
		}
	}
	if len(all) == 0 {
		return nil, errors.New("it has no certificate in PEM format")
	}
	return all, nil
}

func (c chain) leaf() *x509.Certificate {
	if len(c) == 0 {
		return nil
	}
	return c[0]
}

func (c chain) keyType() x509.PublicKeyAlgorithm {
	if len(c) == 0 {
		return x509.UnknownPublicKeyAlgorithm
	}
	return c[0].PublicKeyAlgorithm
}

func (c chain) equal(other chain) bool { return slices.EqualFunc(c, other, (*x509.Certificate).Equal) }

func (c chain) hasName(name string) bool { return len(c) > 0 && c[0].VerifyHostname(name) == nil }

// sharesAName reports whether two certificates have a name in common. It is true if there is nothing to compare.
func (c chain) sharesAName(other chain) bool {
	if len(c) == 0 || len(other) == 0 || len(c[0].DNSNames) == 0 {
		return true
	}
	return slices.ContainsFunc(c[0].DNSNames, other.hasName) || slices.ContainsFunc(other[0].DNSNames, c.hasName)
}

// verifies reports whether a chain leads to one of the roots. The dates of the leaf are judged elsewhere.
func (c chain) verifies(roots *x509.CertPool, now time.Time) bool {
	options := x509.VerifyOptions{Roots: roots, Intermediates: x509.NewCertPool(), CurrentTime: now}
	if now.After(c[0].NotAfter) {
		options.CurrentTime = c[0].NotAfter
	} else if now.Before(c[0].NotBefore) {
		options.CurrentTime = c[0].NotBefore
	}
	for _, one := range c[1:] {
		options.Intermediates.AddCert(one)
	}
	_, err := c[0].Verify(options)
	return err == nil
}

// bundles are the files in which Debian, Red Hat, SUSE and Alpine list the trusted authorities.
// x509.SystemCertPool would also trust each file in /etc/ssl/certs, where operators put their own chains.
var bundles = []string{"/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/ca-bundle.pem", "/etc/ssl/cert.pem"}

// verifyEvery is how long the result for a chain is kept.
const verifyEvery = time.Minute

// verifier verifies chains with the authorities of this host.
type verifier struct {
	// roots is nil if the host lists none. stamp is that of their files.
	roots   *x509.CertPool
	stamp   string
	results map[[sha256.Size]byte]bool
	since   time.Time
}

// verify reports whether clients accept a chain. known is false if the host cannot tell.
func (v *verifier) verify(c chain, now time.Time) (verifies, known bool) {
	if len(c) == 0 {
		return false, false
	}
	if bytes.Equal(c[0].RawIssuer, c[0].RawSubject) {
		return false, true // only clients that were told about it accept it
	}
	if now.Sub(v.since) >= verifyEvery {
		v.readRoots()
		v.results, v.since = make(map[[sha256.Size]byte]bool), now
	}
	if v.roots == nil {
		return false, false
	}
	id := sha256.Sum256(bytes.Join(slice.Map(c, func(one *x509.Certificate) []byte { return one.Signature }), nil))
	if _, has := v.results[id]; !has {
		v.results[id] = c.verifies(v.roots, now)
	}
	return v.results[id], true
}

func (v *verifier) readRoots() {
	paths := bundles
	if own := os.Getenv("SSL_CERT_FILE"); own != "" {
		paths = []string{own}
	}
	stamp := hosttool.Stamp(paths...)
	if v.roots != nil && stamp == v.stamp {
		return
	}
	v.roots, v.stamp = nil, stamp
	for _, path := range paths {
		text, _ := os.ReadFile(path) // a host has only some of them
		if roots := x509.NewCertPool(); roots.AppendCertsFromPEM(text) {
			v.roots = roots
			return
		}
	}
}
