package adoption

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"roster/integration/rig/cluster"
	"roster/integration/rig/daemons"
	"roster/integration/rig/netns"
	"roster/integration/rig/program"
	"roster/integration/rig/testmail"
	filev1 "roster/proto/roster/file/v1"
)

// host is a mail host that already serves before Roster is installed.
type host struct {
	*netns.Host
	id string
	// program is the program that its daemon runs. ports has the ports of the daemon's
	// services. 0: the service has no port.
	program string
	ports   map[string]int
	// daemon is the daemon's entry in the agent's config.
	daemon *filev1.DaemonConfig
	// before are the processes that ran the program before Roster was installed.
	before []int
	// sessions are open sessions of clients, by service. Each function sends a command
	// in its session.
	sessions map[string]func(command string) error
}

// start starts the host's daemon as its operator does. It runs until the test ends.
func (h *host) start(t *testing.T, env []string, argv ...string) {
	t.Helper()
	program, err := exec.LookPath(argv[0])
	if err == nil {
		h.program, err = filepath.EvalSymlinks(program)
	}
	if err != nil {
		t.Fatal(err)
	}
	argv = h.Argv(argv...)
	cmd := exec.Command(argv[0], argv[1:]...)
	cmd.Env = append(os.Environ(), env...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	cmd.Stdout, cmd.Stderr = t.Output(), t.Output()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		h.Crash()
		_ = cmd.Wait() // it was killed
	})
}

func (h *host) address(service string) string {
	return net.JoinHostPort(h.Address, strconv.Itoa(h.ports[service]))
}

// serves returns the daemon's services for the agent's config.
func (h *host) serves() []*filev1.ServiceConfig {
	var all []*filev1.ServiceConfig
	for _, name := range slices.Sorted(maps.Keys(h.ports)) {
		s := &filev1.ServiceConfig{Name: name}
		if port := h.ports[name]; port != 0 {
			s.Endpoints = []*filev1.EndpointConfig{{Host: h.Address, Port: uint32(port)}}
		}
		all = append(all, s)
	}
	return all
}

// processes returns the processes that run the daemon's program. A new child process
// also runs it for a moment, and does not count.
func (h *host) processes() []int {
	all := make(map[int]bool)
	for _, pid := range h.Processes() {
		if program, err := os.Readlink(fmt.Sprintf("/proc/%d/exe", pid)); err == nil && program == h.program {
			all[pid] = true
		}
	}
	return slices.Sorted(func(yield func(int) bool) {
		for pid := range all {
			if !all[parent(pid)] && !yield(pid) {
				return
			}
		}
	})
}

func parent(pid int) (parent int) {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid)) // it may have ended
	_, rest, _ := strings.Cut(string(text), "PPid:")
	_, _ = fmt.Sscan(rest, &parent)
	return parent
}

// untouched fails the test unless the same processes still serve the same sessions.
func (h *host) untouched(t *testing.T, when string) {
	t.Helper()
	if now := h.processes(); !slices.Equal(now, h.before) {
		t.Fatalf("%s: on %s %s runs as %v, before as %v", when, h.id, h.program, now, h.before)
	}
	for service, do := range h.sessions {
		if err := do("NOOP"); err != nil {
			t.Fatalf("%s: the session with %s on %s: %v", when, service, h.id, err)
		}
	}
}

// stalwart returns a host with one process that serves everything.
func stalwart(t *testing.T, dir, path string, on *netns.Host, number int) *host {
	t.Helper()
	h := &host{Host: on, id: fmt.Sprintf("mail-%d", number), ports: map[string]int{
		"imap": 143, "jmap": 8080, "webdav": 8081, "smtp-inbound": 25, "smtp-outbound": 0,
	}}
	config, store, hostname := filepath.Join(dir, "config.json"), filepath.Join(dir, "store"), h.id+".example.test"
	h.start(t, []string{"FAKE_STORE=" + store, "STALWART_HOSTNAME=" + hostname, "STALWART_RECOVERY_ADMIN=admin:" + daemons.Password}, path, "--config", config)
	h.daemon = &filev1.DaemonConfig{Driver: "stalwart", Storage: "postgresql-1", Services: h.serves(), Stalwart: &filev1.StalwartConfig{
		Program: path, Config: config, Hostname: hostname, Admin: "admin", PasswordFile: filepath.Join(dir, "password"), Env: map[string]string{"FAKE_STORE": store},
		AllowRecoveryAdmin: true, // the store has no domain
	}}
	return h
}

