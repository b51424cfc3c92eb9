package probes_test

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"roster/agent/health/probe"
	"roster/client/identity"
	"roster/integration/rig/await"
	"roster/integration/rig/daemons"
	"roster/integration/rig/loopback"
	"roster/integration/rig/require"
	v1 "roster/proto/roster/v1"
)

// startPostfix returns the port of a server with these lines in its config.
func startPostfix(t *testing.T, name, config string) int {
	t.Helper()
	require.Daemons(t)
	port := loopback.Ports(t, 1)[0]
	dir := filepath.Join(loopback.Dir(t), name)
	_, err := daemons.Postfix(dir, name, loopback.Host, port)
	must(t, err)
	authority, err := identity.NewAuthority("test", time.Hour)
	must(t, err)
	certificate, err := authority.Issue(identity.Member, "mail", identity.Issue{})
	must(t, err)
	must(t, os.WriteFile(filepath.Join(dir, "pair"), append(certificate.KeyPEM, certificate.CertPEM...), 0o600))
	main, err := os.ReadFile(filepath.Join(dir, "main.cf"))
	must(t, err)
	main = fmt.Appendf(main, "\nsmtpd_tls_chain_files = %s\nsmtpd_tls_security_level = may\n%s\n", filepath.Join(dir, "pair"), config)
	must(t, os.WriteFile(filepath.Join(dir, "main.cf"), main, 0o644))
	if out, err := exec.CommandContext(t.Context(), "postfix", "-c", dir, "check").CombinedOutput(); err != nil {
		t.Fatalf("postfix check: %v\n%s", err, out)
	}
	t.Setenv("MAIL_CONFIG", dir)
	run(t, dir, require.PostfixMaster, "-c", dir, "-s")
	return port
}

func TestProbesUnderstandPostfix(t *testing.T) {
	require.Long(t)
	const none, starttls, implicit = v1.Tls_TLS_NONE, v1.Tls_TLS_STARTTLS, v1.Tls_TLS_IMPLICIT
	for _, server := range []struct {
		name, config string
		speaks       v1.Tls
		proxy        []v1.ProxyProtocol
	}{
		{"mx", "", starttls, []v1.ProxyProtocol{0}},
		{"submissions", "smtpd_tls_wrappermode = yes", implicit, []v1.ProxyProtocol{0}},
		{"proxied", "smtpd_upstream_proxy_protocol = haproxy", starttls, []v1.ProxyProtocol{v1.ProxyProtocol_PROXY_PROTOCOL_V1, v1.ProxyProtocol_PROXY_PROTOCOL_V2}},
	} {
		t.Run(server.name, func(t *testing.T) {
			port := startPostfix(t, server.name, server.config)
			await.Within(t, time.Minute, 50*time.Millisecond, "Postfix answers", func() error {
				return new(probe.Prober).Check(t.Context(), &v1.Endpoint{Service: "smtp-inbound", Host: loopback.Host, Port: uint32(port), Tls: server.speaks, ProxyProtocol: server.proxy[0]})
			})
			for _, proxy := range server.proxy {
				for _, configured := range []v1.Tls{none, starttls, implicit} {
					err := new(probe.Prober).Check(t.Context(), &v1.Endpoint{Service: "smtp-inbound", Host: loopback.Host, Port: uint32(port), Tls: configured, ProxyProtocol: proxy})
					wrong := new(probe.TLSError)
					// A port with STARTTLS also accepts clients without TLS.
					if right := configured == server.speaks || configured == none && server.speaks == starttls; right && err != nil ||
						!right && (!errors.As(err, &wrong) || wrong.Right != server.speaks) {
						t.Errorf("%s, %s: %v", configured, proxy, err)
					}
				}
			}
		})
	}
}
