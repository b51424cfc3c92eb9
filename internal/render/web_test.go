package render

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"log"
	"maps"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pires/go-proxyproto"

	"roster/integration/rig/await"
	"roster/integration/rig/haproxy"
	"roster/integration/rig/netns"
	"roster/integration/rig/require"
	"roster/integration/rig/testcert"
	v1 "roster/proto/roster/v1"
)

const (
	challengeProtocol = "acme-tls/1"
	// webClient is the address of a client, and webBalancer that of HAProxy.
	webClient, webBalancer = "127.0.0.77", "127.0.0.1"
	patience               = time.Minute
)

// webSite is a balancer's host, which trusts one authority.
type webSite struct {
	t         *testing.T
	authority testcert.Pair
	options   Options
	// noHeader makes new nodes expect no PROXY header.
	noHeader bool
}

func newWebSite(t *testing.T) *webSite {
	dir := t.TempDir()
	s := &webSite{t: t, authority: testcert.Pair{}.Authority("root", testcert.Month)}
	s.options = Options{Bind: []string{webBalancer}, HTTPSCert: filepath.Join(dir, "site.pem"), Host: Host{CAFile: filepath.Join(dir, "ca.pem")}}
	s.options.PinFolder = filepath.Join(dir, "nodes")
	own := s.issue("www.test", "mail.test")
	s.must(os.WriteFile(s.options.HTTPSCert, []byte(own.Certificate+own.Key), 0o600))
	s.must(os.WriteFile(s.options.Host.CAFile, []byte(s.authority.Certificate), 0o600))
	return s
}

func (s *webSite) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *webSite) issue(names ...string) testcert.Pair {
	return s.authority.Issue(x509.ECDSA, testcert.Month, names...)
}

// node serves HTTP and HTTPS behind a PROXY header. Each answer has the node, whether it came with TLS, and the client.
func (s *webSite) node(number int, host string, pair testcert.Pair) *v1.Node {
	certificate, err := tls.X509KeyPair([]byte(pair.Certificate), []byte(pair.Key))
	s.must(err)
	server := &http.Server{ErrorLog: log.New(io.Discard, "", 0), Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		client, _, _ := net.SplitHostPort(r.RemoteAddr)
		fmt.Fprint(w, number, r.TLS != nil, " ", client, " ", r.Header.Get("X-Forwarded-For"))
	})}
	s.t.Cleanup(func() { _ = server.Close() })
	n := nodeOf(number, "", "jmap:1+v2", "jmap:2+tls+v2")
	for _, e := range n.GetClaims().GetServices()[0].GetEndpoints() {
		socket, err := net.Listen("tcp", host+":0")
		s.must(err)
		e.Host, e.Port = host, uint32(socket.Addr().(*net.TCPAddr).Port)
		var l net.Listener = &proxyproto.Listener{Listener: socket}
		if s.noHeader {
			l, e.ProxyProtocol = socket, 0
		}
		if e.GetTls() == v1.Tls_TLS_IMPLICIT {
			l = tls.NewListener(l, &tls.Config{Certificates: []tls.Certificate{certificate}, NextProtos: []string{"http/1.1", challengeProtocol}})
		}
		go server.Serve(l) //nolint:errcheck // it ends with Close
	}
	return n
}

// try renders a file after its trials, and makes it the last one.
func (s *webSite) try(format string, nodes ...*v1.Node) (File, error) {
	r := Renderer{Format: Named(format), Options: s.options, Trials: new(Trials)}
	file, err := r.fileOf(s.t.Context(), inputOf(nodes...))
	if err == nil {
		s.options.Last = file.Text
		s.must(file.writePins())
	}
	return file, err
}

func (s *webSite) render(nodes ...*v1.Node) File {
	s.t.Helper()
	file, err := s.try("haproxy", nodes...)
	s.must(err)
	return file
}

// reporting adds the report of an agent on a self-signed certificate.
func reporting(n *v1.Node, pair testcert.Pair) *v1.Node {
	claim := n.GetClaims().GetServices()[0]
	claim.Daemon = "web"
	certificate := &v1.MailCertificate{Ports: []uint32{claim.GetEndpoints()[1].GetPort()}, SelfSigned: pair.Leaf.Raw}
	n.Daemons = []*v1.DaemonReport{{Name: "web", Certificates: []*v1.MailCertificate{certificate}}}
	return n
}

