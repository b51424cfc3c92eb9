package verify

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pires/go-proxyproto"
	"golang.org/x/net/webdav"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	"roster/integration/rig/testcert"
	"roster/internal/verify/plan"
	"roster/internal/verify/session"
	v1 "roster/proto/roster/v1"
)

const (
	address  = "probe@example.test"
	password = `s3cret "word"`
	// shortWait is for tests that wait for something that never comes.
	shortWait = 2 * time.Second
)

var (
	authority   = testcert.Pair{}.Authority("root", time.Hour)
	certificate = authority.Issue(x509.ECDSA, time.Hour, "mail.example.test")
)

// site is some mail servers with one store, and the members that name them.
type site struct {
	grpc.ClientConnInterface
	*Verifier
	t           *testing.T
	store       *store
	files       webdav.FileSystem
	typed       string
	connections atomic.Int32

	mu        sync.Mutex
	traffic   v1.Traffic
	envelopes []string
}

// node is the settings and the faults of one server for each of its services.
type node struct {
	certificate   testcert.Pair
	noTLS, silent bool
	store         *store
	// proxy says what its ports do with a PROXY header. They claim to need one if it is set.
	proxy proxyproto.Policy
	// loginError is IMAP's answer to a login, and recipientError is SMTP's answer to RCPT.
	loginError, recipientError error
	// remembersFailure makes SMTP refuse the usual spelling of a recipient, as after a fault of its database.
	remembersFailure bool
	// deliver replaces the delivery to the inbox.
	deliver        func(message []byte)
	deaf, readOnly bool
	// onlySASL makes POP3 offer AUTH PLAIN, and refuse PASS.
	onlySASL bool
	// topCountsHeader makes POP3 answer TOP as Stalwart does. sentPrivateText says whether an answer had privateText.
	topCountsHeader bool
	sentPrivateText atomic.Bool
	// closesAtOnce makes its ports close each connection without a greeting.
	closesAtOnce bool
	// dav replaces the server for plain files, and ews the one for EWS.
	dav, ews        http.Handler
	elsewhere       string
	refusesPassword atomic.Bool
	hidesFirst      atomic.Bool

	site     *site
	attempts atomic.Int32
}

func newSite(t *testing.T) *site {
	t.Parallel()
	s := &site{t: t, store: newStore(t), files: webdav.NewMemFS(), typed: password}
	s.Verifier = s.newVerifier()
	return s
}

func (s *site) newVerifier() *Verifier {
	roots := x509.NewCertPool()
	roots.AddCert(authority.Leaf)
	account := Account{Address: address, Password: func() (string, error) { return s.typed, nil }}
	v := New(Config{Accounts: []Account{account}, Trust: session.Trust{Roots: roots}})
	v.pace.window = 0
	return v
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

type countingListener struct {
	net.Listener
	count *atomic.Int32
}

func (l countingListener) Accept() (net.Conn, error) {
	defer l.count.Add(1)
	return l.Listener.Accept()
}

func listen(t *testing.T) net.Listener {
	l := must(net.Listen("tcp", "127.0.0.1:0"))
	t.Cleanup(func() { l.Close() })
	return l
}

// add starts a node with some services, or with all.
func (s *site) add(name string, n *node, services ...string) *node {
	n.site = s
	if n.store == nil {
		n.store = s.store
	}
	if n.certificate.Leaf == nil {
		n.certificate = certificate
	}
	if len(services) == 0 {
		services = plan.Services()
	}
	for _, service := range services {
		server := &v1.BackendServer{Node: name, GetsClients: true, Endpoints: []*v1.Endpoint{n.serve(service)}}
		b := s.backend(service)
		b.Servers = append(b.Servers, server)
	}
	return n
}

func (s *site) backend(service string) *v1.Backend {
	for _, b := range s.traffic.GetBackends() {
		if b.GetService() == service {
			return b
		}
	}
	s.traffic.Backends = append(s.traffic.Backends, &v1.Backend{Name: service, Service: service})
	return s.backend(service)
}

func (n *node) serve(service string) *v1.Endpoint {
	var l net.Listener = countingListener{listen(n.site.t), &n.site.connections}
	e := &v1.Endpoint{Host: "127.0.0.1", Port: uint32(l.Addr().(*net.TCPAddr).Port)}
	if n.proxy != proxyproto.USE {
		e.ProxyProtocol = v1.ProxyProtocol_PROXY_PROTOCOL_V2
		l = &proxyproto.Listener{Listener: l, ConnPolicy: func(proxyproto.ConnPolicyOptions) (proxyproto.Policy, error) { return n.proxy, nil }}
	}
	var config *tls.Config
	if !n.noTLS {
		pair := must(tls.X509KeyPair([]byte(n.certificate.Certificate), []byte(n.certificate.Key)))
		config = &tls.Config{Certificates: []tls.Certificate{pair}}
	}
	if config != nil && service != plan.IMAP && !plan.Sends(service) {
		l, e.Tls = tls.NewListener(l, config), v1.Tls_TLS_IMPLICIT
	}
	switch {
	case n.silent:
	case n.closesAtOnce:
		go closeEach(l)
	case service == plan.IMAP:
		go n.serveIMAP(l, config)
	case service == plan.POP3:
		go n.servePOP3(l)
	case plan.Sends(service):
		go n.serveSMTP(l, config)
	default:
		go n.serveHTTP(l)
	}
	return e
}

func (n *node) admits(user, word string) bool {
	n.attempts.Add(1)
	return user == address && word == password && !n.refusesPassword.Load()
}

func (s *site) Invoke(_ context.Context, _ string, _, reply any, _ ...grpc.CallOption) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if backends, is := reply.(*v1.GetBackendsResponse); is {
		backends.Traffic = proto.CloneOf(&s.traffic)
	}
	return nil
}

func (s *site) round() *v1.VerifyRound { return must(s.Round(s.t.Context(), s)) }

// expect makes a round. It names each result that must not pass, with its step and its obstacle.
func (s *site) expect(want ...string) *v1.VerifyRound {
	s.t.Helper()
	round := s.round()
	var got []string
	short := strings.NewReplacer("VERIFY_STEP_", "", " VERIFY_OBSTACLE_UNSPECIFIED", "", "VERIFY_OBSTACLE_", "")
	for _, r := range round.GetResults() {
		if r.GetOutcome() != passed {
			got = append(got, short.Replace(fmt.Sprintf("%s %s %s %s", r.GetNode(), r.GetService(), r.GetStep(), r.GetObstacle())))
		}
	}
	if !slices.Equal(got, want) || round.GetFailure() != "" {
		s.t.Errorf("got %q, want %q\n%v", got, want, round)
	}
	return round
}

func (s *site) expectEmpty(st *store) {
	s.t.Helper()
	if left := st.contents(); len(left) > 0 {
		s.t.Errorf("the mailbox has %q", left)
	}
}
