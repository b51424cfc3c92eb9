package probe_test

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"roster/agent/health/probe"
	"roster/client/identity"
	"roster/integration/rig/await"
	v1 "roster/proto/roster/v1"
)

func TestMain(m *testing.M) { await.NoLeaks(m) }

// step is a line that the server sends, or one that it expects.
type step struct{ say, hear string }

// script describes a server for one connection. It starts TLS after starttls
// steps.
type script struct {
	steps    []step
	starttls int
	implicit bool
}

// played has the lines that a server received. They are sent when its
// connection ends.
type played struct {
	endpoint *v1.Endpoint
	heard    chan []string
}

func play(t *testing.T, service string, way v1.Tls, s script) *played {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	p := &played{
		endpoint: &v1.Endpoint{Service: service, Host: "127.0.0.1", Port: uint32(l.Addr().(*net.TCPAddr).Port), Tls: way},
		heard:    make(chan []string, 1),
	}
	secure := &tls.Config{Certificates: []tls.Certificate{certificate(t)}}
	go func() {
		var heard []string
		defer func() { p.heard <- heard }()
		var conn net.Conn
		for {
			var err error
			if conn, err = l.Accept(); err != nil {
				return
			}
			defer func() { _ = conn.Close() }()
			_ = conn.SetDeadline(time.Now().Add(20 * time.Second))
			if !s.implicit {
				break
			}
			// The server refuses plain text, like a port with implicit TLS.
			secured := tls.Server(conn, secure)
			if secured.Handshake() == nil {
				conn = secured
				break
			}
			_ = conn.Close()
		}
		_ = l.Close()
		in := bufio.NewReader(conn)
		for i, step := range s.steps {
			if s.starttls > 0 && i == s.starttls {
				conn = tls.Server(conn, secure)
				in = bufio.NewReader(conn)
			}
			if step.say != "" {
				_, _ = fmt.Fprintf(conn, "%s\r\n", step.say)
				continue
			}
			line, err := in.ReadString('\n')
			if err != nil {
				return
			}
			heard = append(heard, strings.TrimSpace(line))
			if !strings.HasPrefix(line, step.hear) {
				return
			}
		}
	}()
	t.Cleanup(func() { _ = l.Close() })
	return p
}

