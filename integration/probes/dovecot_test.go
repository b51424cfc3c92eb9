package probes_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"roster/agent/health/check"
	"roster/agent/health/probe"
	"roster/client/identity"
	"roster/integration/rig/await"
	"roster/integration/rig/loopback"
	"roster/integration/rig/require"
	v1 "roster/proto/roster/v1"
)

// dovecotConfig serves three protocols, each with and without TLS from the start.
// Ports behind a balancer expect the PROXY protocol.
const dovecotConfig = `
base_dir = DIR/run
state_dir = DIR/state
instance_name = probes
protocols = imap pop3 sieve
listen = 127.0.0.1
log_path = DIR/log
ssl = yes
ssl_cert = <DIR/cert
ssl_key = <DIR/key
disable_plaintext_auth = yes
login_trusted_networks =
haproxy_trusted_networks = 127.0.0.0/8
mail_location = maildir:DIR/mail/%u
first_valid_uid = 0
default_internal_user = nobody
default_internal_group = nogroup
default_login_user = nobody
passdb {
  driver = checkpassword
  args = DIR/verify
}
userdb {
  driver = static
  args = uid=nobody gid=nogroup home=DIR/mail/%u
}
service anvil {
  chroot =
}
service stats {
  chroot =
}
service imap-login {
  chroot =
  inet_listener imap {
    port = IMAP
  }
  inet_listener imaps {
    port = SECURE
    ssl = yes
  }
  inet_listener proxied {
    port = PROXIED
    haproxy = yes
  }
}
service pop3-login {
  chroot =
  inet_listener pop3 {
    port = POP3
  }
  inet_listener pop3s {
    port = 0
  }
}
service managesieve-login {
  chroot =
  inet_listener sieve {
    port = SIEVE
  }
}
`

// dovecotVerify is a script that knows one user. If the file `away` exists, the script
// fails as if it could not reach its user database.
const dovecotVerify = `#!/bin/sh
[ -e DIR/away ] && exit 111
case "$(tr '\0' ' ' <&3)" in
"ann right "*) ;;
*) exit 1 ;;
esac
USER=ann HOME=DIR/mail/ann
export USER HOME
exec "$@"
`

// server is a running server and its ports by name.
type server struct {
	dir   string
	ports map[string]int
}

func (s server) endpoint(service, port string, way v1.Tls) *v1.Endpoint {
	return &v1.Endpoint{Service: service, Host: loopback.Host, Port: uint32(s.ports[port]), Tls: way}
}

func startDovecot(t *testing.T) server {
	t.Helper()
	require.Daemons(t)
	for _, login := range []string{"pop3-login", "managesieve-login"} {
		if _, err := os.Stat("/usr/lib/dovecot/" + login); err != nil {
			t.Skipf("Dovecot has no %s here", login)
		}
	}
	d, values := newServer(t, "IMAP", "SECURE", "PROXIED", "POP3", "SIEVE")
	d.write(t, "dovecot.conf", values.Replace(dovecotConfig))
	d.write(t, "verify", values.Replace(dovecotVerify))
	must(t, os.Chmod(filepath.Join(d.dir, "verify"), 0o755))
	must(t, os.Mkdir(filepath.Join(d.dir, "mail"), 0o777))
	must(t, os.Chmod(filepath.Join(d.dir, "mail"), 0o777))
	run(t, d.dir, "dovecot", "-F", "-c", filepath.Join(d.dir, "dovecot.conf"))
	await.Within(t, time.Minute, 20*time.Millisecond, "Dovecot answers", func() error {
		return new(probe.Prober).Check(t.Context(), d.endpoint("imap", "IMAP", v1.Tls_TLS_NONE))
	})
	return d
}

// newServer creates a folder with a certificate. The replacer inserts that folder and
// the ports.
func newServer(t *testing.T, ports ...string) (server, *strings.Replacer) {
	t.Helper()
	s := server{loopback.Dir(t), map[string]int{}}
	authority, err := identity.NewAuthority("test", time.Hour)
	must(t, err)
	certificate, err := authority.Issue(identity.Member, "mail", identity.Issue{})
	must(t, err)
	s.write(t, "cert", string(certificate.CertPEM))
	s.write(t, "key", string(certificate.KeyPEM))
	replace := []string{"DIR", s.dir}
	for i, port := range loopback.Ports(t, len(ports)) {
		s.ports[ports[i]] = port
		replace = append(replace, ports[i], fmt.Sprint(port))
	}
	return s, strings.NewReplacer(replace...)
}

func (s server) write(t *testing.T, name, text string) {
	t.Helper()
	must(t, os.WriteFile(filepath.Join(s.dir, name), []byte(text), 0o644))
}

