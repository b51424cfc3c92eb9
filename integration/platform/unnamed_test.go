package platform

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"roster/integration/rig/accounts"
	"roster/integration/rig/await"
	"roster/integration/rig/platform"
	"roster/integration/rig/require"
	"roster/integration/rig/systemd"
)

// unnamedFaults are faults that no check knows by name. The list was written before any result was known, and
// before the part `clients` existed. Do not replace a line because Roster misses it.
var unnamedFaults = []row{
	// Postfix.
	{name: "policy-server-after-the-login-is-dead", fault: platform.Commands(
		"postconf -P submission/inet/smtpd_data_restrictions=check_policy_service,inet:127.0.0.1:10040; postfix reload",
		"postconf -PX submission/inet/smtpd_data_restrictions; postfix reload")},
	{name: "file-of-body-checks-is-missing", fault: setting("body_checks", "regexp:/etc/postfix/body_checks", "")},
	{name: "filter-before-the-queue-is-dead", fault: setting("smtpd_proxy_filter", "127.0.0.1:10024", "smtpd_proxy_options=speed_adjust")},
	{name: "policy-server-for-whole-messages-is-dead", fault: setting("smtpd_end_of_data_restrictions", "check_policy_service,inet:127.0.0.1:10031", "")},
	{name: "size-limit-is-written-in-megabytes", fault: setting("message_size_limit", "50", "")},

	// Dovecot.
	{name: "mail-plugin-is-not-installed", fault: dovecotSetting("protocol imap {\n mail_plugins = quota fts fts_flatcurve\n}")},
	{name: "passwd-file-is-missing", fault: platform.Missing("/etc/dovecot/passwords"), options: withPasswdFile},
	{name: "password-query-names-a-wrong-column", fault: platform.Commands(
		"sed -i 's/AND active/AND enabled/' $(grep -rl 'FROM users' /etc/dovecot); doveadm reload",
		"sed -i 's/AND enabled/AND active/' $(grep -rl 'FROM users' /etc/dovecot); doveadm reload")},
	{name: "memory-limit-of-imap-is-too-low", fault: dovecotSetting("service imap {\n vsz_limit = 4M\n}")},
	{name: "restore-gives-all-mailboxes-to-root", on: sharedDisk, fault: platform.Commands(
		"chown -R 0:0 /var/vmail/*/*/Maildir; chmod 700 /var/vmail/*/*/Maildir", "chown -R 5000:5000 /var/vmail/*/*/Maildir")},
}

// withPasswdFile takes the passwords from a file. The users stay in SQL.
var withPasswdFile = platform.Options{Configure: `cd /etc/dovecot
sed 's/$/:{PLAIN}` + accounts.Password + `/' "$SHARED/accounts.txt" >passwords
if dovecot --version | grep -q '^2\.3'; then
  sed -i '/^passdb {/,/^}/c passdb {\n driver = passwd-file\n args = /etc/dovecot/passwords\n}' local.conf
else
  sed -i '/^passdb sql {/,/^}/c passdb passwd-file {\n passwd_file_path = /etc/dovecot/passwords\n}' local.conf
fi`}

// dovecotSetting adds some lines to Dovecot's config.
func dovecotSetting(lines string) platform.Fault {
	return platform.Commands("cd /etc/dovecot; cp local.conf /run/local.conf; echo '"+lines+"' >>local.conf; doveadm reload",
		"cp /run/local.conf /etc/dovecot; doveadm reload")
}

func TestFaultsThatNoCheckKnowsMakeStatusNotOK(t *testing.T) {
	require.Slow(t)
	tryUnnamedFaults(t, "")
}

func TestFaultsThatNoCheckKnowsMakeStatusNotOKOnDebian13(t *testing.T) {
	require.Slow(t)
	require.Debian(t)
	tryUnnamedFaults(t, systemd.Install(t, "trixie", platform.Packages))
}

// tryUnnamedFaults prints how many faults make status not OK within a minute. root is that of platform.Options.
func tryUnnamedFaults(t *testing.T, root string) {
	// Each fault runs in a process of its own, and leaves a file here if it was seen in time.
	const variable = "ROSTER_TEST_SEEN_FAULTS"
	if os.Getenv(variable) == "" {
		t.Setenv(variable, t.TempDir())
		t.Cleanup(func() {
			seen, _ := os.ReadDir(os.Getenv(variable)) // it was made above
			t.Logf("%d of %d faults made status not OK within a minute", len(seen), len(unnamedFaults))
		})
	}
	for _, r := range unnamedFaults {
		t.Run(r.name, func(t *testing.T) {
			t.Parallel()
			r.options.Root = root
			if p := start(t, r.options); p != nil && p.seesWithinAMinute(r) {
				p.Must(os.WriteFile(filepath.Join(os.Getenv(variable), r.name), nil, 0o600))
			}
		})
	}
}

// seesWithinAMinute causes a fault on one host while clients come through the balancer, and then repairs it.
func (p *fixture) seesWithinAMinute(r row) bool {
	t := p.T
	p.serveSomeClients()
	repair := r.fault(p.Hosts[0])
	began, users := time.Now(), startClients(t, p.Client())
	var took time.Duration
	await.Within(t, platform.Bound, time.Second, "status is not OK", func() error {
		took = time.Since(began)
		return unless(p.StatusOK() != nil, "it is OK")
	})
	await.True(t, platform.Bound, "clients fail", func() bool { return users.failure() != nil })
	t.Logf("%s: after %.0f s, status is %v; closed: %v; clients get %q", r.name, took.Seconds(), p.StatusOK(), p.Closed(), users.failure())
	if closed := p.Closed()[p.Hosts[1].Name]; closed != nil && r.on == oneHost {
		t.Errorf("%s: the other host has closed %v", r.name, closed)
	}
	users.stop()
	repair()
	repaired := time.Now()
	await.Within(t, platform.Bound, time.Second, "all works after the repair", p.allWorks)
	t.Logf("%s: all works %.0f s after the repair", r.name, time.Since(repaired).Seconds())
	return took <= time.Minute
}