func certificate(t *testing.T) tls.Certificate {
	t.Helper()
	a, err := identity.NewAuthority("test", time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	c, err := a.Issue(identity.Member, "any", identity.Issue{})
	if err != nil {
		t.Fatal(err)
	}
	pair, err := tls.X509KeyPair(c.CertPEM, c.KeyPEM)
	if err != nil {
		t.Fatal(err)
	}
	return pair
}

func say(line string) step  { return step{say: line} }
func hear(line string) step { return step{hear: line} }

func TestAValidGreetingPassesAndTheProbeLogsOut(t *testing.T) {
	for name, c := range map[string]struct {
		service string
		way     v1.Tls
		script  script
		last    string
	}{
		"imap":               {"imap", none, script{steps: []step{say("* OK ready"), hear("p1 LOGOUT"), say("* BYE"), say("p1 OK")}}, "p1 LOGOUT"},
		"imap, known client": {"imap", none, script{steps: []step{say("* PREAUTH welcome"), hear("p1 LOGOUT")}}, "p1 LOGOUT"},
		"imap, STARTTLS": {"imap", starttls, script{starttls: 6, steps: []step{
			say("* OK ready"), hear("p1 CAPABILITY"), say("* CAPABILITY IMAP4rev1 STARTTLS"), say("p1 OK"),
			hear("p2 STARTTLS"), say("p2 OK go on"), hear("p3 LOGOUT"), say("p3 OK"),
		}}, "p3 LOGOUT"},
		"imap, TLS": {"imap", implicit, script{implicit: true, steps: []step{say("* OK ready"), hear("p1 LOGOUT"), say("p1 OK")}}, "p1 LOGOUT"},
		"smtp":      {"smtp-inbound", none, script{steps: []step{say("220-mx"), say("220 ready"), hear("QUIT"), say("221 bye")}}, "QUIT"},
		"smtp, STARTTLS": {"submission", starttls, script{starttls: 6, steps: []step{
			say("220 ready"), hear("EHLO "), say("250-mx"), say("250 STARTTLS"), hear("STARTTLS"), say("220 go on"), hear("QUIT"), say("221 bye"),
		}}, "QUIT"},
		"smtp, TLS": {"smtp-outbound", implicit, script{implicit: true, steps: []step{say("220 ready"), hear("QUIT")}}, "QUIT"},
		"lmtp":      {"lmtp", none, script{steps: []step{say("220 ready"), hear("QUIT")}}, "QUIT"},
		"pop3":      {"pop3", none, script{steps: []step{say("+OK ready"), hear("QUIT"), say("+OK")}}, "QUIT"},
		"pop3, STLS": {"pop3", starttls, script{starttls: 7, steps: []step{
			say("+OK ready"), hear("CAPA"), say("+OK"), say("STLS"), say("."), hear("STLS"), say("+OK"), hear("QUIT"),
		}}, "QUIT"},
		"managesieve": {"managesieve", none, script{steps: []step{say(`"IMPLEMENTATION" "x"`), say("OK"), hear("LOGOUT"), say("OK")}}, "LOGOUT"},
		"managesieve, STARTTLS": {"managesieve", starttls, script{starttls: 4, steps: []step{
			say(`"STARTTLS"`), say("OK"), hear("STARTTLS"), say("OK"), hear("LOGOUT"),
		}}, "LOGOUT"},
	} {
		t.Run(name, func(t *testing.T) {
			p := play(t, c.service, c.way, c.script)
			if err := new(probe.Prober).Check(t.Context(), p.endpoint); err != nil {
				t.Fatal(err)
			}
			heard := <-p.heard
			if len(heard) == 0 || heard[len(heard)-1] != c.last {
				t.Fatalf("the server heard %q", heard)
			}
		})
	}
}

func TestAnUnexpectedAnswerFails(t *testing.T) {
	for name, c := range map[string]struct {
		service string
		way     v1.Tls
		steps   []step
	}{
		"imap that says goodbye":           {"imap", v1.Tls_TLS_NONE, []step{say("* BYE too many")}},
		"imap that is smtp":                {"imap", v1.Tls_TLS_NONE, []step{say("220 mx ready")}},
		"smtp that drains":                 {"smtp-inbound", v1.Tls_TLS_NONE, []step{say("421 4.3.2 draining")}},
		"smtp that refuses all":            {"smtp-inbound", v1.Tls_TLS_NONE, []step{say("554 no service")}},
		"pop3 that refuses":                {"pop3", v1.Tls_TLS_NONE, []step{say("-ERR no")}},
		"managesieve that refuses":         {"managesieve", v1.Tls_TLS_NONE, []step{say("NO")}},
		"imap with a line without any end": {"imap", v1.Tls_TLS_NONE, []step{say(strings.Repeat("* OK ", 10_000))}},
	} {
		t.Run(name, func(t *testing.T) {
			p := play(t, c.service, c.way, script{steps: c.steps})
			err := new(probe.Prober).Check(t.Context(), p.endpoint)
			if !errors.Is(err, probe.ErrAnswer) || errors.Is(err, probe.ErrRefused) || errors.Is(err, probe.ErrTimeout) {
				t.Fatalf("check: %v", err)
			}
			if !strings.Contains(err.Error(), c.service) || len(err.Error()) > 500 {
				t.Fatalf("check: %v", err)
			}
			<-p.heard
		})
	}
}

func TestSilenceSuggestsAHeaderOnlyIfTheServerMayWaitForOne(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = l.Close() }()
	e := &v1.Endpoint{Service: "imap", Host: "127.0.0.1", Port: uint32(l.Addr().(*net.TCPAddr).Port)}
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	if err := (&probe.Prober{NoHeaderHint: true}).Check(ctx, e); !errors.Is(err, probe.ErrTimeout) || strings.Contains(err.Error(), "proxy_protocol") {
		t.Errorf("a server that hangs: %v", err)
	}
}

func TestARefusedConnectionDiffersFromATimeout(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	e := &v1.Endpoint{Service: "imap", Host: "127.0.0.1", Port: uint32(l.Addr().(*net.TCPAddr).Port)}
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
	defer cancel()
	if err := new(probe.Prober).Check(ctx, e); !errors.Is(err, probe.ErrTimeout) || errors.Is(err, probe.ErrRefused) {
		t.Fatalf("check of a server that says nothing: %v", err)
	}
	_ = l.Close()
	if err := new(probe.Prober).Check(t.Context(), e); !errors.Is(err, probe.ErrRefused) || errors.Is(err, probe.ErrTimeout) {
		t.Fatalf("check of a closed port: %v", err)
	}
}

func TestAServiceThatTheOperatorNamedNeedsOnlyListen(t *testing.T) {
	p := play(t, "chat", v1.Tls_TLS_NONE, script{})
	if err := new(probe.Prober).Check(t.Context(), p.endpoint); err != nil {
		t.Fatal(err)
	}
	<-p.heard
}
