package platform

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"roster/integration/rig/accounts"
	"roster/integration/rig/await"
	"roster/integration/rig/cluster"
	"roster/integration/rig/netns"
	"roster/integration/rig/platform"
	"roster/integration/rig/require"
)

// withMoreServices adds POP3 and Apache's WebDAV, and sends the mail for port 25 to the spam folder.
const withMoreServices = `
sed -i 's/^protocols = .*/& pop3/' /etc/dovecot/local.conf
echo '/^From: .*invalid/ PREPEND X-Junk: yes' >/etc/postfix/spam
echo 'header_checks = regexp:/etc/postfix/spam' >>/etc/postfix/main.cf

cd /etc/apache2
install -d -o www-data /var/vmail/dav /var/log/apache2
echo "` + probe + `:$(openssl passwd -apr1 ` + accounts.Password + `)" >passwords
a2enmod -q dav_fs ssl
echo "Listen 0.0.0.0:443" >ports.conf
cat >sites-available/000-default.conf <<END
<VirtualHost *:443>
  SSLEngine on
  SSLCertificateFile /etc/ssl/mail.pem
  SSLCertificateKeyFile /etc/ssl/mail.key
</VirtualHost>
Alias /dav /var/vmail/dav
<Location /dav>
  Dav On
  AuthType Basic
  AuthName files
  AuthUserFile /etc/apache2/passwords
  Require valid-user
</Location>
END
apache2ctl start
`

const (
	mailboxes = "services: [imap, pop3]"
	transfer  = "services: [smtp-inbound, submission, smtp-outbound]"
)

// models has the pools of each model for five nodes. POP3 stands in for JMAP, which Dovecot lacks.
var models = []struct {
	name  string
	pools []string
}{
	{"unified", []string{"all: true, services: [imap, pop3, webdav, smtp-inbound, submission, smtp-outbound]"}},
	{"paired", []string{"count: 2, " + mailboxes, "count: 1, services: [webdav]", "count: 2, " + transfer}},
	{"weighted", []string{"weight: 4, services: [imap]", "weight: 2, services: [pop3, webdav]", "weight: 4, " + transfer}},
	{"service-specific", []string{
		"count: 1, services: [imap]", "count: 1, services: [pop3]", "count: 1, services: [webdav]",
		"count: 1, services: [smtp-inbound]", "count: 1, services: [submission, smtp-outbound]",
	}},
	{"geographic", []string{
		"count: 1, where: {region: a}, " + mailboxes, "count: 1, where: {region: a}, " + transfer, "count: 1, where: {region: a}, services: [webdav]",
		"count: 1, where: {region: b}, " + mailboxes, "count: 1, where: {region: b}, " + transfer,
	}},
}

func (p *fixture) applyModel(name string, pools ...string) {
	p.T.Helper()
	text := "name: " + name + "\npolicy: {max_moving: 100%}\npools:\n"
	for i, pool := range pools {
		text += fmt.Sprintf("  - {name: pool-%d, %s}\n", i+1, pool)
	}
	p.Order(platform.Bound, "topology", "apply", "--yes", "--allow-stop", "-f", p.File(name+".yaml", text))
}

func TestVerifyPassesUnderEachModel(t *testing.T) {
	require.Slow(t)
	p := boot(t, platform.Options{Hosts: 5, Configure: withMoreServices})
	if p == nil {
		return
	}
	p.Adopt()
	for i, node := range p.Names() {
		p.CLI("node", "update", node, "--region", []string{"a", "b"}[i%2]).OK(t)
	}
	defer p.giveProbeMail()()
	for i, model := range models {
		p.applyModel(model.name, model.pools...)
		if i == 0 {
			p.Order(platform.Bound, append([]string{"node", "activate"}, p.Names()...)...)
		}
		p.Settled(2*platform.Bound, model.name)
		before := p.probesConnections()
		round := p.verify(accounts.Password)
		connections := p.probesConnections() - before
		t.Logf("%s: %d endpoints in %s, with %d connections", model.name, len(round.Results), round.Duration, connections)
		if round.code != 0 || connections > 2*len(round.Results) {
			t.Errorf("%s: %+v", model.name, round)
		}
	}
	if left, _ := filepath.Glob(filepath.Join(p.Shared, "store", "dav", "roster*")); len(left) > 0 {
		t.Errorf("these files are left: %v", left)
	}
}

// probesConnections counts the connections from the test's address in the logs. Each WebDAV session has one PUT.
func (p *fixture) probesConnections() int {
	return p.countInLogs("dovecot", "rip="+netns.Hub+",") +
		p.countInLogs("postfix", ": connect from unknown["+netns.Hub+"]") +
		p.countInLogs("apache2/other_vhosts_access", `"PUT `)
}

func TestVerifyIsNotFailedByGreylistingOrOtherRuns(t *testing.T) {
	require.Slow(t)
	p := start(t, platform.Options{Greylisting: true, Fail2ban: true})
	if p == nil {
		return
	}
	defer p.giveProbeMail()()
	killed := p.Background("killed", p.verifyCommand(accounts.Password)...)
	await.Within(t, platform.Bound, 10*time.Millisecond, "a test message is stored", func() error {
		if !strings.Contains(p.Hosts[0].Log("postfix"), "status=sent") {
			return fmt.Errorf("the run says: %s", killed.Output())
		}
		return nil
	})
	killed.Kill()
	t.Logf("the killed run has left %d messages", len(p.probesMail())-2)

	for range 10 {
		second := p.Background("second", p.verifyCommand(accounts.Password)...)
		round := p.verify(accounts.Password)
		awaitEnd(t, second)
		want := []string{"mail-1 smtp-inbound not_tried send", "mail-2 smtp-inbound not_tried send", "lb smtp-inbound not_tried send"}
		if !slices.Equal(round.others(), want) || round.code != 1 || second.ExitCode() != 1 {
			t.Fatalf("%+v\n%s", round, second.Output())
		}
	}
}

func awaitEnd(t *testing.T, process *cluster.Process) {
	t.Helper()
	await.True(t, 4*platform.Bound, "the command ends", func() bool { return !process.Running() })
}
