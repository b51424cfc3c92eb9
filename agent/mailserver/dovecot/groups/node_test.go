package groups

import (
	"bufio"
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"roster/agent/daemon/command"
	"roster/agent/host/hosttool"
	"roster/agent/host/procfs"
	"roster/agent/mailserver/dovecot/doveconf"
	"roster/integration/rig/await"
	"roster/integration/rig/require"
	"roster/internal/users/usergroup"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

const (
	ann, bob = "ann@example.org", "bob@example.org"
	byName   = v1.Grouping_GROUPING_BY_NAME
	clientIP = "127.38.0.1"
)

var (
	all, none = usergroup.All(), usergroup.Set{}
	anns      = none.With(usergroup.Of(byName, ann))
	logins    = []string{"imap", "pop3", "sieve", "submission"}
	ports     = map[string]int{"imap": 1143, "pop3": 1110, "sieve": 1190, "submission": 1587, "lmtp": 1024}
	hosts     atomic.Int32
)

var is23 = sync.OnceValue(func() bool {
	version, _ := exec.Command("dovecot", "--version").Output()
	return strings.HasPrefix(string(version), series23)
})

// pick returns the text for the installed series.
func pick(for23, for24 string) string {
	if is23() {
		return for23
	}
	return for24
}

// db returns a section of the config. Its lines are separated by semicolons.
func db(kind, name, lines string) string {
	lines = strings.ReplaceAll(lines, "FILE", "driver = passwd-file;"+pick("args", "passwd_file_path")+" = DIR")
	return fmt.Sprintf("%s %s {\n%s\n}\n", kind, pick("", name), strings.ReplaceAll(lines, ";", "\n"))
}

const (
	goOn    = ";result_success = continue-ok"
	include = "!include DIR/roster.conf\n"
)

func passdb() string  { return db("passdb", "own", "FILE/users"+goOn) }
func userdb() string  { return db("userdb", "own", "FILE/users"+goOn) }
func correct() string { return passdb() + userdb() + include }

func static() string {
	return "driver = static;" + pick("args = uid=65534 gid=65534 home=DIR/mail/%u allow_all_users=yes",
		"static_allow_all_users = yes;fields {;uid = 65534;gid = 65534;home = DIR/mail/%{user};}")
}

// node is a real Dovecot at its own loopback address. Each has its own mail, which shows who saved it.
type node struct {
	*Server
	t              *testing.T
	dir, ip, relay string
	master         *exec.Cmd
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func eventually(t *testing.T, what string, is func() bool) {
	t.Helper()
	await.Within(t, 40*time.Second, 50*time.Millisecond, what, func() error {
		if !is() {
			return errors.New("it does not hold yet")
		}
		return nil
	})
}

func newNode(t *testing.T, config string) *node {
	require.Root(t)
	require.Processes(t)
	for _, program := range []string{"imap", "pop3", "managesieve", "submission", "lmtp"} {
		if hosttool.Stamp("/usr/lib/dovecot/"+program) == "" {
			t.Skipf("Dovecot's %s is not installed; run make setup", program)
		}
	}
	dir, err := os.MkdirTemp("/dev/shm", "dovecot")
	must(t, err)
	n := &node{t: t, dir: dir, ip: fmt.Sprintf("127.37.%d.%d", os.Getpid()%256, hosts.Add(1)%254+1), relay: relay(t)}
	t.Cleanup(func() {
		if strings.Contains(n.log(), "signal 11") || strings.Contains(n.log(), "Panic") {
			t.Error("a process of Dovecot crashed")
		}
		if log := n.log(); t.Failed() {
			t.Logf("log of %s:\n%s", n.ip, log[max(0, len(log)-1200):])
		}
		_ = os.RemoveAll(dir)
	})
	must(t, errors.Join(os.Chmod(dir, 0o755), os.Mkdir(dir+"/mail", 0o755), os.Chown(dir+"/mail", 65534, 65534)))
	must(t, exec.Command("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=mail", "-keyout", dir+"/key", "-out", dir+"/cert").Run())
	users := ""
	for _, user := range []string{ann, bob, "carl", "dora@a@b"} {
		users += fmt.Sprintf("%s:{PLAIN}pw:65534:65534::DIR/mail/%[1]s::userdb_uid=65534 userdb_gid=65534 userdb_home=DIR/mail/%[1]s\n", user)
	}
	n.put("users", users)
	n.put("empty", "")
	must(t, os.WriteFile(dir+"/password.conf", []byte("doveadm_password = secret\n"), 0o600))
	n.configure(config)
	n.Server = New(Config{
		Daemon:  &filev1.DaemonConfig{Process: &filev1.ProcessConfig{Argv: []string{"dovecot", "-F", "-c", dir + "/dovecot.conf"}}},
		Conf:    doveconf.New(dir+"/dovecot.conf", hosttool.With(command.Runner{})),
		Include: dir + "/roster.conf", Dir: dir + "/groups/dovecot", Address: n.ip + ":7430",
	})
	return n
}

// relay starts the SMTP server that submission needs, and returns its port.
func relay(t *testing.T) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	t.Cleanup(func() { _ = l.Close() })
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			go func() {
				_, _ = fmt.Fprint(conn, "220 relay\r\n")
				for lines := bufio.NewScanner(conn); lines.Scan(); {
					_, _ = fmt.Fprint(conn, "250 relay\r\n")
				}
				_ = conn.Close()
			}()
		}
	}()
	_, port, _ := net.SplitHostPort(l.Addr().String())
	return port
}

