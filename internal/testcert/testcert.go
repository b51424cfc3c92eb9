// Package testcert makes the certificates of mail servers in tests. It must not know Roster's own
// authority, and panics if a step fails.
package testcert

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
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
}

// New returns a pair that ends after some time, for mail.test unless there are names.
func New(left time.Duration, names ...string) Pair {
	if len(names) == 0 {
		names = []string{"mail.test"}
	}
	key := must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
	template := &x509.Certificate{Subject: pkix.Name{CommonName: names[0]}, DNSNames: names, NotBefore: time.Now().Add(-Month), NotAfter: time.Now().Add(left)}
	der := must(x509.CreateCertificate(rand.Reader, template, template, key.Public(), key))
	encode := func(kind string, der []byte) string {
		return string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}))
	}
	return Pair{encode("CERTIFICATE", der), encode("PRIVATE KEY", must(x509.MarshalPKCS8PrivateKey(key))), must(x509.ParseCertificate(der))}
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
