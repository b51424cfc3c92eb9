package identity

import (
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
)

// JoinServerName is the TLS server name with which a party connects that has no
// certificate yet. Members ask it for none. It may only use a join token.
const JoinServerName = "join.roster"

// ErrOtherAuthority means that a member does not belong to the cluster of a join token.
var ErrOtherAuthority = errors.New("the member does not belong to the cluster of the join token")

// JoinTLS returns the configuration of a client that has only a join token. It trusts
// a member whose authority has one of the fingerprints, which are SHA-256 sums of
// certificates.
func JoinTLS(cluster string, fingerprints [][]byte) *tls.Config {
	want := trust{cluster: cluster, roles: []Role{Member}, usage: x509.ExtKeyUsageServerAuth}
	return &tls.Config{
		MinVersion: tls.VersionTLS13,
		ServerName: JoinServerName,
		// There are no files with an authority yet. VerifyConnection checks the chain.
		InsecureSkipVerify: true, // replaced by VerifyConnection
		VerifyConnection: func(cs tls.ConnectionState) error {
			roots := x509.NewCertPool()
			known := false
			for _, c := range cs.PeerCertificates {
				sum := sha256.Sum256(c.Raw)
				if c.IsCA && slices.ContainsFunc(fingerprints, func(f []byte) bool { return slices.Equal(f, sum[:]) }) {
					roots.AddCert(c)
					known = true
				}
			}
			if !known {
				return fmt.Errorf("%w: its authority has another fingerprint; create a new token if the authority was replaced", ErrOtherAuthority)
			}
			if _, err := want.check(cs.PeerCertificates, roots); err != nil {
				return fmt.Errorf("server is not trusted: %w", err)
			}
			return nil
		},
	}
}

// forJoining returns the certificate that a server shows to a party without a
// certificate. The authorities follow it, so that the party can compare fingerprints.
func (c *credentials) forJoining() tls.Certificate {
	shown := *c.cert
	shown.Certificate = slices.Clone(shown.Certificate)
	for _, a := range c.authorities {
		shown.Certificate = append(shown.Certificate, a.Raw)
	}
	return shown
}
