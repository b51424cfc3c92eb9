package known

import (
	"crypto/x509"
	"fmt"
	"maps"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"roster/agent/daemon"
	"roster/agent/health/probe"
	"roster/agent/host/hosttool"
	"roster/agent/mailserver"
	"roster/agent/watch/mailcert"
	"roster/integration/rig/await"
	"roster/integration/rig/discovertest"
	"roster/integration/rig/loopback"
	"roster/integration/rig/require"
	"roster/integration/rig/testcert"
	"roster/internal/slice"
	"roster/proto/reasons"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

const dovecotWithThree = `base_dir = DIR/run
state_dir = DIR/state
log_path = DIR/log
protocols = imap
listen = 127.0.0.1
shutdown_clients = no
passdb {
  driver = static
}
service imap-login {
  inet_listener imap {
    port = PORT
  }
  inet_listener imaps {
    port = 0
  }
}
ssl_cert = <DIR/rsa/certificate.pem
ssl_key = <DIR/rsa/key.pem
ssl_alt_cert = <DIR/ecdsa/certificate.pem
ssl_alt_key = <DIR/ecdsa/key.pem
local_name other.test {
  ssl_cert = <DIR/named/certificate.pem
  ssl_key = <DIR/named/key.pem
}`

const postfixWithThree = `compatibility_level = 3.6
myhostname = mail.test
queue_directory = DIR/queue
data_directory = DIR/queue/data
alias_maps =
local_recipient_maps =
inet_protocols = ipv4
smtpd_peername_lookup = no
smtpd_tls_security_level = may
default_process_limit = 1
tls_server_sni_maps = texthash:DIR/sni
`

// site is a real daemon with the certificates rsa, ecdsa and named.
type site struct {
	t        *testing.T
	dir      string
	endpoint *v1.Endpoint
	config   *filev1.DaemonConfig
}

func (s site) write(name, text string) string {
	text = strings.NewReplacer("DIR", s.dir, "PORT", fmt.Sprint(s.endpoint.GetPort())).Replace(text)
	return discovertest.Write(s.t, s.dir, name, text)
}

func (s site) start(preset, service string, argv ...string) {
	s.config.Preset, s.config.Process, s.endpoint.Service = preset, &filev1.ProcessConfig{Argv: argv}, service
	cmd := exec.Command(argv[0], argv[1:]...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGTERM}
	if err := cmd.Start(); err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() {
		_ = cmd.Process.Signal(syscall.SIGTERM)
		_ = cmd.Wait()
	})
}

func (s site) startDovecot() {
	config := dovecotWithThree
	if !strings.HasPrefix(hosttool.Output("dovecot", "--version"), "2.3") {
		in24 := strings.NewReplacer("ssl_", "ssl_server_", " = <", "_file = ", "passdb {", "passdb static {")
		config = "dovecot_config_version = 2.4.1\ndovecot_storage_version = 2.4.1\n" + in24.Replace(config)
	}
	s.start("dovecot", "imap", "dovecot", "-F", "-c", s.write("dovecot.conf", config))
}

func (s site) startPostfix(main, options string) {
	s.write("main.cf", postfixWithThree+main)
	s.write("sni", "# a customer\nother.test DIR/named/key.pem,\n  DIR/named/certificate.pem")
	s.write("master.cf", "127.0.0.1:PORT inet n - n - - smtpd "+options+"\ntlsmgr unix - - n - 1 tlsmgr\nanvil unix - - n - 1 anvil")
	prepare := exec.Command("sh", "-ec", "chmod 755 .; mkdir -p queue/pid; cd queue; install -d -o postfix active data incoming private public")
	if prepare.Dir = s.dir; prepare.Run() != nil {
		s.t.Fatal("cannot prepare", s.dir)
	}
	s.start("postfix", "submission", "/usr/lib/postfix/sbin/master", "-c", s.dir)
}

func (s site) daemon() mailcert.Daemon {
	of := mailserver.Daemon{Config: s.config, Spec: daemon.Spec{Dir: s.dir}}
	d := mailcert.Daemon{Config: s.config, Runner: of.Runner()}
	d.Source, _ = mailserver.As[mailcert.Source](Server(of))
	d.Reloader, _ = mailserver.As[mailcert.Reloader](Server(of))
	return d
}

func (s site) reload() {
	if err := s.daemon().Reloader.ReloadCertificate(s.t.Context()); err != nil {
		s.t.Fatal(err)
	}
}

// findings are the codes of the reasons for each certificate.
type findings = map[string][]string

