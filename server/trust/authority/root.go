package authority

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"roster/client/identity"
	"roster/fsm"
)

// Root on a member's host can read the authority's key, so it can become an admin anyway. The member
// saves it that work, and keeps an admin's certificate in its data folder. No other account can read it.

// RootFolder returns the folder with the certificate of root on a member's host.
func RootFolder(dir string) string { return filepath.Join(dir, "root") }

// KeepRoot writes a new certificate for root on this member's host, unless the present one is still good.
// A member whose own certificate is revoked writes none.
func (s *Signer) KeepRoot(ctx context.Context, member identity.Identity) error {
	files := identity.In(RootFolder(s.Dir))
	authorities, err := s.Newest()
	if err != nil || authorities == nil {
		return err
	}
	if files.TrustHash() == TrustHash(authorities) && !needsRenewal(files, s.Machine.State(), time.Now()) {
		return nil
	}
	limited, cancel := context.WithTimeout(ctx, freshWithin)
	defer cancel()
	_ = s.Fresh(limited) // root needs its certificate most when there is no leader
	if authorities, err = s.Newest(); err != nil {
		return err
	}
	own, err := identity.In(s.Dir).Leaf()
	if err != nil {
		return err
	}
	state := s.Machine.State()
	if err := identity.CheckRevoked(own, state.RevokedAt); err != nil {
		return err
	}
	private, public, err := identity.NewKey()
	if err != nil {
		return err
	}
	// With the same state, the certificate does not begin after a revocation that has arrived meanwhile.
	issued, err := s.signNow(ctx, state, Request{Identity: identity.RootOf(member.Cluster, member.Name), PublicKey: public}, authorities)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(RootFolder(s.Dir), 0o700); err != nil {
		return fmt.Errorf("make folder for a certificate: %w", err)
	}
	if err := identity.KeepOwner(s.Dir, RootFolder(s.Dir)); err != nil {
		return err
	}
	return files.Replace(issued.GetAuthorities(), issued.GetCertificate(), private)
}

// needsRenewal reports whether a certificate is missing, revoked, or past half of its life. Commands renew
// a certificate after two thirds, so they seldom write to the member's folder.
func needsRenewal(files identity.Files, state *fsm.State, now time.Time) bool {
	leaf, err := files.Leaf()
	if err != nil || identity.CheckRevoked(leaf, state.RevokedAt) != nil {
		return true
	}
	return now.After(leaf.NotBefore.Add(leaf.NotAfter.Sub(leaf.NotBefore) / 2))
}
