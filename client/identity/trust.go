package identity

import (
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"time"

	"roster/proto/english"
)

// Why a certificate is not trusted. Each reason has its own error, since each needs a
// different fix.
var (
	// ErrNoCertificate means that the other side showed no certificate.
	ErrNoCertificate = errors.New("no certificate was shown")
	// ErrUntrusted means that another authority issued the certificate.
	ErrUntrusted = errors.New("certificate was not issued by the cluster's authority")
	// ErrExpired means that the certificate has expired, or is not valid yet.
	ErrExpired = errors.New("certificate is not valid now")
	// ErrWrongCluster means that the certificate belongs to another cluster.
	ErrWrongCluster = errors.New("certificate belongs to another cluster")
	// ErrWrongRole means that the role in the certificate is not accepted here.
	ErrWrongRole = errors.New("certificate has the wrong role")
)

// trust is what one side of a connection requires of the other.
type trust struct {
	cluster string
	// roles are the accepted roles. If it is empty, every role is accepted.
	roles []Role
	usage x509.ExtKeyUsage
}

// check verifies the certificates of the other side, leaf first. A root of the pool
// must have issued the leaf, and it must be valid now. It must have one identity, of
// the right cluster and with an accepted role.
func (t trust) check(chain []*x509.Certificate, roots *x509.CertPool) (Identity, error) {
	if len(chain) == 0 {
		return Identity{}, ErrNoCertificate
	}
	leaf := chain[0]
	_, err := leaf.Verify(x509.VerifyOptions{
		Roots:         roots,
		Intermediates: poolOf(chain[1:]),
		KeyUsages:     []x509.ExtKeyUsage{t.usage},
	})
	if err != nil {
		return Identity{}, chainFault(leaf, err)
	}
	id, err := FromCertificate(leaf)
	if err != nil {
		return Identity{}, err
	}
	if id.Cluster != t.cluster {
		return Identity{}, fmt.Errorf("%w: it says %s, this is cluster %q", ErrWrongCluster, id, t.cluster)
	}
	if len(t.roles) == 0 || slices.Contains(t.roles, id.Role) {
		return id, nil
	}
	return Identity{}, fmt.Errorf("%w: it says %s, accepted here: %s", ErrWrongRole, id, english.Or(t.roles))
}

// chainFault converts an error of x509 into an error of this package.
func chainFault(leaf *x509.Certificate, err error) error {
	var invalid x509.CertificateInvalidError
	var unknown x509.UnknownAuthorityError
	switch {
	case errors.As(err, &invalid) && invalid.Reason == x509.Expired:
		return expiredError(leaf)
	case errors.As(err, &unknown):
		return fmt.Errorf("%w: %s: issued by %q", ErrUntrusted, describe(leaf), leaf.Issuer.CommonName)
	}
	return fmt.Errorf("%w: %s: %w", ErrUntrusted, describe(leaf), err)
}

// describe returns the identity in a certificate, or its subject if it has no identity.
func describe(cert *x509.Certificate) string {
	if id, err := FromCertificate(cert); err == nil {
		return id.URI()
	}
	return fmt.Sprintf("subject %q", cert.Subject.CommonName)
}

func poolOf(certs []*x509.Certificate) *x509.CertPool {
	pool := x509.NewCertPool()
	for _, c := range certs {
		pool.AddCert(c)
	}
	return pool
}

func expiredError(leaf *x509.Certificate) error {
	return fmt.Errorf("%w: %s: valid from %s to %s; issue a new one", ErrExpired, describe(leaf),
		leaf.NotBefore.UTC().Format(time.RFC3339), leaf.NotAfter.UTC().Format(time.RFC3339))
}
