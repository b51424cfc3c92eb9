package postfix

import (
	"testing"

	"roster/agent/mailserver"
	"roster/integration/rig/discovertest"
	"roster/integration/rig/require"
	filev1 "roster/proto/roster/file/v1"
)

func TestAPostfixDeliversOnItsHostUnlessItsSettingsRuleThatOut(t *testing.T) {
	require.Real(t)
	require.Daemons(t)
	t.Parallel()
	const (
		master = "smtp unix - - n - - smtp\nrelay unix - - n - - smtp\nlmtp unix - - n - - lmtp\nlocal unix - n n - - local\n" +
			"virtual unix - n n - - virtual\nerror unix - - n - - error\nlda unix - n n - - pipe user=vmail argv=/usr/lib/dovecot/dovecot-lda\n"
		virtual = "virtual_mailbox_domains = example.test\n"
		remote  = virtual + "virtual_transport = lmtp:inet:192.0.2.5:24\n"
	)
	for settings, want := range map[string]bool{
		"mydestination = $myhostname, mail-1, localhost.localdomain, localhost":      false,
		"mydestination = example.test":                                               true,
		"mydestination = example.test\nmailbox_transport = lmtp:unix:private/lmtp":   true,
		"mydestination = example.test\nmailbox_transport = lmtp:inet:[192.0.2.5]:24": false,
		"mydestination = example.test\nlocal_transport = error:no mailboxes":         false,
		"virtual_alias_maps = inline:{ann@example.test=ann}":                         true,
		"relay_domains = example.test":                                               false,
		"relay_domains = example.test\nrelay_transport = lmtp:inet:127.0.0.1:24":     true,
		"relay_domains = example.test\ntransport_maps = inline:{example.test=lda}":   true,
		"transport_maps = inline:{slow.test=smtp}":                                   false,
		virtual:                             true,
		virtual + "virtual_transport = lda": true,
		virtual + "virtual_transport = lmtp:unix:private/dovecot-lmtp": true,
		remote: false,
		remote + "virtual_alias_maps = inline:{info@example.test=ann@example.test}": false,
	} {
		dir := t.TempDir()
		discovertest.Write(t, dir, "main.cf", "compatibility_level = 3.6\nmyhostname = mail-1.example.test\n"+settings+"\n")
		discovertest.Write(t, dir, "master.cf", master)
		config := &filev1.DaemonConfig{Process: &filev1.ProcessConfig{Env: map[string]string{"MAIL_CONFIG": dir}}}
		if got := New(mailserver.Daemon{Config: config}).DeliversOnHost(t.Context()); got != want {
			t.Errorf("%q: %v", settings, got)
		}
	}
}
