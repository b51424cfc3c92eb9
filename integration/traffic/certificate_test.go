package traffic

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"roster/integration/rig/cluster"
	"roster/integration/rig/daemons"
	"roster/integration/rig/haproxy"
	"roster/integration/rig/netns"
	"roster/integration/rig/renewal"
	"roster/integration/rig/require"
	"roster/integration/rig/testcert"
	"roster/integration/rig/testmail"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// usual gives Dovecot the check of its preset, and both daemons the gate.
func usual(imap, smtp *filev1.DaemonConfig) {
	imap.Name, imap.Preset, imap.Check, imap.Process.Apply = "dovecot", "dovecot", nil, nil
	smtp.ChangeMode, smtp.Process.Apply, smtp.Process.Prepare = v1.ChangeMode_CHANGE_MODE_GATE, nil, smtp.GetProcess().GetPrepare()[1:]
}

// withTLS gives both daemons the certificate in a folder. The agent must find the files itself.
func (s *fixture) withTLS(dir string) func(imap, smtp *filev1.DaemonConfig) {
	return func(imap, smtp *filev1.DaemonConfig) {
		certificate, key := testcert.New(testcert.Month).Write(dir)
		path := imap.GetProcess().GetArgv()[3]
		text, err := os.ReadFile(path)
		must(s.t, err)
		must(s.t, os.WriteFile(path, fmt.Appendf(text, "ssl = yes\nssl_cert = <%s\nssl_key = <%s\n", certificate, key), 0o644))
		must(s.t, exec.Command("postconf", "-c", smtp.GetProcess().GetEnv()["MAIL_CONFIG"],
			"smtpd_tls_security_level=may", "smtpd_tls_chain_files="+key+","+certificate).Run())
		smtp.Name, smtp.Preset = "postfix", "postfix"
		imap.UserProxy = true // a shared store needs this without `users`
		for _, d := range []*filev1.DaemonConfig{imap, smtp} {
			d.Services[0].Endpoints[0].Tls = v1.Tls_TLS_STARTTLS
		}
	}
}

func loginWithTLS(t *testing.T, address string) *testmail.IMAP {
	session := testmail.Hold(t, address)
	must(t, session.StartTLS(testmail.AnyCertificate()))
	must(t, session.Login("ann", daemons.Password))
	return session
}

func TestCertificatesOfDovecotAndPostfixExpireAndAreRenewed(t *testing.T) {
	require.Real(t)
	s := newFixture(t)
	if s == nil {
		return
	}
	var nodes []renewal.Node
	for _, id := range []string{"mail-1", "mail-2", "mail-3"} {
		dir := filepath.Join(s.Dir, id+"-tls")
		nodes = append(nodes, renewal.Node{ID: id, Address: s.add("a", usual, s.withTLS(dir)).host.Address, Dir: dir})
	}
	s.apply("tls", "{name: all, services: [imap, smtp-inbound], count: 2}")
	proxy := haproxy.Follow(t, s.Background, haproxy.AsRendered, haproxy.NoHeader, "--bind", netns.Hub)
	renewal.Site{
		Cluster: s.Cluster, First: nodes[0], Second: nodes[1], Spare: nodes[2], Daemons: []string{"dovecot", "postfix"},
		Idle: loginWithTLS(t, nodes[0].Address+":143"),
		Expired: func() {
			proxy.Await("imap", "mail-2")
			proxy.Await("smtp-inbound", "mail-1", "mail-2")
			if r := s.CLI("node", "ok-to-stop", "mail-2"); r.Code == 0 {
				t.Errorf("the last valid certificate may stop: %s", r)
			}
			argv := s.nodes[0].host.Argv(cluster.Binary(t), "agent", "check", "--config", filepath.Join(s.Dir, "mail-1.yaml"))
			if text, err := exec.Command(argv[0], argv[1:]...).CombinedOutput(); err == nil {
				t.Errorf("agent check passes: %s", text)
			}
		},
	}.Run(t)
}
