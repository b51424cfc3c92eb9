// Package presets runs mail daemons from Debian's packages, with the packages' own
// configuration, on hosts that systemd boots. Roster controls the daemons with presets.
package presets

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"roster/integration/rig/await"
	"roster/integration/rig/cluster"
	"roster/integration/rig/netns"
	"roster/integration/rig/require"
	"roster/integration/rig/systemd"
	"roster/integration/rig/testmail"
	"roster/proto/reasons"
)

const bound = 2 * time.Minute

func TestMain(m *testing.M) { cluster.Main(m) }

// services are the services that the host can run, with their ports.
var services = map[string]string{"imap": "143", "pop3": "110", "managesieve": "4190", "smtp-inbound": "25", "webdav": "80"}

func TestDebiansDaemonsAreAdoptedAndChangedWithoutARestart(t *testing.T) {
	require.Long(t)
	require.Systemd(t)
	network, inside := netns.Enter(t)
	if !inside {
		return
	}
	c := cluster.New(t, cluster.Options{Host: netns.Hub, Members: 1})
	on := network.Host()
	h := systemd.Boot(t, on, files(t, c, on.Address), "dovecot.service", "postfix.service", "apache2.service", "nftables.service", "roster-agent.service")
	before := processes(h)
	imap := testmail.Hold(t, net.JoinHostPort(on.Address, services["imap"]))
	h.Run("chmod", "600", "/etc/roster/agent-key.pem")
	h.Run("systemctl", "enable", "--now", "roster-gate")

	applyWith(t, c, "services: [{name: imap, drain_idle: 2s, drain_timeout: 1h}]\n", "imap", "pop3", "managesieve", "smtp-inbound", "smtp-outbound", "webdav")
	untouched(t, h, imap, before, "adopted")

	check(t, h)
	c.UntilLoad(bound, "the daemons have figures", func(l *cluster.Load) error {
		return errors.Join(l.Within("imap", "sessions", 1, 1), l.Within("smtp-inbound", "queue", 1, 2), l.Within("webdav", "connections", 0, 0),
			l.Within("imap", "cpu", 0, 100), l.Within("smtp-outbound", "cpu", 0, 100), l.Within("webdav", "cpu", 0, 100))
	})

	// Postfix sends mail whenever it runs, even if the set of the node does not ask for
	// smtp-outbound.
	apply(t, c, "imap", "managesieve", "smtp-inbound", "webdav")
	answers(t, on, "imap", "managesieve", "smtp-inbound", "webdav")
	untouched(t, h, imap, before, "without pop3")

	// No client may connect while the host boots.
	stop := refused(t, on, "pop3")
	h.Reboot()
	c.Until(bound, "it serves again", ready("imap", "managesieve", "smtp-inbound", "webdav"))
	answers(t, on, "imap", "managesieve", "smtp-inbound", "webdav")
	stop()

	before = processes(h)
	apply(t, c, "imap", "pop3", "managesieve", "smtp-inbound", "smtp-outbound", "webdav")
	answers(t, on, "imap", "pop3", "managesieve", "smtp-inbound", "webdav")
	if after := processes(h); !slices.Equal(after, before) {
		t.Errorf("with pop3 again: processes %v, before %v", after, before)
	}

	// A session in IDLE gets a goodbye, and does not hold up the drain.
	idle := idleSession(t, h, on)
	apply(t, c, "pop3", "smtp-inbound", "smtp-outbound", "webdav")
	if err := idle.AwaitEnd(); !errors.Is(err, testmail.ErrGoodbye) {
		t.Errorf("the session in IDLE got no goodbye: %v", err)
	}

	// systemd starts Dovecot at boot, although the node serves none of its services.
	apply(t, c, "smtp-inbound", "smtp-outbound", "webdav")
	answers(t, on, "smtp-inbound", "webdav")
	stop = refused(t, on, "imap")
	h.Reboot()
	await.Within(t, bound, 50*time.Millisecond, "Dovecot is stopped", func() error {
		if out, err := h.Command("systemctl", "is-active", "dovecot").Output(); err == nil {
			return fmt.Errorf("it is %s", out)
		}
		return nil
	})
	answers(t, on, "smtp-inbound", "webdav")
	stop()
}

// idleSession logs a new user of the host in over TLS, and begins IDLE.
func idleSession(t *testing.T, h *systemd.Host, on *netns.Host) *testmail.IMAP {
	t.Helper()
	h.Run("sh", "-c", "useradd --home-dir /run/idler --create-home idler && echo idler:secret | chpasswd")
	session, err := testmail.Dialer{Limit: bound}.IMAP(net.JoinHostPort(on.Address, services["imap"]))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = session.Close() })
	if err := errors.Join(session.StartTLS(testmail.AnyCertificate()), session.Login("idler", "secret"), session.Begin("IDLE")); err != nil {
		t.Fatal(err)
	}
	return session
}

