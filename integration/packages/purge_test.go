package packages

import (
	"errors"
	"net"
	"strings"
	"testing"

	"roster/integration/rig/await"
	"roster/integration/rig/manual"
	"roster/integration/rig/netns"
	"roster/integration/rig/require"
	"roster/integration/rig/systemd"
	"roster/integration/rig/testmail"
)

// No command has a terminal, as over ssh. Roster closes Postfix's port and stops Dovecot.
// The removal is that of the manual.
func TestInstallActAndPurgeLeaveMailWorking(t *testing.T) {
	require.Slow(t)
	require.Debian(t)
	deb := build(t, "1.0.0")
	network, inside := netns.Enter(t)
	if !inside {
		return
	}
	on := network.Host()
	h := systemd.Boot(t, on, map[string]string{
		"/srv/roster.deb": read(t, deb),
		"/srv/mail.yaml":  "name: mail\npools: [{name: out, services: [smtp-outbound], count: 1}]\n",
	}, "postfix.service", "dovecot.service")
	sh := func(script string, want ...string) {
		t.Helper()
		out := h.Run("sh", "-ec", script)
		for _, text := range want {
			if !strings.Contains(out, text) {
				t.Errorf("%s: the output lacks %q:\n%s", script, text, out)
			}
		}
	}
	until := func(script string) {
		t.Helper()
		await.Within(t, bound/2, pace, script, func() error {
			if out, err := h.Command("sh", "-ec", script).CombinedOutput(); err != nil {
				return errors.New(string(out))
			}
			return nil
		})
	}
	send := func() error {
		c, err := testmail.Greet(on.Address + ":25")
		if err != nil {
			return err
		}
		defer c.Close()
		return c.Send("", "ann@localhost", "")
	}
	works := func() {
		t.Helper()
		await.Within(t, bound/2, pace, "Postfix takes mail", send)
		until("rm /var/mail/ann")
		until("curl -sS --insecure --ssl-reqd --user bob:secret imap://127.0.0.1 | grep INBOX")
		sh("! doveadm auth test -x no-penalty bob wrong", "auth failed")
		conn, err := net.Dial("tcp", on.Address+":143")
		if err != nil {
			t.Fatal(err)
		}
		conn.Close()
	}
	sh(`hostname mail-1; useradd -m ann; systemctl enable postfix dovecot
		useradd -m bob; echo "bob:{PLAIN}secret:$(id -u bob):$(id -g bob)::/home/bob" >/etc/dovecot/users
		sed -i s/auth-system/auth-passwdfile/ /etc/dovecot/conf.d/10-auth.conf
		echo 'mail_location = maildir:~/Maildir' >/etc/dovecot/local.conf; doveadm reload
		postconf inet_interfaces=all mydestination=localhost smtpd_peername_lookup=no smtpd_sasl_type=dovecot; systemctl restart postfix@-
		dpkg --install /srv/roster.deb
		roster init --cluster mail --name m1 --data ` + data + " --address " + on.Address + ":7401 --raft-address " + on.Address + `:7400
		systemctl enable --now roster-server`)
	works()
	until("roster token create agent | grep ^roster- >/srv/token")
	sh("roster agent join - </srv/token", "lacks daemons", "--storage: Where are the mailboxes of dovecot")
	sh("roster agent check; cat /etc/roster/agent.yaml", "- preset: postfix", "#   preset: dovecot")
	sh("! roster agent join - --zone a1 </srv/token", "would have no effect")
	sh(`rm /etc/roster/agent.yaml; postconf -X smtpd_sasl_type
		roster agent discover --write --storage nfs-1 --region north --zone a1 --label disk=fast
		roster agent enable --act`)
	until("roster node get mail-1")
	sh("roster node get mail-1", "north", "a1", "disk=fast")
	sh("mv /bin/kill /srv; systemctl reload roster-agent; mv /srv/kill /bin")
	until("test $(roster node get mail-1 | grep -c ' ready ') -ge 5")
	sh("roster topology import -f /srv/all.yaml; roster topology apply -f /srv/all.yaml --yes; roster node activate mail-1")
	until("grep -r adopted /var/lib/roster/agent/daemons/dovecot")
	until("test -s /var/lib/roster/agent/dovecot-users.conf")
	sh(`sed -i -E '/^(passdb|userdb) /a result_success = continue-ok' /etc/dovecot/conf.d/auth-passwdfile.conf.ext
		echo '!include /var/lib/roster/agent/dovecot-users.conf' >>/etc/dovecot/dovecot.conf; doveadm reload; doveconf -n`, "/run/roster-users")
	sh("roster topology apply -f /srv/mail.yaml --yes --allow-end imap,managesieve,pop3,smtp-inbound,submission")
	until("roster node get mail-1; ! systemctl is-active dovecot && nft list ruleset | grep postfix && nft list ruleset | grep dovecot")
	if send() == nil {
		t.Fatal("port 25 is open")
	}

	sh("! apt --yes purge roster; systemctl is-active roster-agent; nft list table inet roster_gate", "Dovecot needs the agent")
	recipe := "apt() { command apt --yes \"$@\"; }\n"
	dovecot := manual.Read(t, "../..", "docs/mail-servers/dovecot/shared-files.md").Section(t, "Remove Roster from the config")
	uninstall := manual.Read(t, "../..", "docs/start/install.md").Section(t, "Uninstall")
	for _, block := range append(dovecot.Blocks, uninstall.Blocks...) {
		recipe += block.Text
	}
	sh(recipe, "started dovecot.service")
	if left := h.Run("sh", "-c", "nft list tables; find /etc/systemd /etc/roster /var/lib/roster -name '*roster*' 2>/dev/null; ! grep -r roster /etc/dovecot"); left != "" {
		t.Fatalf("the purge left:\n%s", left)
	}
	works()
	h.Reboot()
	works()
}