// get returns the protocol, the status and the text of an answer.
func (s *webSite) get(url string, h2 bool) string {
	dialer := &net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(webClient)}}
	client := &http.Client{Timeout: patience, Transport: &http.Transport{
		DialContext: dialer.DialContext, ForceAttemptHTTP2: h2, TLSClientConfig: &tls.Config{InsecureSkipVerify: true},
	}}
	defer client.CloseIdleConnections()
	answer, err := client.Get(url)
	if err != nil {
		return err.Error()
	}
	defer func() { _ = answer.Body.Close() }()
	if answer.StatusCode != http.StatusOK {
		return fmt.Sprint(answer.StatusCode)
	}
	text, err := io.ReadAll(answer.Body)
	s.must(err)
	return fmt.Sprintf("HTTP/%d %s", answer.ProtoMajor, text)
}

func (s *webSite) expect(url string, h2 bool, want string) {
	s.t.Helper()
	if got := s.get(url, h2); got != want {
		s.t.Errorf("%s: %s, want %s", url, got, want)
	}
}

func TestChallengesReachANodeAndOtherClientsWorkAsBefore(t *testing.T) {
	require.Real(t)
	require.HAProxy(t)
	if _, inside := netns.Enter(t); !inside {
		return
	}
	s, pair := newWebSite(t), testcert.New(testcert.Month)
	s.options.Socket = filepath.Join(t.TempDir(), "socket")
	node := s.node(1, netns.Hub, pair)
	s.options.AllowPlainPasswords = true
	file := s.render(node)
	proxy := haproxy.Run(t, file.Text, s.options.Socket)
	const plain = " 1 false " + webClient + " " + webClient
	works := func() {
		t.Helper()
		conn, err := tls.Dial("tcp", webBalancer+":443", &tls.Config{ServerName: "mail.test", NextProtos: []string{challengeProtocol}, InsecureSkipVerify: true})
		s.must(err)
		defer func() { _ = conn.Close() }()
		if state := conn.ConnectionState(); state.NegotiatedProtocol != challengeProtocol || !state.PeerCertificates[0].Equal(pair.Leaf) {
			t.Errorf("the challenge ends at %v, with the protocol %q", state.PeerCertificates[0].DNSNames, state.NegotiatedProtocol)
		}
		s.expect("https://"+webBalancer+"/jmap", false, "HTTP/1"+plain)
		s.expect("https://"+webBalancer+"/jmap", true, "HTTP/2"+plain)
	}
	works()
	if conn, err := net.Dial("tcp", webBalancer+":80"); err == nil {
		t.Error("port 80 is open without the flag", conn.Close())
	}

	s.options.ACMEHTTP = true
	file = s.render(node)
	proxy.Reload(file.Text, func() error { return new(Keeper).confirm(t.Context(), file, false) })
	await.True(t, patience, "port 80 takes a challenge", func() bool {
		return s.get("http://"+webBalancer+"/.well-known/acme-challenge/a_B-1", false) == "HTTP/1"+plain
	})
	works()
	for _, path := range []string{"/jmap", "/.well-known/acme-challenge/../../jmap"} {
		s.expect("http://"+webBalancer+path, false, "404")
	}

	// Now the node has only its port with TLS, and no authority confirms its certificate.
	claim := reporting(node, pair).GetClaims().GetServices()[0]
	claim.Endpoints = claim.GetEndpoints()[1:]
	file = s.render(node)
	proxy.Reload(file.Text, func() error { return new(Keeper).confirm(t.Context(), file, false) })
	await.True(t, patience, "a challenge reaches the port with TLS", func() bool {
		return s.get("http://"+webBalancer+"/.well-known/acme-challenge/a_B-1", false) == "HTTP/1 1 true "+webClient+" "+webClient
	})
}

