package fakestalwart

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"roster/integration/rig/await"
	"roster/integration/rig/netns"
	"roster/integration/rig/program"
	"roster/integration/rig/require"
)

// host runs a Stalwart: this package's fake, or the real program.
type host struct {
	program.Program
	t      *testing.T
	dir    string
	stores program.Stores
}

func newHost(t *testing.T) *host {
	t.Helper()
	p := &host{t: t, dir: t.TempDir()}
	var err error
	if p.Program, err = program.Find(p.dir); err == nil && p.Real() {
		var stop func()
		if p.stores, stop, err = program.StartStores("127.0.0.1"); err == nil {
			t.Cleanup(stop)
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// run starts a process that ends with the test at the latest.
func (p *host) run(dir, name string, arguments ...string) *exec.Cmd {
	p.t.Helper()
	// The test may have been started with SIGHUP ignored, as by nohup.
	command := exec.Command("env", append([]string{"--default-signal=HUP", name}, arguments...)...)
	command.Dir, command.Stdout, command.Stderr = dir, p.t.Output(), p.t.Output()
	command.Env = append(os.Environ(), "FAKE_STORE="+filepath.Join(p.dir, "store"))
	command.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := command.Start(); err != nil {
		p.t.Fatal(err)
	}
	p.t.Cleanup(func() {
		_ = command.Process.Kill()
		_ = command.Wait()
	})
	return command
}

func (p *host) wait(address string) {
	p.t.Helper()
	await.Within(p.t, time.Minute, 20*time.Millisecond, address+" answers", func() error {
		conn, err := net.Dial("tcp", address)
		if err == nil {
			conn.Close()
		}
		return err
	})
}

// start starts a node of 0.15.
func (p *host) start(address string, node int) *exec.Cmd {
	p.t.Helper()
	config := filepath.Join(p.dir, fmt.Sprintf("%d.toml", node))
	if err := os.WriteFile(config, []byte(p.stores.Config(node, "secret")+program.Listeners(address)), 0o600); err != nil {
		p.t.Fatal(err)
	}
	return p.run(p.dir, p.Path, "--config", config)
}

func on(address string) server {
	return func(port int) (net.Conn, error) {
		return net.Dial("tcp", net.JoinHostPort(address, strconv.Itoa(port)))
	}
}

// exitCode waits for the end of a process. A signal that killed it is negative.
func exitCode(t *testing.T, command *exec.Cmd) int {
	t.Helper()
	err := command.Wait()
	var exit *exec.ExitError
	if err != nil && !errors.As(err, &exit) {
		t.Fatal(err)
	}
	if status := command.ProcessState.Sys().(syscall.WaitStatus); status.Signaled() {
		return -int(status.Signal())
	}
	return command.ProcessState.ExitCode()
}

func TestProgram(t *testing.T) {
	require.Slow(t)
	if _, inside := netns.Enter(t); !inside {
		return
	}
	const first, second = netns.Hub, "127.0.0.2"
	p := newHost(t)
	p.Need(t, "0.15")
	one := p.start(first, 1)
	p.wait(first + ":25")
	for _, principal := range []string{
		`{"type":"domain","name":"example.test"}`,
		`{"type":"individual","name":"ann","secrets":["pw"],"emails":["ann@example.test"],"roles":["user"]}`,
	} {
		if _, answer := on("127.0.0.1").request(t, 9000, "POST /api/principal", "admin:secret", principal); !strings.HasPrefix(answer, `{"data":`) {
			t.Fatal(answer)
		}
	}
	checkAnswers(t, on(first), "ann", "pw")

	two := p.start(second, 2)
	p.wait(second + ":25")
	idle := on(second).talk(t, 993, "TLS\n< * OK …\n> a LOGIN ann pw\n< a OK …\n> b IDLE\n< + …")
	on(first).talk(t, 25, `
		< 220 …
		> HELO x.y
		< 250 …
		> MAIL FROM:<a@b.test>
		< 250 …
		> RCPT TO:<ann@example.test>
		< 250 …
		> DATA
		< 354 …
		> Subject: for the other node
		>
		> .
		< 250 …`)
	idle.say(t, "< * STATUS \"INBOX\" (MESSAGES 2 …)")

	if err := two.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	idle.say(t, "< * BYE Server shutting down.")
	if code := exitCode(t, two); code != 0 {
		t.Errorf("exit code after TERM is %d", code)
	}
	if err := one.Process.Signal(syscall.SIGHUP); err != nil {
		t.Fatal(err)
	}
	if code := exitCode(t, one); code != -int(syscall.SIGHUP) {
		t.Errorf("exit code after HUP is %d", code)
	}
}

// Version 0.16 has its listeners in the database, and users log in with their full
// address.
func TestProgramOf16(t *testing.T) {
	require.Long(t)
	if _, inside := netns.Enter(t); !inside {
		return
	}
	p := newHost(t)
	p.Need(t, "0.16")
	config := filepath.Join(p.dir, "config.json")
	if err := os.WriteFile(config, []byte(p.stores.Config16()), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := p.Prepare(config, "secret", []string{"FAKE_STORE=" + filepath.Join(p.dir, "store")}, func(now program.Settings) error {
		_, err := now.Create("x:Tracer", program.Object{"@type": "Stdout", "enable": true, "ansi": false})
		return errors.Join(err, prepare16(now))
	}); err != nil {
		t.Fatal(err)
	}
	node := p.run(p.dir, "env", "STALWART_HOSTNAME=mail-1.example.test", "STALWART_RECOVERY_ADMIN=admin:secret", p.Path, "--config", config)
	p.wait(netns.Hub + ":25")
	checkAnswers(t, on(netns.Hub), "ann@example.test", password16)
	if err := node.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	if code := exitCode(t, node); code != 0 {
		t.Errorf("exit code after TERM is %d", code)
	}
}

// password16 is strong enough for 0.16.
const password16 = "gondola-7-quartz-xylem"

// prepare16 creates the listeners of program.Listeners, and the account ann.
func prepare16(now program.Settings) error {
	var faults []error
	create := func(kind string, o program.Object) string {
		id, err := now.Create(kind, o)
		faults = append(faults, err)
		return id
	}
	for _, l := range []struct {
		name, protocol string
		port           int
	}{{"imap", "imap", 143}, {"imaps", "imap", 993}, {"smtp", "smtp", 25}, {"submission", "smtp", 587}, {"jmap", "http", 8080}, {"dav", "http", 8081}} {
		create("x:NetworkListener", program.Object{"name": l.name, "protocol": l.protocol, "useTls": true, "tlsImplicit": l.port == 993,
			"bind": program.Object{fmt.Sprintf("[::]:%d", l.port): true}})
	}
	domain := create("x:Domain", program.Object{"name": "example.test"})
	create("x:Account", program.Object{"@type": "User", "name": "ann", "domainId": domain,
		"credentials": program.Object{"0": program.Object{"@type": "Password", "secret": password16}}})
	refuse := func(listener, path string) program.Object {
		return program.Object{"if": fmt.Sprintf("listener == '%s' && starts_with(path, '%s')", listener, path), "then": "404"}
	}
	return errors.Join(append(faults,
		now.Update("x:SpamPyzor", "singleton", program.Object{"enable": false}),
		now.Update("x:Http", "singleton", program.Object{"allowedEndpoints": program.Object{
			"match": program.Object{"0": refuse("jmap", "/dav"), "1": refuse("dav", "/jmap")}, "else": "200"}}))...)
}
