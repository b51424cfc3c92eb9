package handover

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"errors"
)

var errOtherKey = errors.New("the other side does not have the key that the members name")

// Key identifies one agent process to another. It exists only in memory. Members tell each side of
// a move the fingerprint of the other, so this also works in a cluster without certificates.
type Key struct {
	certificate tls.Certificate
	// Fingerprint is the value of v1.QueueHandover.key.
	Fingerprint string
}

// NewKey returns a random key.
func NewKey() (*Key, error) {
	public, private, err := ed25519.GenerateKey(nil)
	if err != nil {
		return nil, err
	}
	der, err := x509.CreateCertificate(rand.Reader, &x509.Certificate{}, &x509.Certificate{}, public, private)
	if err != nil {
		return nil, err
	}
	leaf, err := x509.ParseCertificate(der)
	if err != nil {
		return nil, err
	}
	return &Key{tls.Certificate{Certificate: [][]byte{der}, PrivateKey: private}, fingerprint(leaf)}, nil
}

func fingerprint(c *x509.Certificate) string {
	sum := sha256.Sum256(c.RawSubjectPublicKeyInfo)
	return hex.EncodeToString(sum[:])
}

// config returns the TLS settings for a client or a server that talks only to accepted keys.
func (k *Key) config(accepts func(fingerprint string) bool) *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{k.certificate}, SessionTicketsDisabled: true,
		ClientAuth: tls.RequireAnyClientCert, InsecureSkipVerify: true, // the fingerprint replaces an authority
		VerifyConnection: func(s tls.ConnectionState) error {
			if len(s.PeerCertificates) == 0 || !accepts(fingerprint(s.PeerCertificates[0])) {
				return errOtherKey
			}
			return nil
		},
	}
}
