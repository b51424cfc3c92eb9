// Package testcert makes the certificates of mail servers in tests. It must not know Roster's own
// authority, and panics if a step fails.
package testcert

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"os"
	"path/filepath"
	"time"
)

// Month is how long ago each certificate has begun.
const Month = 30 * 24 * time.Hour

// Pair is a certificate and its key, as PEM.
type Pair struct {
	Certificate, Key string
	Leaf             *x509.Certificate
	signer           crypto.Signer
}

// New returns a pair that ends after some time, for mail.test unless there are names. It signs itself.
func New(left time.Duration, names ...string) Pair { return Pair{}.Issue(x509.ECDSA, left, names...) }

// Issue is like New, for a pair that p signs. The chain of p follows its certificate.
func (p Pair) Issue(kind x509.PublicKeyAlgorithm, left time.Duration, names ...string) Pair {
	if len(names) == 0 {
		names = []string{"mail.test"}
	}
	return p.sign(&x509.Certificate{Subject: pkix.Name{CommonName: names[0]}, DNSNames: names}, kind, left)
}

// Authority returns an authority below p. The zero Pair gives a root.
func (p Pair) Authority(name string, left time.Duration) Pair {
	return p.sign(&x509.Certificate{Subject: pkix.Name{CommonName: name}, IsCA: true, BasicConstraintsValid: true}, x509.ECDSA, left)
}

// Alone returns the pair without its chain.
func (p Pair) Alone() Pair {
	p.Certificate = encode("CERTIFICATE", p.Leaf.Raw)
	return p
}

func (p Pair) sign(template *x509.Certificate, kind x509.PublicKeyAlgorithm, left time.Duration) Pair {
	var key crypto.Signer = must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
	if kind == x509.RSA {
		key = must(rsa.GenerateKey(rand.Reader, 2048))
	}
	template.NotBefore, template.NotAfter = time.Now().Add(-Month), time.Now().Add(left)
	if p.Leaf == nil {
		p.Leaf, p.signer = template, key
	}
	der := must(x509.CreateCertificate(rand.Reader, template, p.Leaf, key.Public(), p.signer))
	return Pair{
		Certificate: encode("CERTIFICATE", der) + p.Certificate, Key: encode("PRIVATE KEY", must(x509.MarshalPKCS8PrivateKey(key))),
		Leaf: must(x509.ParseCertificate(der)), signer: key,
	}
}

func encode(kind string, der []byte) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}))
}

// Write puts the pair into a folder, and returns the paths.
func (p Pair) Write(dir string) (certificate, key string) {
	certificate, key = filepath.Join(dir, "certificate.pem"), filepath.Join(dir, "key.pem")
	must(0, os.MkdirAll(dir, 0o755))
	must(0, os.WriteFile(certificate, []byte(p.Certificate), 0o644))
	must(0, os.WriteFile(key, []byte(p.Key), 0o600))
	return certificate, key
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
