package fakestalwart

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"roster/integration/rig/program"
)

// fixture is a cluster in memory with the accounts ann and bob.
type fixture struct {
	*Cluster
	t   *testing.T
	dir string
}

// runVirtual runs a test in virtual time.
func runVirtual(t *testing.T, test func(t *testing.T, s *fixture)) {
	synctest.Test(t, func(t *testing.T) {
		s := &fixture{t: t, dir: t.TempDir()}
		var err error
		if s.Cluster, err = NewCluster(filepath.Join(s.dir, "store")); err != nil {
			t.Fatal(err)
		}
		must(t, s.Store.AddUsers("example.test", "pw", "ann", "bob"))
		for port, protocol := range map[int]string{25: "smtp", 143: "imap", 993: "imap", 8080: "http"} {
			s.create("x:NetworkListener", object{"name": fmt.Sprint(port), "protocol": protocol, "implicitTls": port == 993,
				"bind": object{fmt.Sprint("[::]:", port): true}})
		}
		test(t, s)
	})
}

func address(node int) string { return fmt.Sprintf("10.0.0.%d", 10+node) }

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (s *fixture) create(kind string, o object) (id string) {
	s.t.Helper()
	id, err := s.Store.Create(kind, o)
	must(s.t, err)
	return id
}

func hostname(node int) string { return fmt.Sprintf("mail-%d.example.test", node) }

// tryStart starts a process on a node. Its variables replace the usual ones.
func (s *fixture) tryStart(node int, environment ...string) (*Process, error) {
	config := filepath.Join(s.dir, "config.json")
	must(s.t, os.WriteFile(config, []byte(`{"@type":"PostgreSql"}`), 0o600))
	p, err := s.Start(address(node), config, append(environment, "STALWART_HOSTNAME="+hostname(node), "STALWART_RECOVERY_ADMIN=admin:secret")...)
	if err == nil {
		s.t.Cleanup(p.Kill)
	}
	return p, err
}

func (s *fixture) start(node int, environment ...string) *Process {
	s.t.Helper()
	p, err := s.tryStart(node, environment...)
	must(s.t, err)
	return p
}

// node returns a function that connects a client to a node.
func (s *fixture) node(node int) program.Dial { return s.from(clientAddress, node) }

func (s *fixture) from(client string, node int) program.Dial {
	return func(port int) (net.Conn, error) {
		return s.Host(client).Dial(s.t.Context(), fmt.Sprintf("%s:%d", address(node), port))
	}
}

// calls makes JMAP calls, such as ["x:Domain/get",{},"0"].
func (s *fixture) calls(node int, calls ...string) string {
	s.t.Helper()
	_, text := s.from(address(node), node).Request(s.t, 8080, "POST /jmap/", "admin:secret",
		`{"using":["urn:ietf:params:jmap:core","urn:stalwart:jmap"],"methodCalls":[`+strings.Join(calls, ",")+`]}`)
	return text
}

// send delivers a message to ann over SMTP and pauses, since more than five connections a second are refused.
func (s *fixture) send(node int, subject string) {
	s.t.Helper()
	s.node(node).Talk(s.t, 25, `
		< 220 …
		> HELO x.y
		< 250 …
		> MAIL FROM:<`+subject+`@`+subject+`.test>
		< 250 …
		> RCPT TO:<ann@example.test>
		< 250 …
		> DATA
		< 354 …
		> From: zoe@example.net
		> Subject: `+subject+`
		>
		> .
		< 250 …
		> QUIT
		< 221 …`)
	time.Sleep(time.Second)
}

// wantMail checks how many messages ann has.
func (s *fixture) wantMail(want int) {
	s.t.Helper()
	synctest.Wait()
	messages, err := s.Store.Messages("1")
	if err != nil || len(messages) != want {
		s.t.Fatalf("ann has %d messages, not %d (%v)", len(messages), want, err)
	}
}

// greets reports whether an IMAP client gets a greeting.
func (s *fixture) greets(client string, node int) bool {
	conn, err := s.from(client, node)(143)
	if err != nil {
		return false
	}
	defer conn.Close()
	_ = conn.SetReadDeadline(time.Now().Add(time.Minute))
	n, _ := conn.Read(make([]byte, 100))
	return n > 0
}