// check compares the output of `roster agent check` with the real state: one IMAP
// session, and one message that cannot be delivered.
func check(t *testing.T, h *systemd.Host) {
	t.Helper()
	h.Run("sh", "-c", "echo text | sendmail ann@nowhere.invalid")
	type daemon struct {
		Name           string
		ChangeMode     string `json:"change_mode"`
		Running        bool
		QueuedMessages *int `json:"queued_messages"`
		Services       []struct {
			Name     string
			Sessions *int
		}
		Faults []string
	}
	await.Within(t, bound, 50*time.Millisecond, "agent check sees the session and the message", func() error {
		var found struct{ Daemons []daemon }
		out := h.Run("roster", "agent", "check", "--output", "json")
		if err := json.Unmarshal([]byte(out), &found); err != nil || len(found.Daemons) != 3 {
			t.Fatalf("%v: %s", err, out)
		}
		for _, d := range found.Daemons {
			if !d.Running || d.ChangeMode != "gate" || len(d.Faults) > 0 {
				t.Fatalf("%+v", d)
			}
		}
		imap, queued := found.Daemons[0].Services[0].Sessions, found.Daemons[1].QueuedMessages
		if imap == nil || *imap != 1 || queued == nil || *queued != 1 {
			return errors.New(out)
		}
		return nil
	})
}

// files returns the files of Roster on a host, as its packages install them, and the
// agent's config.
func files(t *testing.T, c *cluster.Cluster, address string) map[string]string {
	t.Helper()
	read := func(path string) string { return read(t, path) }
	certs := c.Certs("agent", "mail-1")
	return map[string]string{
		"/usr/bin/roster":                          read(cluster.Binary(t)),
		"/etc/systemd/system/roster-agent.service": read("../../scripts/packages/units/roster-agent.service"),
		"/etc/systemd/system/roster-gate.service":  read("../../scripts/packages/units/roster-gate.service"),
		"/etc/roster/ca.pem":                       read(certs.CA),
		"/etc/roster/agent.pem":                    read(certs.Cert),
		"/etc/roster/agent-key.pem":                read(certs.Key),
		"/etc/apache2/mods-enabled/dav.load":       read("/etc/apache2/mods-available/dav.load"),
		"/etc/apache2/mods-enabled/dav_fs.load":    read("/etc/apache2/mods-available/dav_fs.load"),
		"/etc/apache2/conf-enabled/dav.conf":       "DavLockDB /var/lock/apache2/DavLock\n<Directory /var/www/html>\n  Dav On\n  Require all granted\n</Directory>\n",
		"/etc/roster/agent.yaml": fmt.Sprintf(`node: mail-1
dir: /var/lib/roster/agent
members: [%[2]s]
tls: {ca: ca.pem, cert: agent.pem, key: agent-key.pem}
probe_interval: 1s
daemons:
  - preset: dovecot
    storage: local
    services:
      - name: imap
        endpoints: [{host: %[1]s, port: 143, tls: starttls}]
      - name: pop3
        endpoints: [{host: %[1]s, port: 110, tls: starttls}]
      - name: managesieve
        endpoints: [{host: %[1]s, port: 4190, tls: starttls}]
  - preset: postfix
    services:
      - name: smtp-inbound
        endpoints: [{host: %[1]s, port: 25, tls: starttls}]
      - name: smtp-outbound
  - preset: apache
    storage: local
    services:
      - name: webdav
        endpoints: [{host: %[1]s, port: 80}]
`, address, c.Members[0].Address),
	}
}

// apply applies a topology with these services, and waits until the host serves them.
func apply(t *testing.T, c *cluster.Cluster, services ...string) { applyWith(t, c, "", services...) }

// applyWith is like apply, for a topology with further keys.
func applyWith(t *testing.T, c *cluster.Cluster, keys string, services ...string) {
	file := c.File("mail.yaml", fmt.Sprintf("name: mail\npools:\n  - {name: all, services: [%s], count: 1}\n%s", strings.Join(services, ", "), keys))
	c.ApplyAccepting(file).OK(t)
	c.Until(bound, "it serves "+strings.Join(services, " "), ready(services...))
}

