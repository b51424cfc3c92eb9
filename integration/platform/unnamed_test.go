package platform

import (
	"testing"
	"time"

	"roster/integration/rig/accounts"
	"roster/integration/rig/await"
	"roster/integration/rig/platform"
	"roster/integration/rig/require"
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
		"sed -i 's/AND active/AND enabled/' /etc/dovecot/{local.conf,*.ext}; doveadm reload",
		"sed -i 's/AND enabled/AND active/' /etc/dovecot/{local.conf,*.ext}; doveadm reload")},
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
	for _, r := range unnamedFaults {
		t.Run(r.name, func(t *testing.T) {
			t.Parallel()
			p := start(t, r.options)
			if p == nil {
				return
			}
			await.Within(t, platform.Bound, time.Second, "all works before the fault", p.allWorks)
			r.fault(p.Hosts[0])
			began := time.Now()
			startClients(t, p.Client())
			await.Within(t, platform.Bound, time.Second, "status is not OK", func() error { return unless(p.StatusOK() != nil, "it is OK") })
			t.Logf("after %.0f s: %v", time.Since(began).Seconds(), p.StatusOK())
		})
	}
}
