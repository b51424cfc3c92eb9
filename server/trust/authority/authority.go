// Package authority issues the certificates of a cluster that has its own certificate
// authority. In any cluster, it warns before a certificate expires.
//
// The replicated state has the authorities' certificates and their sealed (encrypted)
// private keys. The unsealing key is a file on each member. It is never in the log or in
// a snapshot, so a thief cannot issue certificates with a snapshot alone. Any member can
// issue a certificate. The member reads the newest state first, to learn the current
// authority and the revocations. Signing is never part of applying a log entry.
//
// The package must not decide who may have a certificate. Begin reading at Signer.Sign.
// A Signer is safe for concurrent use.
package authority

import (
	"context"
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"roster/client/identity"
	"roster/fsm"
	"roster/internal/slice"
	"roster/proto/pause"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/moment"
)

// Validity is the default lifetime of a certificate. `roster init` can override it.
const Validity = 90 * 24 * time.Hour

// mostBackdate limits the usual backdating of a new certificate. Backdating lets hosts
// whose clocks are a little behind accept the certificate.
const mostBackdate = 5 * time.Minute

// freshWithin is how long SignOwn waits for an up-to-date state, which needs a leader.
const freshWithin = 3 * time.Second

// ErrExternal means that the cluster's certificates come from an external authority.
var ErrExternal = errors.New("the cluster has no authority of its own: its certificates come from an external one, such as `roster certs`")

// Signer issues certificates.
type Signer struct {
	// Dir is the member's data folder.
	Dir     string
	Machine *fsm.Machine
	// Fresh waits until the member's state is up to date.
	Fresh func(context.Context) error
}

// Request describes a certificate to issue. Before calling Sign, check that the
// requester is entitled to the identity.
type Request struct {
	Identity identity.Identity
	// PublicKey is in PKIX form.
	PublicKey []byte
	// Hosts are the host names and IP addresses to include, see the function Hosts.
	Hosts []string
	// Proven is when the requester proved its identity: the NotBefore time of its current
	// certificate, or the time when it used a join token. Sign fails if the requester's
	// certificates were revoked since then. Zero skips this check.
	Proven time.Time
}

// maxHost is the maximum length of a host name.
const maxHost = 253

// Validate returns an error if no authority could issue the certificate.
func (r Request) Validate() error {
	if err := r.Identity.Validate(); err != nil {
		return err
	}
	for _, host := range r.Hosts {
		if host == "" || len(host) > maxHost || strings.ContainsFunc(host, func(c rune) bool { return c <= ' ' || c > '~' }) {
			return fmt.Errorf("host %.80q is not a host name or an IP address", host)
		}
	}
	_, err := identity.ParsePublicKey(r.PublicKey)
	return err
}

// Check returns an error if Sign would fail because of the request or this member's files.
// Call it before a step that cannot be undone.
func (s *Signer) Check(r Request) error {
	authorities := s.Machine.State().Authorities()
	if authorities == nil {
		return ErrExternal
	}
	key, err := readUnsealKey(s.Dir)
	if err == nil {
		_, err = certify(authorities, key, r, time.Now(), time.Time{})
	}
	return err
}

// Sign issues a certificate. It returns ErrExternal if the cluster has no authority of its
// own, and identity.ErrRevoked if the party was revoked.
func (s *Signer) Sign(ctx context.Context, r Request) (*v1.Certificate, error) {
	if err := s.Fresh(ctx); err != nil {
		return nil, err
	}
	state := s.Machine.State()
	return s.signNow(ctx, state, r, state.Authorities())
}

// SignOwn issues a certificate for this member. Without a leader, it uses the newest
// authority that the member has seen. This is necessary if the certificates of all
// members have expired: they cannot elect a leader until they have new certificates.
func (s *Signer) SignOwn(ctx context.Context, r Request) (*v1.Certificate, error) {
	limited, cancel := context.WithTimeout(ctx, freshWithin)
	defer cancel()
	_ = s.Fresh(limited) // see above
	authorities, err := s.Newest()
	if err != nil {
		return nil, err
	}
	return s.signNow(ctx, s.Machine.State(), r, authorities)
}