// further has more protocols for the Dovecot of package daemons.
const further = `
protocols = imap pop3 sieve
service pop3-login {
  chroot =
  inet_listener pop3 {
    port = 110
  }
  inet_listener pop3s {
    port = 0
  }
}
service managesieve-login {
  chroot =
  inet_listener sieve {
    port = 4190
  }
}
`

// dovecot returns a host with three protocols and its own mailboxes.
func dovecot(t *testing.T, dir string, on *netns.Host, number int) *host {
	t.Helper()
	h := &host{Host: on, id: fmt.Sprintf("mail-%d", number), ports: map[string]int{"imap": 143, "pop3": 110, "managesieve": 4190}}
	i, err := daemons.Dovecot(filepath.Join(dir, h.id), h.id, on.Address, h.ports["imap"])
	if err != nil {
		t.Fatal(err)
	}
	config := filepath.Join(i.Dir, "dovecot.conf")
	text, err := os.ReadFile(config)
	if err != nil {
		t.Fatal(err)
	}
	write(t, config, string(text)+further)
	h.start(t, nil, i.Command.Argv...)
	h.daemon = &filev1.DaemonConfig{Preset: "dovecot", Storage: "local", Services: h.serves(), Process: &filev1.ProcessConfig{Argv: i.Command.Argv}}
	return h
}

// postfix returns a host that accepts mail.
func postfix(t *testing.T, dir string, on *netns.Host, number int) *host {
	t.Helper()
	h := &host{Host: on, id: fmt.Sprintf("mail-%d", number), ports: map[string]int{"smtp-inbound": 25}}
	i, err := daemons.Postfix(filepath.Join(dir, h.id), h.id, on.Address, h.ports["smtp-inbound"])
	if err != nil {
		t.Fatal(err)
	}
	check := on.Argv("postfix", "-c", i.Dir, "check")
	if out, err := exec.Command(check[0], check[1:]...).CombinedOutput(); err != nil {
		t.Fatalf("postfix check: %v\n%s", err, out)
	}
	h.start(t, []string{"MAIL_CONFIG=" + i.Dir}, i.Command.Argv...)
	h.daemon = &filev1.DaemonConfig{Preset: "postfix", Services: h.serves(), Process: &filev1.ProcessConfig{Argv: i.Command.Argv, Env: i.Command.Env}}
	return h
}

func writeSecret(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

func write(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

// connect opens a session with each service that keeps sessions.
func (h *host) connect(t *testing.T) {
	t.Helper()
	h.sessions = make(map[string]func(string) error)
	client := testmail.Dialer{Patience: bound}
	for service, login := range map[string]func(address string) (func(string) error, error){
		"imap": func(address string) (func(string) error, error) {
			s, err := testmail.Inbox(address, "ann")
			return func(command string) error { return s.Do(command) }, err
		},
		"pop3": func(address string) (func(string) error, error) {
			s, err := client.POP3(address, "ann", daemons.Password)
			return s.Do, err
		},
		"smtp-inbound": func(address string) (func(string) error, error) {
			s, err := client.SMTP(address)
			return func(command string) error { return s.Do(250, command) }, err
		},
	} {
		if h.ports[service] == 0 {
			continue
		}
		cluster.Until(t, bound, service+" of "+h.id+" answers", func() (err error) {
			h.sessions[service], err = login(h.address(service))
			return err
		})
	}
	if h.before = h.processes(); len(h.before) != 1 {
		t.Fatalf("on %s %s runs as %v", h.id, h.program, h.before)
	}
}

// setUpStalwarts writes the files and the settings that all Stalwarts share.
func setUpStalwarts(t *testing.T, dir string, server program.Program) {
	t.Helper()
	config := filepath.Join(dir, "config.json")
	write(t, config, program.Stores{}.Config())
	writeSecret(t, filepath.Join(dir, "password"), daemons.Password)
	err := server.Prepare(config, daemons.Password, []string{"FAKE_STORE=" + filepath.Join(dir, "store")}, func(now program.Settings) error {
		_, err := now.Create("x:MtaInboundThrottle", program.Object{"key": program.Object{"remoteIp": true}, "enable": true,
			"rate": program.Object{"count": 5, "period": 1000}, "match": program.Object{"else": "remote_ip != '" + netns.Hub + "'"}})
		return errors.Join(err, server.AddListeners(now, "::"), now.AddUsers("ann"),
			now.Update("x:Imap", "singleton", program.Object{"allowPlainTextAuth": true}))
	})
	if err != nil {
		t.Fatal(err)
	}
}

// node returns the host as an operator describes it to Roster.
func (h *host) node() cluster.Node {
	return cluster.Node{ID: h.id, Region: "eu", Host: h.Address, Within: h.Argv, Observe: true, Daemons: []*filev1.DaemonConfig{h.daemon}}
}