// expect waits until a new watch has these findings, and this value for the service.
func (s site) expect(what string, validity v1.Validity, want findings) {
	s.t.Helper()
	endpoints, prober := []*v1.Endpoint{s.endpoint}, &probe.Prober{ServerName: s.config.GetCertificateName()}
	await.Within(s.t, 30*time.Second, 200*time.Millisecond, what, func() error {
		var all []*v1.MailCertificate
		w := mailcert.New(mailcert.Config{
			Endpoints: endpoints, Chain: prober.Chain, Daemon: s.daemon(), ProbedWithin: time.Hour,
			Report: func(is []*v1.MailCertificate) { all = is },
		})
		prober.OnHandshake = w.Saw
		if err := prober.Check(s.t.Context(), s.endpoint); err != nil {
			return err
		}
		w.Once(s.t.Context())
		got := findings{}
		for _, c := range all {
			if why := reasons.OfCertificate(c, "", ""); len(why) > 0 || c.GetFromFile() || c.GetFile() == "" {
				got[filepath.Base(filepath.Dir(c.GetFile()))] = slice.Map(why, (*v1.Reason).GetCode)
			}
		}
		isOtherName := func(c *v1.MailCertificate) bool {
			return c.GetValidity().Refused() && strings.Contains(c.GetFile(), "/named/")
		}
		if i := slices.IndexFunc(all, isOtherName); i >= 0 && validity.Accepted() && !all[i].GetNeverValid() {
			return fmt.Errorf("members cannot tell that the service ignores %v", all[i])
		}
		if !maps.EqualFunc(got, want, slices.Equal) || mailcert.OfService(&v1.ServiceClaim{Endpoints: endpoints}, all) != validity {
			return fmt.Errorf("%v", all)
		}
		return nil
	})
}

func TestEachCertificateOfARealDaemonIsComparedWithItsOwnFile(t *testing.T) {
	require.Real(t)
	require.Daemons(t)
	const valid, expired, month = v1.Validity_VALIDITY_VALID, v1.Validity_VALIDITY_EXPIRED, testcert.Month
	const ends, newer, broken = reasons.MailCertificate, reasons.MailCertificateOld, reasons.MailCertificateFile
	root := testcert.Pair{}.Authority("root", 9*month)
	roots, _ := root.Write(t.TempDir())
	t.Setenv("SSL_CERT_FILE", roots)
	public := root.Authority("public", 8*month)
	for name, start := range map[string]func(site){
		"Dovecot": site.startDovecot,
		"Postfix with chain files": func(s site) {
			s.startPostfix("smtpd_tls_chain_files = DIR/rsa/key.pem DIR/rsa/certificate.pem DIR/ecdsa/key.pem DIR/ecdsa/certificate.pem", "")
		},
		"Postfix with options": func(s site) {
			s.startPostfix("smtpd_tls_cert_file = DIR/rsa/certificate.pem\nsmtpd_tls_key_file = DIR/rsa/key.pem",
				"-o smtpd_tls_eccert_file=DIR/ecdsa/certificate.pem -o smtpd_tls_eckey_file=DIR/ecdsa/key.pem")
		},
	} {
		t.Run(name, func(t *testing.T) {
			endpoint := &v1.Endpoint{Host: "127.0.0.1", Port: uint32(loopback.Ports(t, 1)[0]), Tls: v1.Tls_TLS_STARTTLS}
			s := site{t, loopback.Dir(t), endpoint, &filev1.DaemonConfig{}}
			public.Issue(x509.RSA, month).Write(s.dir + "/rsa")
			public.Issue(x509.ECDSA, -time.Hour).Write(s.dir + "/ecdsa")
			public.Issue(x509.RSA, -time.Hour, "other.test").Write(s.dir + "/named")
			start(s)
			s.expect("two have expired", expired, findings{"ecdsa": {ends}, "named": {ends}})

			public.Issue(x509.ECDSA, 2*month).Write(s.dir + "/ecdsa")
			s.expect("one is renewed", expired, findings{"ecdsa": {ends, newer}, "named": {ends}})
			s.reload()
			s.expect("it is loaded, and the other name was never valid", valid, findings{"named": {ends}})
			s.config.CertificateName = "mail.test"
			s.expect("a name that clients do not dial only warns", valid, findings{"named": {ends}})

			renewed := public.Issue(x509.RSA, month/2, "other.test")
			renewed.Alone().Write(s.dir + "/named")
			s.expect("its renewal has no chain", valid, findings{"named": {ends, broken}})
			renewed.Write(s.dir + "/named")
			s.reload()
			for _, s.config.CertificateName = range []string{"", "other.test"} {
				s.expect("all are valid", valid, nil)
			}
		})
	}
}

func TestAnIndexedTableOfPostfixNeedsPostmapAndNoReload(t *testing.T) {
	require.Real(t)
	require.Daemons(t)
	endpoint := &v1.Endpoint{Host: "127.0.0.1", Port: uint32(loopback.Ports(t, 1)[0]), Tls: v1.Tls_TLS_STARTTLS}
	s := site{t, loopback.Dir(t), endpoint, &filev1.DaemonConfig{}}
	testcert.New(testcert.Month).Write(s.dir + "/ecdsa")
	testcert.New(testcert.Month, "other.test").Write(s.dir + "/named")
	s.startPostfix("smtpd_tls_chain_files = DIR/ecdsa/key.pem DIR/ecdsa/certificate.pem", "-o tls_server_sni_maps=hash:DIR/sni")
	for _, left := range []time.Duration{2 * testcert.Month, 3 * testcert.Month} {
		hosttool.Output("postmap", "-c", s.dir, "-F", "hash:"+s.dir+"/sni")
		s.expect("the table has the file", v1.Validity_VALIDITY_VALID, nil)
		testcert.New(left, "other.test").Write(s.dir + "/named")
		s.reload()
		s.expect("the file is newer", v1.Validity_VALIDITY_VALID, findings{"named": {reasons.MailCertificateOld}})
	}
}