func (s *Signer) signNow(ctx context.Context, state *fsm.State, r Request, authorities *storev1.Authorities) (*v1.Certificate, error) {
	if authorities == nil {
		return nil, ErrExternal
	}
	revoked := r.Identity.RevokedAt(state.RevokedAt)
	if !revoked.IsZero() && !r.Proven.IsZero() && !r.Proven.After(revoked) {
		return nil, fmt.Errorf("%w: those of %s were revoked at %s: join again with a new token (`roster token create`)",
			identity.ErrRevoked, r.Identity.Party(), revoked.UTC().Format(time.RFC3339))
	}
	key, err := readUnsealKey(s.Dir)
	if err != nil {
		return nil, err
	}
	earliest := firstAfter(revoked)
	// Wait, so that the certificate is valid when it is returned.
	if !revoked.IsZero() && !pause.For(ctx, time.Until(earliest)) {
		return nil, ctx.Err()
	}
	return certify(authorities, key, r, beginning(state.Time(), authorities.GetValidity().AsDuration()), earliest)
}

// firstAfter returns the earliest NotBefore time that a revocation does not cover. That
// time has a resolution of one second.
func firstAfter(revoked time.Time) time.Time { return revoked.Truncate(time.Second).Add(time.Second) }

// beginning returns the NotBefore time of a new certificate. If this member's clock is
// ahead, it uses the cluster's time, so that a later revocation covers the certificate.
func beginning(clusterTime time.Time, validity time.Duration) time.Time {
	now := time.Now()
	begin := now.Add(-min(mostBackdate, validity/10))
	if clusterTime.Before(begin) {
		// Limit the backdating: after a long downtime, the cluster's time is old.
		begin = moment.Later(clusterTime, now.Add(-validity/10))
	}
	return begin
}

// certify issues a certificate that is valid from begin or earliest, whichever is later.
func certify(a *storev1.Authorities, unsealKey []byte, r Request, begin, earliest time.Time) (*v1.Certificate, error) {
	issuer, err := unseal(a.GetAuthorities()[a.GetIssuer()], unsealKey)
	if err != nil {
		return nil, err
	}
	certificate, err := issuer.Certify(r.Identity.Role, r.Identity.Name, r.PublicKey, identity.Issue{
		Validity: a.GetValidity().AsDuration(), NotBefore: moment.Later(begin, earliest), Hosts: r.Hosts,
	})
	if err != nil {
		return nil, err
	}
	cross, err := crossCertificate(a, issuer, unsealKey)
	if err != nil {
		return nil, err
	}
	if len(cross) > 0 {
		certificate = append(certificate, identity.EncodeCertificates(cross)...)
	}
	return &v1.Certificate{Certificate: certificate, Authorities: identity.EncodeCertificates(Trusted(a)...)}, nil
}

// crossCertificate returns the certificate that the issuer has from its predecessor, or nil. It
// is signed again while the predecessor is there, because the stored one may have a form that
// OpenSSL refuses.
func crossCertificate(a *storev1.Authorities, issuer *identity.Authority, unsealKey []byte) ([]byte, error) {
	if a.GetIssuer() == 0 {
		return a.GetAuthorities()[0].GetCrossCertificate(), nil
	}
	old, err := unseal(a.GetAuthorities()[0], unsealKey)
	if err != nil {
		return nil, err
	}
	return old.CertifyAuthority(issuer)
}

// Trusted returns the certificates of the authorities that are trusted, in DER form.
func Trusted(a *storev1.Authorities) [][]byte {
	return slice.Map(a.GetAuthorities(), (*storev1.Authority).GetCertificate)
}

// Trusts reports whether one of the authorities has issued a certificate.
func Trusts(a *storev1.Authorities, leaf *x509.Certificate) bool {
	return slices.ContainsFunc(Trusted(a), func(der []byte) bool {
		root, err := x509.ParseCertificate(der)
		return err == nil && leaf.CheckSignatureFrom(root) == nil
	})
}

// TrustHash returns the identity.TrustHash of up-to-date certificate files, or 0 if the
// authority is external.
func TrustHash(a *storev1.Authorities) uint32 {
	if a == nil {
		return 0
	}
	trusted := Trusted(a)
	return identity.TrustHash(trusted, trusted[a.GetIssuer()])
}

// Hosts returns the host names and IP addresses of a member's addresses, without ports.
// Other programs, such as Prometheus, compare them with the member's certificate.
func Hosts(addresses ...string) (hosts []string) {
	for _, a := range addresses {
		if host, _, err := net.SplitHostPort(a); err == nil && !slices.Contains(hosts, host) {
			hosts = append(hosts, host)
		}
	}
	return hosts
}

// Fingerprint returns the SHA-256 sum of a certificate in hexadecimal.
func Fingerprint(certificate []byte) string {
	sum := sha256.Sum256(certificate)
	return hex.EncodeToString(sum[:])
}