// run starts a daemon that ends with the test.
func run(t *testing.T, dir, program string, args ...string) {
	t.Helper()
	cmd := exec.Command(program, args...)
	output, err := os.Create(filepath.Join(dir, "output"))
	must(t, err)
	cmd.Stdout, cmd.Stderr = output, output
	must(t, cmd.Start())
	_ = output.Close()
	t.Cleanup(func() {
		_ = cmd.Process.Signal(syscall.SIGTERM)
		_ = cmd.Wait() // only its end matters
		if t.Failed() {
			for _, name := range []string{"output", "log"} {
				text, _ := os.ReadFile(filepath.Join(dir, name))
				t.Logf("%s of %s:\n%s", name, program, text)
			}
		}
	})
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestProbesUnderstandDovecot(t *testing.T) {
	require.Real(t)
	d := startDovecot(t)
	const none, starttls, implicit = v1.Tls_TLS_NONE, v1.Tls_TLS_STARTTLS, v1.Tls_TLS_IMPLICIT
	t.Run("it closes a connection that lacks its header", func(t *testing.T) {
		t.Parallel()
		if err := new(probe.Prober).Check(t.Context(), d.endpoint("imap", "PROXIED", none)); err == nil || errors.Is(err, probe.ErrTimeout) {
			t.Errorf("check: %v", err)
		}
	})
	for _, c := range []struct {
		service, port string
		configured    v1.Tls
		proxy         v1.ProxyProtocol
		right         v1.Tls // 0: the setting is right
	}{
		{"imap", "IMAP", none, 0, 0},
		{"imap", "IMAP", starttls, 0, 0},
		{"imap", "IMAP", implicit, 0, starttls},
		{"imap", "SECURE", implicit, 0, 0},
		{"imap", "SECURE", none, 0, implicit},
		{"imap", "SECURE", starttls, 0, implicit},
		{"imap", "PROXIED", none, v1.ProxyProtocol_PROXY_PROTOCOL_V1, 0},
		{"imap", "PROXIED", starttls, v1.ProxyProtocol_PROXY_PROTOCOL_V2, 0},
		{"pop3", "POP3", none, 0, 0},
		{"pop3", "POP3", starttls, 0, 0},
		{"pop3", "POP3", implicit, 0, starttls},
		{"managesieve", "SIEVE", none, 0, 0},
		{"managesieve", "SIEVE", starttls, 0, 0},
		{"managesieve", "SIEVE", implicit, 0, starttls},
	} {
		t.Run(fmt.Sprintf("%s at %s, %s, %s", c.service, c.port, c.configured, c.proxy), func(t *testing.T) {
			t.Parallel()
			endpoint := d.endpoint(c.service, c.port, c.configured)
			endpoint.ProxyProtocol = c.proxy
			err := new(probe.Prober).Check(t.Context(), endpoint)
			wrong := new(probe.TLSError)
			if c.right == 0 && err != nil || c.right != 0 && (!errors.As(err, &wrong) || wrong.Right != c.right) {
				t.Errorf("check: %v", err)
			}
		})
	}
	t.Run("without the header that the port expects", func(t *testing.T) {
		t.Parallel()
		if err := new(probe.Prober).Check(t.Context(), d.endpoint("imap", "PROXIED", none)); err == nil || !strings.Contains(err.Error(), "proxy_protocol") {
			t.Errorf("check: %v", err)
		}
	})
}

func TestChecksLogInAtDovecot(t *testing.T) {
	require.Long(t)
	d := startDovecot(t)
	for _, service := range []struct{ name, port string }{{"imap", "IMAP"}, {"pop3", "POP3"}} {
		t.Run(service.name, func(t *testing.T) {
			d.write(t, "word", "right\n")
			c, err := check.New(check.Config{User: "ann", PasswordFile: filepath.Join(d.dir, "word"), Interval: 50 * time.Millisecond},
				[]*v1.ServiceClaim{{Name: service.name, Endpoints: []*v1.Endpoint{d.endpoint(service.name, service.port, v1.Tls_TLS_NONE)}}})
			must(t, err)
			ctx, cancel := context.WithCancel(t.Context())
			ended := make(chan error, 1)
			go func() { ended <- c.Run(ctx) }()
			defer func() { cancel(); <-ended }()
			becomes := func(want check.Status) {
				t.Helper()
				await.Within(t, time.Minute, 20*time.Millisecond, "the check says "+want.String(), func() error {
					if s := c.State(); s.Status != want {
						return fmt.Errorf("it says %s: %w", s.Status, s.Err)
					}
					return nil
				})
			}
			becomes(check.Works)
			// The server still sends its greeting, but it cannot look up its users.
			d.write(t, "away", "")
			becomes(check.Fails)
			must(t, os.Remove(filepath.Join(d.dir, "away")))
			becomes(check.Works)
			d.write(t, "word", "wrong\n")
			becomes(check.Misconfigured)
			d.write(t, "word", "right\n")
			becomes(check.Works)
		})
	}
}
