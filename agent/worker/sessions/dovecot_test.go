package sessions

import (
	"bufio"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"roster/agent/mailserver/dovecot"
	"roster/integration/rig/await"
	"roster/integration/rig/loopback"
	"roster/integration/rig/require"
)

const dovecotConfig = `
base_dir = DIR/run
state_dir = DIR/state
log_path = DIR/log
protocols = imap
listen = 127.0.0.1
haproxy_trusted_networks = 127.0.0.1
remote 192.0.2.3 {
  imap_idle_notify_interval = 2s
}
first_valid_uid = 0
mail_uid = nobody
mail_gid = nogroup
default_internal_user = nobody
default_internal_group = nogroup
default_login_user = nobody
service anvil {
  chroot =
}
service imap-login {
  chroot =
  %s
  inet_listener imap {
    port = %d
    haproxy = yes
  }
  inet_listener imaps {
    port = %d
    haproxy = yes
  }
}
`

const (
	dovecot23 = `
ssl_cert = <DIR/cert
ssl_key = <DIR/key
disable_plaintext_auth = no
mail_location = maildir:DIR/mail/%u
passdb {
  driver = static
  args = password=word
}
`
	dovecot24 = `dovecot_config_version = 2.4.0
dovecot_storage_version = 2.4.0
ssl_server_cert_file = DIR/cert
ssl_server_key_file = DIR/key
auth_allow_cleartext = yes
mail_driver = maildir
mail_path = DIR/mail/%{user}
passdb static {
  password = word
}
`
)

// startDovecot runs the installed Dovecot, and returns its plain port and its TLS port. Both
// expect a PROXY header. With shared, one login process holds all TLS connections.
func startDovecot(t *testing.T, dir string, shared bool, more ...string) []int {
	ports := loopback.Ports(t, 2)
	version, err := exec.Command("dovecot", "--version").Output()
	must(t, err)
	config, login := dovecot24, "restart_request_count = unlimited"
	if strings.HasPrefix(string(version), "2.3") {
		config, login = dovecot23, "service_count = 0"
	}
	if !shared {
		login = ""
	}
	config = strings.ReplaceAll(config+fmt.Sprintf(dovecotConfig, login, ports[0], ports[1])+strings.Join(more, "\n"), "DIR", dir)
	must(t, os.WriteFile(filepath.Join(dir, "config"), []byte(config), 0o644))
	prepare := exec.Command("sh", "-c", "chmod 755 . && mkdir -m 1777 mail && "+
		"openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=test -keyout key -out cert")
	prepare.Dir = dir
	must(t, prepare.Run())
	cmd := exec.Command("dovecot", "-F", "-c", filepath.Join(dir, "config"))
	cmd.Stderr, cmd.SysProcAttr = os.Stderr, &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	must(t, cmd.Start())
	t.Cleanup(func() {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL)
		_ = cmd.Wait()
		if log, _ := os.ReadFile(filepath.Join(dir, "log")); t.Failed() {
			t.Logf("Dovecot %s%s", version, log)
		}
	})
	await.True(t, bound, "Dovecot listens", func() bool {
		conn, err := net.Dial("tcp", loopback.Address(ports[1]))
		return err == nil && conn.Close() == nil
	})
	return ports
}

// client is an IMAP session.
type client struct {
	net.Conn
	ended, goodbye atomic.Bool
}

// connect logs in, and sends a last command.
func connect(t *testing.T, port int, encrypted bool, user, last string) *client {
	conn, err := net.Dial("tcp", loopback.Address(port))
	must(t, err)
	fmt.Fprintf(conn, "PROXY TCP4 192.0.2.%d 192.0.2.1 40000 143\r\n", len(user))
	if encrypted {
		conn = tls.Client(conn, &tls.Config{InsecureSkipVerify: true})
	}
	t.Cleanup(func() { conn.Close() })
	in, steps := bufio.NewReader(conn), [][2]string{{"", "* OK"}, {"a LOGIN " + user + " word\r\n", "a OK"}, {"b SELECT INBOX\r\n", "b OK"}, {last + "\r\n", "+ "}}
	must(t, conn.SetDeadline(time.Now().Add(2*bound)))
	for _, step := range steps {
		fmt.Fprint(conn, step[0])
		for line := ""; !strings.HasPrefix(line, step[1]); {
			line, err = in.ReadString('\n')
			must(t, err)
		}
	}
	c := &client{Conn: conn}
	go func() {
		text, _ := io.ReadAll(in)
		c.goodbye.Store(strings.Contains(string(text), "* BYE"))
		c.ended.Store(true)
	}()
	return c
}