func (n *node) put(file, text string) {
	must(n.t, os.WriteFile(filepath.Join(n.dir, file), []byte(strings.ReplaceAll(text, "DIR", n.dir)), 0o644))
}

func (n *node) log() string {
	text, _ := os.ReadFile(n.dir + "/log")
	return string(text)
}

func (n *node) configure(config string) {
	text := pick("ssl_cert = <DIR/cert\nssl_key = <DIR/key\ndisable_plaintext_auth = no\nmail_location = maildir:~/Maildir\n",
		"dovecot_config_version = 2.4.1\ndovecot_storage_version = 2.4.1\nssl_server_cert_file = DIR/cert\nssl_server_key_file = DIR/key\n"+
			"auth_allow_cleartext = yes\nmail_driver = maildir\nmail_path = ~/Maildir\n")
	text += `base_dir = DIR/run
state_dir = DIR/state
log_path = DIR/log
protocols = imap pop3 lmtp sieve submission
login_trusted_networks = 127.37.0.0/16 ::1
!include_try DIR/password.conf
auth_failure_delay = 0
mail_max_userip_connections = 100
postmaster_address = postmaster@example.org
submission_relay_host = 127.0.0.1
service auth {
unix_listener auth-userdb {
user = nobody
}
}
namespace inbox {
inbox = yes
separator = .
}
`
	text += fmt.Sprintf("submission_relay_port = %s\nlisten = %s\nhostname = host-%[2]s\n", n.relay, n.ip)
	for _, p := range protocols[:5] {
		text += fmt.Sprintf("service %s {\ninet_listener %s {\nport = %d\n}\ninet_listener %[2]ss {\nport = 0\n}\n}\n", p.service, p.name, ports[p.name])
	}
	n.put("dovecot.conf", text+config)
}

func (n *node) verdict(peers ...string) verdict { return n.verify(n.t.Context(), peers) }

func (n *node) start() *node {
	n.t.Helper()
	_, err := n.find(n.t.Context())
	must(n.t, err)
	starts := strings.Count(n.log(), "starting up")
	cmd := exec.Command("dovecot", "-F", "-c", n.dir+"/dovecot.conf")
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	cmd.Stderr, err = os.OpenFile(n.dir+"/log", os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o666)
	must(n.t, err)
	n.spawn(cmd)
	n.master = cmd
	eventually(n.t, "Dovecot starts", func() bool { return strings.Count(n.log(), "starting up") > starts })
	return n
}

// spawn starts a process that ends with the test, as does its family.
func (n *node) spawn(cmd *exec.Cmd) procfs.ID {
	must(n.t, cmd.Start())
	id, err := procfs.Find(cmd.Process.Pid)
	must(n.t, err)
	n.t.Cleanup(func() {
		_ = id.Signal(syscall.SIGSTOP)
		for _, member := range id.Family() {
			_ = member.Signal(syscall.SIGKILL)
		}
		_ = cmd.Wait()
	})
	return id
}

