package control

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/grpc"

	"roster/agent/daemon"
	"roster/agent/mailserver/stalwart/acme"
	"roster/agent/mailserver/stalwart/admin"
	"roster/agent/mailserver/stalwart/local"
	"roster/agent/mailserver/stalwart/registry"
	"roster/integration/rig/await"
	"roster/integration/rig/haproxy"
	"roster/integration/rig/netns"
	"roster/integration/rig/program"
	"roster/integration/rig/require"
	"roster/integration/rig/testcert"
	"roster/internal/render"
	"roster/internal/render/statsocket"
	v1 "roster/proto/roster/v1"
)

func TestEachChallengeInUseGivesOneRenewal(t *testing.T) {
	domain := func(name, provider string, names map[string]any) object {
		return object{"name": name, "certificateManagement": map[string]any{"acmeProviderId": provider, "subjectAlternativeNames": names}}
	}
	got := renewalsOf(
		[]object{{"id": "a", "challengeType": acme.TLSChallenge}, {"id": "b", "challengeType": acme.HTTPChallenge}, {"id": "unused", "challengeType": "Dns01"}},
		[]object{{"name": "manual.test"}, domain("first.test", "a", nil), domain("own.test", "a", nil), domain("other.test", "b", map[string]any{"mx": true})},
		[]object{{"subjectAlternativeNames": map[string]any{"*.own.test": true}, "notValidAfter": "2030-01-02T00:00:00Z"}},
		"mail.own.test")
	want := []acme.Renewal{
		{Name: "mx.other.test", Challenge: acme.HTTPChallenge},
		{Name: "mail.own.test", Challenge: acme.TLSChallenge, Ends: []time.Time{time.Date(2030, 1, 2, 0, 0, 0, 0, time.UTC)}},
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

// renewalSite has Pebble, a real Stalwart at netns.Hub, and names that lead to HAProxy at 127.0.0.1.
type renewalSite struct {
	t        *testing.T
	dir      string
	settings program.Settings
	// authority has signed the first certificates, and that of Pebble's own port.
	authority testcert.Pair
	// old is Stalwart's first certificate for each name. Its renewal is due.
	old     map[string]testcert.Pair
	domains map[string]string
}

const (
	renewalPassword = "gondola-7-quartz-xylem"
	renewalPatience = 3 * time.Minute
)

// renewedNames has the name whose certificate is renewed with each challenge.
var renewedNames = map[string]string{acme.TLSChallenge: "mail.one.test", acme.HTTPChallenge: "mail.two.test"}

func (s *renewalSite) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *renewalSite) file(name, text string) string {
	path := filepath.Join(s.dir, name)
	s.must(os.WriteFile(path, []byte(text), 0o600))
	return path
}

// start runs a program until the test's namespace ends.
func (s *renewalSite) start(argv ...string) {
	cmd := exec.Command("env", argv...)
	cmd.Stdout, cmd.Stderr = os.Stderr, os.Stderr
	s.must(cmd.Start())
}

func (s *renewalSite) create(kind string, o program.Object) string {
	s.t.Helper()
	id, err := s.settings.Create(kind, o)
	s.must(err)
	return id
}

func (s *renewalSite) startPebble() {
	certificate, key := s.authority.Issue(x509.ECDSA, testcert.Month, "localhost").Write(s.dir)
	config := fmt.Sprintf(`{"pebble":{"listenAddress":"127.0.0.1:14000","certificate":%q,"privateKey":%q,"httpPort":80,"tlsPort":443}}`, certificate, key)
	s.start("pebble-challtestsrv", "-defaultIPv6", "", "-dns01", "127.0.0.1:8053", "-http01", "", "-https01", "", "-tlsalpn01", "", "-management", "127.0.0.1:8055")
	s.start("PEBBLE_VA_NOSLEEP=1", "PEBBLE_WFE_NONCEREJECT=0", "pebble", "-config", s.file("pebble.json", config), "-dnsserver", "127.0.0.1:8053")
}

func (s *renewalSite) prepare(p program.Program, now program.Settings) error {
	s.settings = now
	for name, address := range map[string]string{"https": netns.Hub + ":443", "http": netns.Hub + ":8080", "manage": "127.0.0.1:9000"} {
		s.create("x:NetworkListener", program.Object{"name": name, "protocol": "http", "useTls": true,
			p.Name("NetworkListener.implicitTls"): name == "https", "bind": program.Object{address: true}})
	}
	for _, name := range renewedNames {
		s.old[name] = s.authority.Issue(x509.ECDSA, 24*time.Hour, name)
		s.domains[name] = s.create("x:Domain", program.Object{"name": strings.TrimPrefix(name, "mail.")})
		s.create("x:Certificate", program.Object{
			"certificate": program.Object{"@type": "Text", "value": s.old[name].Certificate}, "privateKey": program.Object{"@type": "Text", "secret": s.old[name].Key},
		})
	}
	s.create("x:Tracer", program.Object{"@type": "Stdout", "enable": true, "ansi": false})
	name := renewedNames[acme.TLSChallenge]
	return errors.Join(
		now.Update("x:SpamPyzor", "singleton", program.Object{"enable": false}),
		now.Update("x:SystemSettings", "singleton", program.Object{
			"defaultHostname": name, "defaultDomainId": s.domains[name], "proxyTrustedNetworks": program.Object{netns.Hub: true},
		}))
}

func (s *renewalSite) startStalwart(p program.Program, authority string) {
	stores, stop, err := program.StartStores("127.0.0.1")
	s.must(err)
	s.t.Cleanup(stop)
	config := s.file("config.json", stores.Config())
	s.must(p.Prepare(config, renewalPassword, nil, func(now program.Settings) error { return s.prepare(p, now) }))
	s.start("SSL_CERT_FILE="+authority, "STALWART_HOSTNAME=mail-1.one.test", "STALWART_RECOVERY_ADMIN=admin:"+renewalPassword, p.Path, "--config", config)
	s.settings.Base = "http://127.0.0.1:9000"
	await.Within(s.t, renewalPatience, 200*time.Millisecond, "Stalwart answers", func() error {
		_, err := s.settings.List("x:Domain")
		return err
	})
}

// oneBackend answers for a member.
type oneBackend struct {
	grpc.ClientConnInterface
	backend *v1.Backend
}

func (m oneBackend) Invoke(_ context.Context, _ string, _, answer any, _ ...grpc.CallOption) error {
	answer.(*v1.GetBackendsResponse).Traffic = &v1.Traffic{Backends: []*v1.Backend{m.backend}}
	return nil
}

// startHAProxy gives HAProxy a copy of Stalwart's first certificate, and waits until a client reaches the node
// with TLS on both connections. It returns the node's service.
func (s *renewalSite) startHAProxy(trusted string) *v1.ServiceClaim {
	jmap := &v1.ServiceClaim{Name: "jmap", Endpoints: []*v1.Endpoint{
		{Host: netns.Hub, Port: 8080, ProxyProtocol: v1.ProxyProtocol_PROXY_PROTOCOL_V2},
		{Host: netns.Hub, Port: 443, ProxyProtocol: v1.ProxyProtocol_PROXY_PROTOCOL_V2, Tls: v1.Tls_TLS_IMPLICIT},
	}}
	node := &v1.BackendServer{Node: "mail-1", Endpoints: jmap.GetEndpoints(), Assigned: true, GetsClients: true, Weight: 100}
	copied := s.old[renewedNames[acme.TLSChallenge]]
	o := render.Options{Bind: []string{"127.0.0.1"}, ACMEHTTP: true, HTTPSCert: s.file("site.pem", copied.Certificate+copied.Key), Socket: filepath.Join(s.dir, "socket")}
	o.Host.CAFile = trusted
	r := render.Renderer{Format: render.Named("haproxy"), Options: o, Trials: new(render.Trials), Limit: context.WithCancel}
	file, err := r.Render(s.t.Context(), oneBackend{backend: &v1.Backend{Name: "jmap", Service: "jmap", Servers: []*v1.BackendServer{node}}})
	if err != nil || len(file.Risks) > 0 {
		s.t.Fatal(err, file.Notes)
	}
	haproxy.Run(s.t, file.Text, o.Socket)
	await.Within(s.t, renewalPatience, 200*time.Millisecond, "HAProxy's check passes, and a client gets an answer", func() error {
		servers, err := file.Servers(s.t.Context())
		if !slices.ContainsFunc(servers, func(s statsocket.Server) bool { return s.Backend == "jmap" && s.Up && !s.Unchecked }) {
			return errors.Join(err, fmt.Errorf("it has %+v", servers))
		}
		return exec.Command("curl", "-fsS", "--noproxy", "*", "--cacert", trusted, "https://mail.one.test/healthz/live").Run()
	})
	return jmap
}

// served returns the certificate that Stalwart itself has for a name.
func served(name string) (*x509.Certificate, error) {
	dialer := &net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)}} // this address needs no PROXY header
	conn, err := tls.DialWithDialer(dialer, "tcp", netns.Hub+":443", &tls.Config{ServerName: name, InsecureSkipVerify: true})
	if err != nil {
		return nil, err
	}
	return conn.ConnectionState().PeerCertificates[0], conn.Close()
}

