package stalwart

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"net/http"
	"os"
	"slices"
	"testing"

	"github.com/miekg/dns"

	"roster/integration/rig/cluster"
	"roster/integration/rig/netns"
	"roster/integration/rig/program"
	"roster/integration/rig/testcert"
	"roster/internal/mail/service"
	v1 "roster/proto/roster/v1"
)

// publicName is the name in the nodes' certificate.
const publicName = "mail.example.test"

// verifiedSite has five real Stalwarts with all protocols, TLS, and their default limits and spam filter.
type verifiedSite struct {
	*mailSite
	// office is the host of the verifier.
	office *netns.Host
	flags  []string
}

// startVerified is like scenario.start.
func startVerified(t *testing.T, model string, proxied bool) *verifiedSite {
	requireReal(t)
	authority := testcert.Pair{}.Authority("test", testcert.Month)
	caFile, _ := authority.Write(t.TempDir())
	certificate, key := authority.Issue(x509.ECDSA, testcert.Month, publicName).Write(t.TempDir())
	o := scenario{nodes: 5, mode: v1.ChangeMode_CHANGE_MODE_GATE, model: model, pop3: true, defaultLimits: true, node: useTLS}
	o.preset.Submission, o.proxied = true, proxied
	o.settings = func(now program.Settings) error {
		useHTTPS(t, caFile)
		_, err := now.Create("x:Certificate", program.Object{
			"certificate": program.Object{"@type": "File", "filePath": certificate}, "privateKey": program.Object{"@type": "File", "filePath": key},
		})
		return errors.Join(err, useEmptyResolver(t, now))
	}
	s, _ := o.start(t)
	if s == nil {
		return nil
	}
	flags := []string{"--user", ann, "--password-file", s.File("probe", password), "--tls-ca", caFile, "--tls-name", publicName}
	return &verifiedSite{mailSite: s, office: s.Network.Host(), flags: flags}
}

func useTLS(n *cluster.Node) {
	for _, s := range n.Daemons[0].GetServices() {
		for _, e := range s.GetEndpoints() {
			e.Tls = v1.Tls_TLS_STARTTLS
			if service.Of(s.GetName()).Web {
				e.Tls = v1.Tls_TLS_IMPLICIT
			}
		}
	}
}

// useHTTPS makes the test's own HTTP clients use TLS. Its process runs no other test.
func useHTTPS(t *testing.T, caFile string) {
	text, err := os.ReadFile(caFile)
	roots := x509.NewCertPool()
	if err != nil || !roots.AppendCertsFromPEM(text) {
		t.Fatal(caFile, err)
	}
	webScheme = "https://"
	http.DefaultClient.Transport = &http.Transport{DisableKeepAlives: true, TLSClientConfig: &tls.Config{RootCAs: roots, ServerName: publicName}}
}

// useEmptyResolver gives Stalwart a resolver that knows no name. Its checks of a sender wait without one.
func useEmptyResolver(t *testing.T, now program.Settings) error {
	conn, err := net.ListenPacket("udp", netns.Hub+":53")
	if err != nil {
		return err
	}
	t.Cleanup(func() { _ = conn.Close() })
	unknown := func(w dns.ResponseWriter, question *dns.Msg) {
		_ = w.WriteMsg(new(dns.Msg).SetRcode(question, dns.RcodeNameError))
	}
	go func() { _ = dns.ActivateAndServe(nil, conn, dns.HandlerFunc(unknown)) }()
	server := program.Object{"protocol": "udp", "address": netns.Hub, "port": 53}
	return now.Update("x:DnsResolver", "singleton", program.Object{"@type": "Custom", "servers": program.Object{"0": server}})
}

// addPOP3 puts POP3 beside IMAP.
func addPOP3(top *v1.Topology) {
	for _, pool := range top.GetPools() {
		if slices.Contains(pool.GetServices(), "imap") {
			pool.Services = append(pool.Services, "pop3")
		}
	}
}