// ready returns the condition that exactly these services are ready.
func ready(services ...string) func(*cluster.Status) error {
	return func(s *cluster.Status) error {
		if ready := s.Ready(); len(ready) != len(services) || slices.ContainsFunc(services, func(name string) bool { return ready[name] != 1 }) {
			return fmt.Errorf("ready are %v: %s", ready, s.Sentences.String())
		}
		return nil
	}
}

// processes returns the main process of each daemon, with its start time.
func processes(h *systemd.Host) []string {
	var found []string
	for _, name := range []string{"dovecot", "master", "apache2"} {
		found = append(found, name+" "+h.Run("sh", "-c", "ps -o pid=,lstart= -p $(pgrep -o -x "+name+")"))
	}
	return found
}

func untouched(t *testing.T, h *systemd.Host, session *testmail.IMAP, before []string, when string) {
	t.Helper()
	if after := processes(h); !slices.Equal(after, before) {
		t.Fatalf("%s: processes %v, before %v", when, after, before)
	}
	if err := session.Do("NOOP"); err != nil {
		t.Fatalf("%s: the session: %v", when, err)
	}
}

// answers waits until exactly these services accept clients.
func answers(t *testing.T, on *netns.Host, want ...string) {
	t.Helper()
	await.Within(t, bound, 50*time.Millisecond, "clients reach "+strings.Join(want, " "), func() error {
		for name, port := range services {
			conn, err := net.DialTimeout("tcp", net.JoinHostPort(on.Address, port), time.Second)
			if err == nil {
				_ = conn.Close()
			}
			if (err == nil) != slices.Contains(want, name) {
				return fmt.Errorf("%s: %w", name, err)
			}
		}
		return nil
	})
}

// refused connects to a service again and again. stop fails the test if the service
// accepted a connection.
func refused(t *testing.T, on *netns.Host, service string) (stop func()) {
	return refusedAt(t, on.Address, service)
}

func refusedAt(t *testing.T, host, service string) (stop func()) {
	quit, done, accepted := make(chan struct{}), make(chan struct{}), 0
	reaches := func() bool {
		conn, err := net.DialTimeout("tcp", net.JoinHostPort(host, services[service]), time.Second)
		if err == nil {
			_ = conn.Close()
		}
		return err == nil
	}
	await.Within(t, bound, 50*time.Millisecond, service+" refuses new clients", func() error { // after drain_delay
		if reaches() {
			return errors.New("it accepts them")
		}
		return nil
	})
	go func() {
		defer close(done)
		for {
			if reaches() {
				accepted++
			}
			select {
			case <-quit:
				return
			case <-time.After(time.Millisecond):
			}
		}
	}()
	return func() {
		t.Helper()
		close(quit)
		<-done
		if accepted > 0 {
			t.Errorf("%d clients reached %s", accepted, service)
		}
	}
}

func read(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// withDaemons returns the files of a host whose agent has other daemons.
func withDaemons(all map[string]string, daemons string) map[string]string {
	head, _, _ := strings.Cut(all["/etc/roster/agent.yaml"], "daemons:")
	all["/etc/roster/agent.yaml"] = head + daemons
	return all
}

// until waits until a script succeeds on a host.
func until(t *testing.T, h *systemd.Host, what, script string) {
	t.Helper()
	await.Within(t, bound, 200*time.Millisecond, what, func() error {
		if out, err := h.Command("sh", "-c", script).CombinedOutput(); err != nil {
			return errors.Join(err, errors.New(string(out)))
		}
		return nil
	})
}

// inspect returns the result of `roster agent check` for each daemon.
func inspect(t *testing.T, h *systemd.Host, flags ...string) []daemonCheck {
	t.Helper()
	out, _ := h.Command(append([]string{"roster", "agent", "check", "--output", "json"}, flags...)...).Output() // a fault gives 1
	var found struct{ Daemons []daemonCheck }
	if err := json.Unmarshal(out, &found); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return found.Daemons
}

type daemonCheck struct {
	Name    string
	Running bool
	Works   *bool
	Faults  []string
	Notices []struct{ Unknown string }
}

// healthy checks that status is OK without a notice, and that each daemon passes its check.
func healthy(t *testing.T, c *cluster.Cluster, h *systemd.Host) {
	t.Helper()
	for _, d := range inspect(t, h) {
		if !d.Running || d.Works == nil || len(d.Faults) > 0 {
			t.Errorf("agent check: %+v", d)
		}
	}
	c.Until(bound, "status is OK", func(s *cluster.Status) error {
		if s.State != "ok" || s.Sentences.Include(reasons.ObservationUnknown) {
			return fmt.Errorf("%s: %s", s.State, s.Sentences)
		}
		return nil
	})
}
