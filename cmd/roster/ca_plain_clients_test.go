package main

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"roster/client/identity"
	"roster/integration/rig/loopback"
	"roster/integration/rig/require"
	"roster/server/trust/authority"
)

// pythonHandshake verifies as strictly as Python 3.13 does by default.
const pythonHandshake = `import socket, ssl, sys
host, port = sys.argv[1].split(":")
context = ssl.create_default_context(cafile=sys.argv[2])
context.verify_flags |= ssl.VERIFY_X509_STRICT
context.load_cert_chain(sys.argv[3])
context.set_alpn_protocols(["h2"])
context.wrap_socket(socket.create_connection((host, int(port))), server_hostname=host)`

// curlStatus reads the status with the files in a folder, as the manual's scripts do.
func curlStatus(m *ownMember, dir string) error { return curlCall(m, dir, "ClusterService/GetStatus") }

func curlCall(m *ownMember, dir, call string) error {
	files := identity.In(dir)
	return runTool("curl", "-sS", "--noproxy", "*", "--fail-with-body", "--cacert", files.CA, "--cert", files.Cert, "-H", "Content-Type: application/json", "-d", "{}",
		"https://"+m.http+"/roster.v1."+call)
}

// goHandshake connects as grpcurl and Prometheus do.
func goHandshake(address string, files identity.Files) error {
	authorities, err := os.ReadFile(files.CA)
	if err != nil {
		return err
	}
	own, err := tls.LoadX509KeyPair(files.Cert, files.Key)
	if err != nil {
		return err
	}
	config := &tls.Config{RootCAs: x509.NewCertPool(), Certificates: []tls.Certificate{own}, NextProtos: []string{"h2"}}
	config.RootCAs.AppendCertsFromPEM(authorities)
	conn, err := tls.Dial("tcp", address, config)
	if err != nil {
		return err
	}
	return conn.Close()
}

func runTool(name string, args ...string) error {
	if out, err := exec.Command(name, args...).CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", name, err, out)
	}
	return nil
}

// wantTrusted checks that plain TLS clients with the files in a folder trust each port of a member.
func (c *ownCluster) wantTrusted(when, dir string) {
	c.t.Helper()
	files := identity.In(dir)
	for _, address := range []string{c.first.address, c.first.raft, c.first.http} {
		if err := runTool("python3", "-c", pythonHandshake, address, files.CA, files.Cert); err != nil {
			c.t.Errorf("%s, at %s: %v", when, address, err)
		}
		if err := goHandshake(address, files); err != nil {
			c.t.Errorf("%s, at %s: Go: %v", when, address, err)
		}
	}
}

func TestPlainTLSClientsKeepTheirFilesUntilTheOldAuthorityEnds(t *testing.T) {
	require.Real(t)
	t.Parallel()
	require.TLSClients(t)
	c := startOwnCluster(t)
	c.first.stop()
	c.first.http = loopback.FreeAddress(t)
	c.start(c.first)
	c.admin("ca", "status") // it waits for the leader
	old := c.user("script", "viewer")
	c.join("m2") // it never starts, so each step waits for the test
	step := func(args ...string) {
		c.admin(append([]string{"ca", "rotate"}, args...)...)
		c.until("the member has followed the step", func() bool {
			members, _ := authority.Waiting(c.first.member.State())
			return !slices.Contains(members, "m1")
		})
	}
	wantServed := func(when, dir string) {
		c.wantTrusted(when, dir)
		if err := curlStatus(c.first, dir); err != nil {
			t.Errorf("%s: %v", when, err)
		}
	}
	step()
	wantServed("while both authorities are trusted", old)
	step("--skip-waiting", "--yes")
	wantServed("while the new authority issues", old)
	renewed := c.user("other", "viewer")
	wantServed("with new files", renewed)

	step("--skip-waiting", "--yes")
	wantServed("after the rotation", renewed)
	if curlStatus(c.first, old) == nil {
		t.Error("a certificate of the old authority works after the rotation")
	}
	if err := os.Rename(filepath.Join(renewed, "certificate.pem"), filepath.Join(old, "certificate.pem")); err != nil {
		t.Fatal(err)
	}
	wantServed("with the old ca.pem and a new certificate", old)
}
