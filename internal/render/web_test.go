package render

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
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
}

func newWebSite(t *testing.T) *webSite {
	dir := t.TempDir()
	s := &webSite{t: t, authority: testcert.Pair{}.Authority("root", testcert.Month)}
	s.options = Options{Bind: []string{webBalancer}, HTTPSCert: filepath.Join(dir, "site.pem"), Host: Host{CAFile: filepath.Join(dir, "ca.pem")}}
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
		if e.GetTls() == v1.Tls_TLS_IMPLICIT {
			l = tls.NewListener(l, &tls.Config{Certificates: []tls.Certificate{certificate}, NextProtos: []string{"http/1.1", challengeProtocol}})
		}
		go server.Serve(l) //nolint:errcheck // it ends with Close
	}
	return n
}

func (s *webSite) render(n *NodeTLS, nodes ...*v1.Node) File {
	o := s.options
	if n != nil {
		o.trust = n.choose(s.t.Context(), inputOf(nodes...), o)
	}
	file, err := Named("haproxy")(inputOf(nodes...), o)
	s.must(err)
	return file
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

func hasNote(file File, kind NoteKind) bool {
	return slices.ContainsFunc(file.Notes, func(n Note) bool { return n.Kind == kind })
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
	file := s.render(nil, node)
	proxy := haproxy.Run(t, file.Text, s.options.Socket)
	if !hasNote(file, PlainToNodes) {
		t.Errorf("the notes are %v", file.Notes)
	}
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
	file = s.render(nil, node)
	proxy.Reload(file.Text, func() error { return new(Keeper).confirm(t.Context(), file, false) })
	await.True(t, patience, "port 80 takes a challenge", func() bool {
		return s.get("http://"+webBalancer+"/.well-known/acme-challenge/a_B-1", false) == "HTTP/1"+plain
	})
	works()
	for _, path := range []string{"/jmap", "/.well-known/acme-challenge/../../jmap"} {
		s.expect("http://"+webBalancer+path, false, "404")
	}
}

func TestHAProxyUsesTLSOnlyToNodesThatItVerifies(t *testing.T) {
	require.Real(t)
	require.HAProxy(t)
	if _, inside := netns.Enter(t); !inside {
		return
	}
	s, trust := newWebSite(t), new(NodeTLS)
	s.options.Socket = filepath.Join(t.TempDir(), "socket")
	good := s.node(1, netns.Hub, s.issue("mail.test"))
	s.render(trust, good)
	file := s.render(trust, good, s.node(2, netns.Hub, testcert.New(testcert.Month)), s.node(3, netns.Hub, s.issue("other.test")))
	if hasNote(file, PlainToNodes) {
		t.Errorf("the notes are %v", file.Notes)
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
	for range 4 { // the client dials an address, which no certificate has
		s.expect("https://"+webBalancer+"/jmap", true, "HTTP/2 1 true "+webClient+" "+webClient)
	}
}

func TestTLSToTheNodesBeginsWhenAllAreVerifiedAndThenStays(t *testing.T) {
	s := newWebSite(t)
	const host = "127.0.0.1"
	good := s.node(1, host, s.issue("mail.test"))
	closed := s.node(2, host, s.issue("mail.test"))
	closed.Claims.Services[0].Endpoints[1].Port = 1
	usesTLS := func(file File) bool { return verifiedName.Match(file.Text) }
	for name, bad := range map[string]*v1.Node{
		"signs itself": s.node(2, host, testcert.New(testcert.Month)),
		"another name": s.node(2, host, s.issue("other.test")),
		"expired":      s.node(2, host, s.authority.Issue(x509.ECDSA, -time.Hour)),
		"closed port":  closed,
	} {
		s.options.Last = nil
		if usesTLS(s.render(new(NodeTLS), good, bad)) {
			t.Errorf("%s: HAProxy would lose a node that works", name)
		}
		await.True(t, patience, "a good node is verified", func() bool {
			file := s.render(new(NodeTLS), good)
			s.options.Last = file.Text
			return usesTLS(file)
		})
		if !usesTLS(s.render(new(NodeTLS), good, bad)) {
			t.Errorf("%s: after a restart, the renderer goes back to plain HTTP", name)
		}
	}
	s.must(os.Remove(s.options.HTTPSCert))
	if !usesTLS(s.render(new(NodeTLS), good)) {
		t.Error("without its certificate, the renderer goes back to plain HTTP")
	}
}