func TestARealStalwartRenewsItsCertificatesThroughTheRenderedHAProxy(t *testing.T) {
	require.Real(t)
	require.HAProxy(t)
	if _, err := exec.LookPath("pebble"); err != nil || os.Getenv("ROSTER_TEST_STALWART") == "" {
		t.Skip("it needs the real Stalwart in ROSTER_TEST_STALWART, and the package pebble")
	}
	if _, inside := netns.Enter(t); !inside {
		return
	}
	s := &renewalSite{t: t, dir: t.TempDir(), old: map[string]testcert.Pair{}, domains: map[string]string{}}
	p, err := program.Find(s.dir)
	s.must(err)
	// The test has its own mounts.
	s.must(syscall.Mount(s.file("hosts", "127.0.0.1 localhost mail.one.test mail.two.test\n"), "/etc/hosts", "", syscall.MS_BIND, ""))
	s.authority = testcert.Pair{}.Authority("root", testcert.Month)
	trusted := s.file("authority.pem", s.authority.Certificate)
	s.startPebble()
	s.startStalwart(p, trusted)
	jmap := s.startHAProxy(trusted)

	began := time.Now()
	for challenge, name := range renewedNames {
		provider := s.create("x:AcmeProvider", program.Object{
			"challengeType": challenge, "directory": "https://localhost:14000/dir", "contact": program.Object{"postmaster@one.test": true},
		})
		s.must(s.settings.Update("x:Domain", s.domains[name], program.Object{"certificateManagement": program.Object{
			"@type": "Automatic", "acmeProviderId": provider, "subjectAlternativeNames": program.Object{"mail": true},
		}}))
	}
	for challenge, name := range renewedNames {
		await.Within(t, renewalPatience, time.Second, "Stalwart renews with "+challenge, func() error {
			leaf, err := served(name)
			if err == nil && !strings.HasPrefix(leaf.Issuer.CommonName, "Pebble") {
				err = fmt.Errorf("the issuer is %s", leaf.Issuer)
			}
			return err
		})
	}
	t.Logf("both certificates were renewed after %v", time.Since(began))

	// The agent finds both challenges open, and HAProxy's copy old.
	client := registry.Client{Client: admin.WithSecret(s.settings.Base, "admin", renewalPassword)}
	renewals, err := Renewals(t.Context(), client)
	if err != nil || len(renewals) != len(renewedNames) {
		t.Fatalf("the renewals are %v: %v", renewals, err)
	}
	unknown := acme.Renewal{Name: "localhost", Challenge: acme.TLSChallenge} // Stalwart has no order for it
	s.must(unknown.Try(t.Context(), new(net.Dialer).DialContext))
	watch := New(&local.Stalwart{Spec: daemon.Spec{Services: []*v1.ServiceClaim{jmap}}})
	defer watch.renewals.close()
	await.True(t, renewalPatience, "the agent names the old copy", func() bool {
		return errors.Is(watch.renewalFault(t.Context(), client), acme.ErrOldCopy)
	})
}
