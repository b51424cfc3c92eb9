package packages

import (
	"errors"
	"net"
	"strings"
	"testing"

	"roster/integration/rig/await"
	"roster/integration/rig/netns"
	"roster/integration/rig/require"
	"roster/integration/rig/systemd"
	"roster/integration/rig/testmail"
)

// The agent starts Dovecot, and systemd starts Postfix. Neither may notice what happens to
// the package.
func TestMailDaemonsRunOnWhileThePackageIsUpgradedAndRemoved(t *testing.T) {
	require.Slow(t)
	require.Debian(t)
	first, second := build(t, "1.0.0"), build(t, "1.0.1")
	network, inside := netns.Enter(t)
	if !inside {
		return
	}
	on := network.Host()
	h := systemd.Boot(t, on, map[string]string{
		"/srv/1.deb": read(t, first),
		"/srv/2.deb": read(t, second),
		"/srv/mail.yaml": `name: mail
pools: [{name: mailbox, services: [imap], count: 1}]
`,
		"/srv/agent.yaml": `node: mail-1
dir: /var/lib/roster/agent
members: ["127.0.0.1:7401"]
daemons:
  - name: dovecot
    driver: process
    storage: local
    services: [{name: imap, endpoints: [{host: ` + on.Address + `, port: 143, tls: starttls}]}]
    process: {argv: [/usr/sbin/dovecot, -F]}
`,
	}, "postfix.service")

	h.Run("dpkg", "--install", "/srv/1.deb")
	if out, err := h.Command("systemctl", "is-enabled", "roster-server", "roster-agent", "roster-gate").Output(); err == nil || strings.Contains(string(out), "enabled") {
		t.Fatalf("the package enabled something: %s", out)
	}
	h.Run("cp", "/srv/agent.yaml", "/etc/roster/agent.yaml")
	letAct(h)
	h.Run("roster", "init", "--no-certificates", "--cluster", "mail", "--name", "m1", "--data", "/var/lib/roster/member")
	h.Run("systemctl", "enable", "--now", "roster-server", "roster-agent")
	await.Within(t, bound, pace, "the node has joined", func() error {
		if out, err := h.Command("roster", "node", "get", "mail-1").CombinedOutput(); err != nil {
			return errors.New(string(out))
		}
		return nil
	})
	h.Run("roster", "topology", "apply", "-f", "/srv/mail.yaml", "--yes", "--wait")

	session := testmail.Hold(t, net.JoinHostPort(on.Address, "143"))
	daemons := func() string { return h.Run("sh", "-c", "pgrep -o -x dovecot; pgrep -o -x master") }
	services := func() string {
		return h.Run("systemctl", "show", "--value", "--property=MainPID", "roster-server", "roster-agent")
	}
	before, running := daemons(), services()
	untouched := func(when string) {
		t.Helper()
		if after := daemons(); after != before {
			t.Fatalf("%s: the daemons' processes are %q, before %q", when, after, before)
		}
		if err := session.Do("NOOP"); err != nil {
			t.Fatalf("%s: %v", when, err)
		}
	}

	h.Run("dpkg", "--install", "/srv/2.deb")
	if version := h.Run("roster", "version"); !strings.HasPrefix(version, "roster 1.0.1\n") {
		t.Errorf("after the upgrade: %s", version)
	}
	if after := services(); after != running {
		t.Errorf("the upgrade restarted a service: %q, before %q", after, running)
	}
	untouched("upgraded")
	h.Run("systemctl", "restart", "roster-server", "roster-agent")
	untouched("restarted")

	if out := h.Run("dpkg", "--remove", "roster"); !strings.Contains(out, "nothing starts dovecot any more") {
		t.Errorf("the removal does not name the agent's daemon: %s", out)
	}
	if out, err := h.Command("systemctl", "is-active", "roster-server", "roster-agent").Output(); err == nil {
		t.Errorf("after the removal: %s", out)
	}
	untouched("removed")
	h.Run("test", "-e", "/var/lib/roster/member/raft.db")
}
