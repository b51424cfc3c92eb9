package main

import (
	"bytes"
	"context"
	"crypto/sha256"
	"log/slog"
	"os"
	"slices"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"roster/client"
	"roster/client/identity"
	"roster/cmd/internal/connect"
	"roster/fsm"
	"roster/integration/rig/loopback"
	"roster/integration/rig/require"
	storev1 "roster/proto/roster/store/v1"
	"roster/server/trust/authority"
)

func (c *ownCluster) awaitRootIsAdmin(m *ownMember) {
	c.t.Helper()
	c.until("root on "+m.name+" is an admin", func() bool {
		_, err := c.as(authority.RootFolder(m.dir), "token", "create", "agent")
		return err == nil
	})
}

func TestRootIsAnAdminForAsLongAsItsMemberBelongsToTheCluster(t *testing.T) {
	require.Real(t)
	t.Parallel()
	c := startOwnCluster(t)
	second, third := c.addVoter("m2"), c.addVoter("m3")
	c.awaitRootIsAdmin(c.first)
	c.awaitRootIsAdmin(second)
	c.admin("certs", "revoke", "user/root-of-m2", "--yes")
	c.awaitRootIsAdmin(second)
	if _, err := c.as(c.adminDir(), "user", "create", "root-of-m2", "--role", "admin", "--out", t.TempDir()+"/new"); err == nil {
		t.Error("a user has got the name of root")
	}

	c.awaitRootIsAdmin(third)
	third.stop()
	c.admin("member", "remove", "m3", "--yes")
	wantRevoked := func(when string) {
		if _, err := c.as(authority.RootFolder(third.dir), "token", "create", "agent"); client.Reason(err) != "REVOKED" {
			t.Errorf("%s: got %v", when, err)
		}
	}
	wantRevoked("after the removal")
	old := t.TempDir()
	if err := os.CopyFS(old, os.DirFS(authority.RootFolder(third.dir))); err != nil {
		t.Fatal(err)
	}

	// The removed member does not know of its removal, and renews root's certificate.
	signer := &authority.Signer{Dir: third.dir, Machine: fsm.New(), Fresh: func(context.Context) error { return nil }}
	c.until("the new certificate begins after the revocation", func() bool {
		first := c.first.member.State()
		err := signer.Keep(shortLived(first))
		if err == nil {
			err = os.RemoveAll(authority.RootFolder(third.dir))
		}
		if err == nil {
			err = signer.KeepRoot(t.Context(), identity.Identity{Cluster: "c", Role: identity.Member, Name: "m3"})
		}
		leaf, _ := identity.In(authority.RootFolder(third.dir)).Leaf()
		return err == nil && identity.CheckRevoked(leaf, first.RevokedAt) == nil
	})
	wantRevoked("after a renewal")

	c.join("m3")
	if _, err := c.as(old, "token", "create", "agent"); client.Reason(err) != "REVOKED" {
		t.Errorf("after another host has taken the name: got %v", err)
	}
}

// shortLived returns the authorities with a validity that backdates certificates by only three seconds.
func shortLived(state *fsm.State) *storev1.Authorities {
	a := proto.CloneOf(state.Authorities())
	a.Validity = durationpb.New(30 * time.Second)
	return a
}

func TestFilesThatNoCommandUsesOutliveTheirCertificatesAndTheAuthority(t *testing.T) {
	require.Long(t)
	require.TLSClients(t)
	t.Parallel()
	c := startOwnCluster(t, "--certificate-validity", "20s")
	c.first.stop()
	c.first.http = loopback.FreeAddress(t)
	c.start(c.first)
	scraper, root := c.user("prometheus", "viewer"), authority.RootFolder(c.first.dir)
	flags := connect.Flags{}
	flags.Only(c.first.address, identity.In(scraper))
	ctx, cancel := context.WithCancel(t.Context())
	var renewing sync.WaitGroup
	defer renewing.Wait()
	defer cancel()
	renewing.Go(func() {
		if err := flags.KeepRenewed(ctx, slog.New(slog.DiscardHandler)); err != nil {
			t.Error(err)
		}
	})

	oldIssuer := identity.In(scraper).Issuer()
	c.admin("ca", "rotate")
	c.until("the old authority has ended, with all its certificates", func() bool {
		isOld := func(der []byte) bool { sum := sha256.Sum256(der); return bytes.Equal(sum[:], oldIssuer) }
		return !slices.ContainsFunc(authority.Trusted(c.first.member.State().Authorities()), isOld)
	})
	for _, dir := range []string{scraper, root} {
		if err := curlStatus(c.first, dir); err != nil {
			t.Errorf("%s: %v", dir, err)
		}
	}
}
