package stalwart_test

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/smtp"
	"regexp"
	"strings"
	"testing"

	"roster/agent/daemon"
	"roster/integration/rig/loopback"
	"roster/integration/rig/program"
	"roster/integration/rig/require"
)

// newNode returns a host of a cluster. operator writes the operator's settings to its database.
func newNode(t *testing.T, spec daemon.Spec, operator func(settings)) *node {
	t.Helper()
	n := newHost(t, spec, versionOf(t))
	write(t, n.config.Config, n.stores.Config())
	n.config.Hostname = "mail-1.example.test"
	n.config.Env["FAKE_ADDRESS"] = loopback.Host
	err := n.server.Prepare(n.config.Config, password, []string{"FAKE_STORE=" + n.store, "FAKE_ADDRESS=" + loopback.Host}, func(now program.Settings) error {
		s := settings{now, n.server, t, "redis://" + loopback.Address(n.stores.Redis)}
		s.create("x:Tracer", program.Object{"@type": "Stdout", "enable": true, "ansi": false})
		// This is the default limit of connections. The test's clients are exempt, like a balancer.
		s.create("x:MtaInboundThrottle", program.Object{"description": "Sender IP throttle", "enable": true, "key": program.Object{"remoteIp": true},
			"match": program.Object{"else": "remote_ip != '" + loopback.Host + "'"}, "rate": program.Object{"count": 5, "period": 1000}})
		// Without a way out, the task that fetches the spam rules would always wait.
		s.update("x:SpamSettings", program.Object{"spamFilterRulesUrl": nil})
		// Without a name server, Stalwart cannot resolve Pyzor's host, and then
		// applies no settings.
		if err := s.Update("x:SpamPyzor", "singleton", program.Object{"enable": false}); err != nil {
			return err
		}
		operator(s)
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return n
}

// inEachSeries runs a test with 1.x and with 0.16. Each node of the test has that series.
func inEachSeries(t *testing.T, test func(*testing.T)) {
	for _, version := range []string{program.V1, program.V016} {
		inVersion(t, version, test)
	}
}

func inVersion(t *testing.T, version string, test func(*testing.T)) {
	t.Run("v"+version, test)
}

// versionOf returns the version that inVersion has given a test, or "".
func versionOf(t *testing.T) string {
	return strings.TrimPrefix(regexp.MustCompile(`/v\d[\d.]*`).FindString(t.Name()), "/v")
}

type settings struct {
	program.Settings
	server program.Program
	t      *testing.T
	redis  string // its URL
}

func (s settings) create(kind string, o program.Object) (id string) {
	s.t.Helper()
	id, err := s.Create(kind, o)
	if err != nil {
		s.t.Fatal(err)
	}
	return id
}

func (s settings) listener(protocol string, port int) {
	s.t.Helper()
	s.create("x:NetworkListener", program.Object{"name": fmt.Sprint(protocol, port), "protocol": protocol, "useTls": true,
		"bind": program.Object{loopback.Address(port): true}})
}

func accepts(port int) bool {
	conn, err := net.Dial("tcp", loopback.Address(port))
	if err == nil {
		_ = conn.Close()
	}
	return err == nil
}

func TestARoleSelectsWhatANodeServes(t *testing.T) {
	require.Real(t)
	ports := loopback.Ports(t, 3)
	imap, smtp, other := ports[0], ports[1], ports[2]
	n := newNode(t, specOf(t, claim("imap", imap), claim("smtp-inbound", smtp), claim("smtp-outbound")),
		func(s settings) { s.listener("manageSieve", other) })
	d := n.driver()
	both := daemon.Set{"imap": daemon.Open, "smtp-inbound": daemon.Open}
	for _, want := range []daemon.Set{{"imap": daemon.Open}, both, {"smtp-inbound": daemon.Open}, both} {
		n.set(d, want)
		want["smtp-outbound"] = daemon.Open // it is always on
		n.modes(d, want)
		n.eventually("the ports are as wanted", func() error {
			if accepts(imap) != (want["imap"] == daemon.Open) || accepts(smtp) != (want["smtp-inbound"] == daemon.Open) {
				return errors.New("another port accepts")
			}
			return nil
		})
		if !accepts(other) {
			t.Fatal("the operator's own listener is closed")
		}
	}
	n.eventually("the check passes", func() error { return d.Check(t.Context()) })
}

// Without DNS, Stalwart cannot resolve Pyzor's host, and then applies no new
// settings.
func TestUnappliedRulesAreNotReportedAsActive(t *testing.T) {
	require.Real(t)
	port := loopback.Ports(t, 1)[0]
	n := newNode(t, specOf(t, claim("jmap", port), claim("webdav", port)), func(s settings) {
		s.listener("http", port)
		if err := s.Update("x:SpamPyzor", "singleton", program.Object{"enable": true, "host": "pyzor.invalid"}); err != nil {
			t.Fatal(err)
		}
	})
	d, both := n.driver(), daemon.Set{"jmap": daemon.Open, "webdav": daemon.Open}
	n.set(d, both)
	n.modes(d, both)
	for range 2 {
		if err := d.Set(t.Context(), daemon.Set{"jmap": daemon.Open}); err == nil || !strings.Contains(err.Error(), "turn Pyzor off") {
			t.Errorf("set: %v", err)
		}
		n.modes(d, both)
	}
}

// submitTo sends messages in one SMTP session.
func (n *node) submitTo(port, messages int, to string) {
	n.Helper()
	c, err := smtp.Dial(loopback.Address(port))
	if err == nil {
		defer func() { _ = c.Close() }()
		err = errors.Join(c.Hello("client.example.test"), c.StartTLS(&tls.Config{InsecureSkipVerify: true}),
			c.Auth(smtp.PlainAuth("", "ann@example.test", password, loopback.Host)))
	}
	for range messages {
		if err != nil {
			break
		}
		err = errors.Join(c.Mail("ann@example.test"), c.Rcpt(to))
		var w io.WriteCloser
		if err == nil {
			w, err = c.Data()
		}
		if err == nil {
			_, err = io.WriteString(w, "From: ann@example.test\r\nSubject: one of many\r\n\r\n.\r\n")
			err = errors.Join(err, w.Close())
		}
	}
	if err != nil {
		n.Fatalf("send mail: %v", err)
	}
}
