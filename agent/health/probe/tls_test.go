package probe_test

import (
	"bufio"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"roster/agent/health/probe"
	v1 "roster/proto/roster/v1"
)

const (
	none     = v1.Tls_TLS_NONE
	starttls = v1.Tls_TLS_STARTTLS
	implicit = v1.Tls_TLS_IMPLICIT
)

// port is a listener that counts the TLS handshakes that clients start.
type port struct {
	net.Listener
	handshakes atomic.Int32
	questions  atomic.Int32
}

func (p *port) Accept() (net.Conn, error) {
	conn, err := p.Listener.Accept()
	p.questions.Add(1)
	return &watched{Conn: conn, port: p}, err
}

type watched struct {
	net.Conn
	port *port
	read bool
}

func (w *watched) Read(b []byte) (int, error) {
	n, err := w.Conn.Read(b)
	if !w.read && n > 0 {
		w.read = true
		if b[0] == 0x16 {
			w.port.handshakes.Add(1)
		}
	}
	return n, err
}

func listen(t *testing.T) *port {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	return &port{Listener: l}
}

func (p *port) endpoint(service string, way v1.Tls) *v1.Endpoint {
	return &v1.Endpoint{Service: service, Host: "127.0.0.1", Port: uint32(p.Addr().(*net.TCPAddr).Port), Tls: way}
}

// imapServer returns a server that uses TLS in one way. An unknown command
// fails the test.
func imapServer(t *testing.T, way v1.Tls) *port {
	t.Helper()
	p, secure := listen(t), &tls.Config{Certificates: []tls.Certificate{certificate(t)}}
	go func() {
		for {
			conn, err := p.Accept()
			if err != nil {
				return
			}
			go func() {
				defer func() { _ = conn.Close() }()
				if way == implicit {
					secured := tls.Server(conn, secure)
					if secured.Handshake() != nil {
						return
					}
					conn = secured
				}
				_, _ = fmt.Fprint(conn, "* OK ready\r\n")
				for in := bufio.NewReader(conn); ; {
					line, err := in.ReadString('\n')
					tag, word, _ := strings.Cut(strings.TrimSpace(line), " ")
					switch {
					case err != nil, line[0] == 0x16: // a TLS handshake, which is already counted
						return
					case word == "CAPABILITY" && way == starttls:
						_, _ = fmt.Fprintf(conn, "* CAPABILITY IMAP4rev1 STARTTLS\r\n%s OK\r\n", tag)
					case word == "CAPABILITY":
						_, _ = fmt.Fprintf(conn, "* CAPABILITY IMAP4rev1\r\n%s OK\r\n", tag)
					case word == "STARTTLS" && way == starttls:
						_, _ = fmt.Fprintf(conn, "%s OK\r\n", tag)
						conn = tls.Server(conn, secure)
						in = bufio.NewReader(conn)
					case word == "LOGOUT":
						_, _ = fmt.Fprintf(conn, "* BYE\r\n%s OK\r\n", tag)
						return
					default:
						t.Errorf("the server heard %q", line)
						return
					}
				}
			}()
		}
	}()
	return p
}

func TestAWrongTLSSettingIsNamedWithoutHarm(t *testing.T) {
	web := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusUnauthorized) })
	webServer := func(way v1.Tls) *port {
		p := listen(t)
		s := httptest.NewUnstartedServer(web)
		_ = s.Listener.Close()
		s.Listener = p
		s.Config.ErrorLog = log.New(io.Discard, "", 0) // plain text on a TLS port is intended
		if way == implicit {
			s.StartTLS()
		} else {
			s.Start()
		}
		t.Cleanup(s.Close)
		return p
	}
	for _, c := range []struct {
		service            string
		speaks, configured v1.Tls
		right              v1.Tls // none if the setting is correct
		handshakes         int32
	}{
		{"imap", none, none, 0, 0},
		{"imap", none, starttls, none, 0},
		{"imap", none, implicit, none, 0},
		{"imap", starttls, none, 0, 0},
		{"imap", starttls, starttls, 0, 0},
		{"imap", starttls, implicit, starttls, 0},
		{"imap", implicit, none, implicit, 1},
		{"imap", implicit, starttls, implicit, 1},
		{"imap", implicit, implicit, 0, 1},
		{"jmap", none, none, 0, 0},
		{"jmap", none, starttls, none, 0},
		{"jmap", none, implicit, none, 0},
		{"jmap", implicit, none, implicit, 1},
		{"jmap", implicit, starttls, implicit, 1},
		{"jmap", implicit, implicit, 0, 1},
	} {
		t.Run(fmt.Sprintf("%s that speaks %s, configured %s", c.service, c.speaks, c.configured), func(t *testing.T) {
			t.Parallel()
			var p *port
			if c.service == "imap" {
				p = imapServer(t, c.speaks)
			} else {
				p = webServer(c.speaks)
			}
			var prober probe.Prober
			endpoint := p.endpoint(c.service, c.configured)
			err := prober.Check(t.Context(), endpoint)
			wrong := new(probe.TLSError)
			switch {
			case c.right == 0 && err != nil:
				t.Fatal(err)
			case c.right != 0 && (!errors.As(err, &wrong) || wrong.Right != c.right || !errors.Is(err, probe.ErrUnknown)):
				t.Fatalf("check: %v", err)
			}
			if n := p.handshakes.Load(); n != c.handshakes {
				t.Errorf("%d handshakes, not %d", n, c.handshakes)
			}
			// After a wrong setting, the prober does not connect again until
			// its wait is ended.
			asked := p.questions.Load()
			if again := prober.Check(t.Context(), endpoint); (again == nil) != (err == nil) {
				t.Errorf("the second check: %v", again)
			}
			if more := p.questions.Load() > asked; more == (c.right != 0) {
				t.Errorf("the second check asked: %t", more)
			}
			for name, end := range map[string]func(){"Forget": prober.Forget, "EndBackoff": func() { prober.EndBackoff(endpoint) }} {
				end()
				asked = p.questions.Load()
				if _ = prober.Check(t.Context(), endpoint); p.questions.Load() == asked {
					t.Errorf("%s has not ended the wait", name)
				}
			}
		})
	}
}

// The server stops using TLS. The prober cannot know that before the next
// handshake.
func TestAFormerTLSPortGetsOnlyOneWrongHandshake(t *testing.T) {
	secured := imapServer(t, implicit)
	plain := imapServer(t, none)
	now := secured
	prober := probe.Prober{Dial: dialer(func() string { return now.Addr().String() })}
	endpoint := secured.endpoint("imap", implicit)
	if err := prober.Check(t.Context(), endpoint); err != nil {
		t.Fatal(err)
	}
	now = plain
	for range 5 {
		if wrong := new(probe.TLSError); !errors.As(prober.Check(t.Context(), endpoint), &wrong) {
			t.Fatal("the wrong setting was not named")
		}
	}
	if n := plain.handshakes.Load(); n > 1 {
		t.Errorf("%d wrong handshakes", n)
	}
}