func TestHAProxyUsesTLSOnlyToNodesThatItVerifies(t *testing.T) {
	require.Real(t)
	require.HAProxy(t)
	if _, inside := netns.Enter(t); !inside {
		return
	}
	s := newWebSite(t)
	s.options.Socket = filepath.Join(t.TempDir(), "socket")
	own, other := testcert.New(testcert.Month), testcert.New(testcert.Month)
	good, pinned := s.node(1, netns.Hub, s.issue("mail.test")), reporting(s.node(4, netns.Hub, own), own)
	// These two cannot be tried while they have no clients.
	later := []*v1.Node{reporting(s.node(2, netns.Hub, other), own), s.node(3, netns.Hub, s.issue("other.test"))}
	for _, n := range later {
		n.State = v1.NodeState_NODE_STATE_DOWN
	}
	file := s.render(good, later[0], later[1], pinned)
	if len(file.Risks) > 0 {
		t.Errorf("the risks are %v", file.Risks)
	}
	haproxy.Run(t, file.Text, s.options.Socket)
	await.Within(t, patience, 50*time.Millisecond, "HAProxy names the two later nodes", func() error {
		servers, err := file.Servers(t.Context())
		var faulty []string
		for _, server := range servers {
			if server.Backend == "jmap" && server.Fault != "" {
				faulty = append(faulty, server.Name)
			}
		}
		if !slices.Equal(faulty, []string{"mail-2", "mail-3"}) {
			return errors.Join(err, fmt.Errorf("it has %+v", servers))
		}
		return nil
	})
	answers := make(map[string]bool)
	for range 6 { // the client dials an address, which no certificate has
		answers[s.get("https://"+webBalancer+"/jmap", true)] = true
	}
	const rest = " true " + webClient + " " + webClient
	if !maps.Equal(answers, map[string]bool{"HTTP/2 1" + rest: true, "HTTP/2 4" + rest: true}) {
		t.Errorf("the answers are %v", answers)
	}
}

func TestANewFileNeverSendsPasswordsToANodeThatItCannotVerify(t *testing.T) {
	require.Real(t)
	if _, inside := netns.Enter(t); !inside {
		return
	}
	const host = netns.Hub // plain HTTP to loopback is safe
	s := newWebSite(t)
	good, own := s.node(1, host, s.issue("mail.test")), testcert.New(testcert.Month)
	closed := s.node(2, host, s.issue("mail.test"))
	closed.Claims.Services[0].Endpoints[1].Port = 1
	for name, bad := range map[string]*v1.Node{
		"signs itself, and its agent is old": s.node(2, host, own),
		"is not the one that was reported":   reporting(s.node(2, host, testcert.New(testcert.Month)), own),
		"another name":                       s.node(2, host, s.issue("other.test")),
		"expired":                            s.node(2, host, s.authority.Issue(x509.ECDSA, -time.Hour)),
		"closed port":                        closed,
	} {
		s.options.Last = nil
		if _, err := s.try("haproxy", good, bad); !errors.Is(err, ErrUnsafe) {
			t.Errorf("%s: a first file gives %v", name, err)
		}
		s.render(good)
		if file := s.render(good, bad); file.Refusal() == nil || strings.Contains(routesOf(file), " 2:") {
			t.Errorf("%s: a new node is in the file:\n%s", name, file.Text)
		}
	}
}

func TestPlainHTTPOfTheLastFileEndsOnceANodeIsVerifiedAndNeverReturns(t *testing.T) {
	require.Real(t)
	if _, inside := netns.Enter(t); !inside {
		return
	}
	const host = netns.Hub // plain HTTP to loopback is safe
	s, own := newWebSite(t), testcert.New(testcert.Month)
	first, second := s.node(1, host, s.issue("mail.test")), s.node(2, host, own)
	s.options.AllowPlainPasswords = true
	s.render(first, second)
	s.options.AllowPlainPasswords = false
	expect := func(when, want string, tls int) {
		t.Helper()
		file := s.render(first, second)
		got := 0
		for _, server := range readLastFile(file.Text).routes[0].servers {
			got += map[bool]int{true: 1}[server.tls]
		}
		if risksOf(file) != want || got != tls {
			t.Errorf("%s: the risks are %q, and %d nodes have TLS:\n%s", when, risksOf(file), got, file.Text)
		}
	}
	expect("the second node cannot be verified", "plain_passwords mail-2", 1)
	s.must(os.WriteFile(s.options.Host.CAFile, nil, 0o600))
	expect("the first node can no longer be verified", "plain_passwords mail-2", 1)
	reporting(second, own)
	expect("the second agent reports its certificate", "", 2)
}
