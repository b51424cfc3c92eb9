package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"roster/client/identity"
	"roster/client/jsonform"
	"roster/integration/rig/require"
	"roster/internal/explain"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// asOtherAccount gives the following commands an empty home.
func asOtherAccount(t *testing.T) { t.Setenv("XDG_CONFIG_HOME", t.TempDir()) }

// isOpen reports whether status pages because the cluster has no certificates.
func (c *ownCluster) isOpen(member *ownMember) bool {
	return c.pagesFor(reasons.NoCertificates, member)
}

func (c *ownCluster) pagesFor(cause string, member *ownMember) bool {
	c.t.Helper()
	c.until("the member has the state", func() bool { return member.member.State().Cluster() != nil })
	status := &v1.Status{}
	if err := jsonform.Unmarshal([]byte(c.ok("status", "--member", member.address, "--timeout", "1m", "-o", "json")), status); err != nil {
		c.t.Fatal(err)
	}
	return slices.ContainsFunc(status.GetFindings(), func(f *v1.Finding) bool {
		return f.GetCause().GetCode() == cause && explain.Unsafe(f)
	})
}

func TestAfterAPlainInitOnlyItsUserIsAnAdmin(t *testing.T) {
	require.Real(t)
	asOtherAccount(t)
	c := startOwnCluster(t)
	freeze := []string{"freeze", "--for", "1h", "--reason", "a test", "--member", c.first.address}
	c.ok(append(freeze, "--timeout", "1m")...)
	if c.isOpen(c.first) {
		t.Error("status reports missing certificates")
	}
	asOtherAccount(t)
	if _, err := verb(t, freeze...); err == nil {
		t.Error("an account without a certificate has frozen the cluster")
	}
}

func TestAClusterThatWasMadeWithoutCertificatesIsNoFault(t *testing.T) {
	require.Real(t)
	t.Parallel()
	c := &ownCluster{t: t, dir: t.TempDir()}
	c.first = c.newMember("m1")
	c.ok(c.first.with("init", "--cluster", "c", "--no-certificates")...)
	c.start(c.first)
	second := c.newMember("m2")
	c.ok(second.with("join", "--member", c.first.address)...)
	c.start(second)
	if c.isOpen(c.first) || c.isOpen(second) {
		t.Error("status pages for what the operator has asked for")
	}
	if _, err := verb(t, "ca", "create", "--data", c.first.dir, "--member", c.first.address, "--timeout", "1m"); err == nil {
		t.Error("only one of two members has got a certificate")
	}
}

func TestAnOlderClusterWithoutCertificatesPagesUntilItHasAnAuthority(t *testing.T) {
	require.Real(t)
	asOtherAccount(t)
	c := &ownCluster{t: t, dir: t.TempDir()}
	c.first = c.newMember("m1")
	c.ok(c.first.with("init", "--cluster", "c", "--no-certificates")...)
	path := filepath.Join(c.first.dir, "member.json")
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	writeFile(t, path, strings.Replace(string(text), `"no_certificates": true,`, "", 1)) // as 0.5.0 wrote it
	c.start(c.first)
	if !c.isOpen(c.first) {
		t.Fatal("status does not page")
	}
	c.ok("ca", "create", "--data", c.first.dir, "--member", c.first.address, "--timeout", "1m")
	c.first.stop()
	c.start(c.first)
	c.until("the state has the authority", func() bool { return c.first.member.State().Authorities() != nil })
	if c.isOpen(c.first) {
		t.Error("status still pages")
	}
	config := writeFile(t, filepath.Join(c.dir, "agent.yaml"), "node: mail-1\ndir: agent\nmembers: ["+c.first.address+"]\n")
	c.ok("agent", "join", c.token("agent"), "--config", config, "--timeout", "1m")
}

func TestAMembersKeyThatEveryAccountCanReadPagesAndFoundsNoCluster(t *testing.T) {
	require.Real(t)
	asOtherAccount(t)
	c := startOwnCluster(t)
	files := identity.In(c.first.dir)
	chmod := func(mode os.FileMode, paths ...string) {
		for _, path := range paths {
			if err := os.Chmod(path, mode); err != nil {
				t.Fatal(err)
			}
		}
	}
	for dir := c.first.dir; dir != os.TempDir(); dir = filepath.Dir(dir) {
		chmod(0o755, dir)
	}
	if c.pagesFor(reasons.KeyReadable, c.first) {
		t.Error("status pages for a private key")
	}
	chmod(0o755, filepath.Join(c.first.dir, "admin"))
	for _, name := range []string{"unseal.key", "certificate.pem", "admin/certificate.pem"} {
		chmod(0o644, filepath.Join(c.first.dir, name))
		if !c.pagesFor(reasons.KeyReadable, c.first) {
			t.Errorf("status does not page for %s", name)
		}
		chmod(0o600, filepath.Join(c.first.dir, name))
	}
	chmod(0o644, files.Key)
	found := c.newMember("m2").with("init", "--cluster", "d", "--ca", files.CA, "--cert", files.Cert, "--key", files.Key)
	if _, err := verb(t, found...); err == nil {
		t.Error("init accepts the key")
	}
	chmod(0o640, files.Key)
	c.ok(found...)
}
