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
		err = edit(s.Store, "objects", func(o *objects) {
			o.create("principal", object{"type": "domain", "name": "example.test"})
			for _, name := range []string{"ann", "bob"} {
				o.create("principal", object{"type": "individual", "name": name, "secrets": []any{"pw"}, "emails": []any{name + "@example.test"}})
			}
		})
		if err != nil {
			t.Fatal(err)
		}
		test(t, s)
	})
}

func address(node int) string { return fmt.Sprintf("10.0.0.%d", 10+node) }

// config15 is the file of a process of 0.15 on the host of a node.
func config15(node, id int) string {
	return program.Stores{}.Config(id, "secret") + program.Listeners(address(node))
}

// start starts a process of 0.15 with more settings.
func (s *fixture) start(node int, more ...string) *Process {
	s.t.Helper()
	config := filepath.Join(s.dir, fmt.Sprintf("%d.toml", node))
	if err := os.WriteFile(config, []byte(strings.Join(more, "\n")+config15(node, node)), 0o600); err != nil {
		s.t.Fatal(err)
	}
	return s.run(node, config)
}

// start16 starts a process of 0.16, which opens its ports on all addresses.
func (s *fixture) start16(node int, role string) *Process {
	s.t.Helper()
	config := filepath.Join(s.dir, "config.json")
	if err := os.WriteFile(config, []byte(`{"@type":"PostgreSql"}`), 0o600); err != nil {
		s.t.Fatal(err)
	}
	return s.run(node, config, fmt.Sprintf("STALWART_HOSTNAME=mail-%d.example.test", node), "STALWART_ROLE="+role, "STALWART_RECOVERY_ADMIN=admin:secret")
}

func (s *fixture) run(node int, config string, environment ...string) *Process {
	s.t.Helper()
	p, err := s.Start(address(node), config, environment...)
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(p.Kill)
	return p
}

// node returns a function that connects a client to a node.
func (s *fixture) node(node int) server { return s.from(clientAddress, node) }

func (s *fixture) from(client string, node int) server {
	return func(port int) (net.Conn, error) {
		return s.Host(client).Dial(s.t.Context(), fmt.Sprintf("%s:%d", address(node), port))
	}
}

// manage makes a management call on the node itself and returns the answer.
func (s *fixture) manage(node int, call, body string) string {
	s.t.Helper()
	port := 9000
	if strings.HasPrefix(call, "POST /jmap") {
		port = 8080
	}
	loopback := func(port int) (net.Conn, error) {
		at := fmt.Sprintf("127.0.0.1:%d", port)
		if port == 8080 {
			at = fmt.Sprintf("%s:%d", address(node), port)
		}
		return s.Host(address(node)).Dial(s.t.Context(), at)
	}
	_, text := server(loopback).request(s.t, port, call, "admin:secret", body)
	return text
}

// calls makes JMAP calls of 0.16, such as ["x:Domain/get",{},"0"].
func (s *fixture) calls(node int, calls ...string) string {
	s.t.Helper()
	return s.manage(node, "POST /jmap/", `{"using":["urn:ietf:params:jmap:core","urn:stalwart:jmap"],"methodCalls":[`+strings.Join(calls, ",")+`]}`)
}

// send delivers a message to ann over SMTP and pauses, since more than five connections a second are refused.
func (s *fixture) send(node int, subject string) {
	s.t.Helper()
	s.node(node).talk(s.t, 25, `
		< 220 …
		> HELO x.y
		< 250 …
		> MAIL FROM:<`+subject+`@`+subject+`.test>
		< 250 …
		> RCPT TO:<ann@example.test>
		< 250 …
		> DATA
		< 354 …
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
	messages, err := s.Store.Messages("2")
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