func (n *node) reload() {
	was := hosttool.Stamp(n.dir + "/run/config")
	must(n.t, n.master.Process.Signal(syscall.SIGHUP))
	eventually(n.t, "Dovecot reloads", func() bool {
		if hosttool.Stamp(n.dir+"/run/config") == was {
			return false
		}
		_, err := ask(n.dir+"/run/auth-userdb", "VERSION\t1\t0\n", askWithin, func(string) bool { return true })
		return err == nil
	})
}

// child returns a process of this Dovecot.
func (n *node) child(name string) (found procfs.ID) {
	master, _ := procfs.Find(n.master.Process.Pid)
	eventually(n.t, name+" runs", func() bool {
		for _, found = range master.Family() {
			if found.Name() == name {
				return true
			}
		}
		return false
	})
	return found
}

func (n *node) own(groups usergroup.Set) *node {
	must(n.t, n.Own(n.t.Context(), byName, "", groups))
	return n
}

func (n *node) routeTo(owner *node, wait usergroup.Set) *node {
	routes := usergroup.Routes{By: byName, Wait: wait}
	for group := range routes.To {
		routes.To[group] = owner.cfg.Address
	}
	must(n.t, n.Route(n.t.Context(), routes))
	return n
}

// open calls Release for Ann's group.
func (n *node) open() usergroup.Set {
	open, err := n.Release(n.t.Context(), byName, anns)
	must(n.t, err)
	return open
}

func (n *node) awaitClosed() {
	n.t.Helper()
	began := time.Now()
	eventually(n.t, "Ann's group closes", func() bool { return n.open().And(anns).Empty() })
	n.t.Logf("closed after %v", time.Since(began))
}

func (n *node) doveadm(args ...string) *exec.Cmd {
	return exec.Command("doveadm", append([]string{"-c", n.dir + "/dovecot.conf"}, args...)...)
}

func (n *node) messages(user string) []string {
	files, _ := filepath.Glob(n.dir + "/mail/" + user + "/Maildir/[nc][eu][wr]/*")
	return files
}

type client struct {
	net.Conn
	lines *bufio.Reader
	// answer is the last one. It is empty if the connection has ended.
	answer string
}

var lastLine = regexp.MustCompile(`^(a |\* BYE|\+|-ERR|OK|NO|BYE|\d\d\d )`)

// say sends a line, unless it is empty, and reads the answer.
func (c *client) say(line string) *client {
	if line != "" {
		_, _ = fmt.Fprint(c, line+"\r\n")
	}
	for {
		var err error
		if c.answer, err = c.lines.ReadString('\n'); err != nil || lastLine.MatchString(c.answer) {
			return c
		}
	}
}

func (c *client) ok() bool { return regexp.MustCompile(`^(a OK|\+OK|OK|2\d\d)`).MatchString(c.answer) }

func (n *node) dial(protocol string) *client {
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(clientIP)}}
	conn, err := dialer.Dial("tcp", net.JoinHostPort(n.ip, strconv.Itoa(ports[protocol])))
	must(n.t, err)
	n.t.Cleanup(func() { _ = conn.Close() })
	must(n.t, conn.SetDeadline(time.Now().Add(time.Minute)))
	return &client{Conn: conn, lines: bufio.NewReader(conn)}
}

// login logs in. For LMTP, it names the recipient.
func (n *node) login(protocol, user, password string) *client {
	c := n.dial(protocol)
	plain := base64.StdEncoding.EncodeToString([]byte("\x00" + user + "\x00" + password))
	for _, line := range map[string][]string{
		"imap":       {"a AUTHENTICATE PLAIN " + plain},
		"pop3":       {"", "AUTH PLAIN " + plain},
		"sieve":      {"", `AUTHENTICATE "PLAIN" "` + plain + `"`},
		"submission": {"", "EHLO client", "AUTH PLAIN " + plain},
		"lmtp":       {"", "LHLO client", "MAIL FROM:<a@example.net>", "RCPT TO:<" + user + ">"},
	}[protocol] {
		c.say(line)
	}
	return c
}

func (n *node) mustLogin(protocol, user string) *client {
	n.t.Helper()
	c := n.login(protocol, user, "pw")
	if !c.ok() {
		n.t.Fatalf("%s for %s: %q", protocol, user, c.answer)
	}
	return c
}

func (c *client) deliver() bool { return c.say("DATA").say("Subject: hello\r\n\r\ntext\r\n.").ok() }