// Users with three letters get "* OK Still here" more often than sessions must be quiet.
func TestDovecotSaysGoodbyeToUsersWithoutABusySession(t *testing.T) {
	require.Long(t)
	require.Daemons(t)
	t.Parallel()
	for name, c := range map[string]struct{ encrypted, shared bool }{"plain": {}, "TLS": {true, false}, "TLS in one login process": {true, true}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := loopback.Dir(t)
			ports := startDovecot(t, dir, c.shared)
			port := ports[0]
			if c.encrypted {
				port = ports[1]
			}
			const idle, upload = "c IDLE", "c APPEND INBOX {1000000}"
			open := func(user, last string) *client { return connect(t, port, c.encrypted, user, last) }
			quiet := []*client{open("ann", idle), open("ann", idle), open("dora", idle), open("dora", idle)}
			busy, ofBusyUser := open("ben", upload), open("ben", idle)
			// This session waits for a lock, and both sides mostly send their last data in one tick.
			locked, lock := open("cem", "c APPEND INBOX {4}"), filepath.Join(dir, "mail", "cem", "dovecot-uidlist.lock")
			must(t, os.WriteFile(lock, nil, 0o644))
			fmt.Fprint(locked, "text\r\n")

			d := &Ender{Server: dovecot.Sessions, Idle: 3 * time.Second}
			until := func(what string, uploads bool, all ...*client) {
				await.Within(t, bound, 200*time.Millisecond, what, func() error {
					if uploads {
						fmt.Fprint(busy, "a line\r\n")
					}
					must(t, d.Look(t.Context(), endpointsAt(ports...)))
					must(t, d.EndQuiet(len(d.sessions), unsupported))
					for _, one := range all {
						if !one.ended.Load() {
							return errors.New("one is open")
						}
					}
					return nil
				})
			}
			until("quiet sessions end", true, quiet...)
			// The upload now waits for an answer. Its user's other session has long been quiet.
			began := time.Now()
			await.Within(t, bound, 200*time.Millisecond, "the upload has stood still", func() error {
				if until("one round", false); time.Since(began) < d.Idle+time.Second {
					return errors.New("not yet")
				}
				return nil
			})
			for name, one := range map[string]*client{"the upload": busy, "the other session of its user": ofBusyUser, "the one that waits for a lock": locked} {
				if one.ended.Load() {
					t.Fatalf("%s has ended", name)
				}
			}
			for _, p := range d.family.processes { // one that waits for a lock would end only later
				if p.user == "cem" && !p.kicked.IsZero() {
					t.Error("the process that waits for a lock was signalled")
				}
			}
			must(t, os.Remove(lock))
			busy.Close()
			until("the last sessions end", false, ofBusyUser, locked)
			for i, one := range append(quiet, ofBusyUser, locked) {
				if !one.goodbye.Load() {
					t.Errorf("session %d got no BYE", i)
				}
			}
		})
	}
}

func TestASickDovecotSaysGoodbyeUnlessItHangs(t *testing.T) {
	require.Real(t)
	require.Daemons(t)
	t.Parallel()
	ports := startDovecot(t, loopback.Dir(t), false)
	works, hangs := connect(t, ports[1], true, "dora", "c IDLE"), connect(t, ports[0], false, "emil", "c IDLE")
	remote := &Ender{Server: dovecot.Sessions, Remote: true}
	must(t, remote.EndAll(t.Context(), endpointsAt(ports...), 2, 0, unsupported)) // it keeps the sessions of this host
	d := &Ender{Server: dovecot.Sessions}
	await.True(t, bound, "Dovecot lists both sessions", func() bool {
		must(t, d.Look(t.Context(), endpointsAt(ports...)))
		return len(d.family.processes) == 2
	})
	for _, p := range d.family.processes {
		if p.user == "emil" {
			must(t, p.id.Signal(syscall.SIGSTOP))
			t.Cleanup(func() { _ = p.id.Signal(syscall.SIGKILL) })
		}
	}
	await.Within(t, bound, 500*time.Millisecond, "both sessions end", func() error {
		if works.ended.Load() && hangs.ended.Load() {
			return nil
		}
		return errors.Join(errors.New("one is open"), d.EndAll(t.Context(), endpointsAt(ports...), 1, time.Second, unsupported))
	})
	if !works.goodbye.Load() {
		t.Error("the session got no BYE")
	}
}
