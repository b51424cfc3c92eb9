package connect

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"slices"

	"roster/client"
	"roster/client/identity"
	v1 "roster/proto/roster/v1"
)

// startRenewal renews the certificate if two thirds of its life are over. If that fails,
// the command still works with the old one, and the next command tries again.
func (l *Link) startRenewal(files identity.Files) {
	r := client.NewRenewal(files)
	if !r.Renews() {
		return
	}
	r.Ask, l.renewal = l.RenewCertificate, r
	ctx, cancel := context.WithTimeout(context.Background(), giveUp)
	defer cancel()
	_ = r.RenewIfDue(ctx)
}

// noticeReplacement makes each handshake look for signs that the cluster replaces, or has
// replaced, the authority of a user's certificate: the files have two authorities, or the
// member's chain has a successor that the user's authority has certified. Commands thus
// make no additional call at other times.
func (l *Link) noticeReplacement(config *tls.Config, files identity.Files) {
	own := files.Certificates()
	if who, err := files.Identity(); err != nil || !who.Role.IsUser() || len(own) < 2 {
		return
	}
	authorities, verify := own[1:], config.VerifyConnection
	config.VerifyConnection = func(state tls.ConnectionState) error {
		if err := verify(state); err != nil {
			return err
		}
		successor := func(c *x509.Certificate) bool { return c.IsCA && c.CheckSignatureFrom(authorities[0]) == nil }
		if len(authorities) > 1 || slices.ContainsFunc(state.PeerCertificates, successor) {
			l.replacing.Store(true)
		}
		return nil
	}
}

// endRenewal follows a replacement of the authority. If that fails, the next command tries
// again.
func (l *Link) endRenewal() {
	if l.renewal == nil || !l.replacing.Swap(false) {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), giveUp)
	defer cancel()
	if now, err := v1.NewAuthorityServiceClient(l).GetAuthority(ctx, &v1.GetAuthorityRequest{Stale: true}); err == nil {
		_, _ = l.FollowAuthority(ctx, now)
	}
}

// FollowAuthority renews the certificate if another authority issues certificates now, or if
// the files still trust an authority that has ended. It reports whether it did. Open
// connections keep the old certificate.
func (l *Link) FollowAuthority(ctx context.Context, now *v1.GetAuthorityResponse) (renewed bool, err error) {
	if l.renewal == nil {
		return false, nil
	}
	files := l.renewal.Files
	issuer := hex.EncodeToString(files.Issuer())
	replaced := slices.ContainsFunc(now.GetAuthorities(), func(a *v1.CertificateAuthority) bool { return a.GetIssues() && a.GetFingerprint() != issuer })
	// Members that have not followed yet still show certificates of the old authority.
	ended := len(files.Certificates())-1 > len(now.GetAuthorities()) && len(now.GetWaitingMembers()) == 0
	if !replaced && !ended {
		return false, nil
	}
	err = l.renewal.Renew(ctx)
	return err == nil, err
}
