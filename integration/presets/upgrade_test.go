package presets

import (
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"testing"

	"roster/integration/rig/cluster"
	"roster/integration/rig/netns"
	"roster/integration/rig/require"
	"roster/integration/rig/systemd"
	"roster/integration/rig/testmail"
	"roster/internal/release"
)

func TestAnUpgradeOfTheReleasedAgentRestartsNoDaemon(t *testing.T) {
	require.Slow(t)
	require.Systemd(t)
	network, inside := netns.Enter(t)
	if !inside {
		return
	}
	released, source := cluster.Release(t, "../..", release.Newest().Version)
	for _, driver := range []string{"systemd", "process"} {
		upgrade(t, network.Host(), released, source, driver)
	}
}

func upgrade(t *testing.T, on *netns.Host, released, source, driver string) {
	c := cluster.New(t, cluster.Options{Host: netns.Hub, Members: 1})
	all := files(t, c, on.Address)
	for path, old := range map[string]string{
		"/usr/bin/roster":                          released,
		"/etc/systemd/system/roster-agent.service": source + "/scripts/packages/units/roster-agent.service",
		"/etc/systemd/system/roster-gate.service":  source + "/scripts/packages/units/roster-gate.service",
	} {
		all["/upgrade"+path], all[path] = all[path], read(t, old)
	}
	const config = "/etc/roster/agent.yaml"
	all[config] = strings.ReplaceAll(all[config], "- preset:", "- driver: "+driver+"\n    preset:")
	h := systemd.Boot(t, on, all, "roster-agent.service")
	h.Run("chmod", "600", "/etc/roster/agent-key.pem")
	served := []string{"imap", "managesieve", "smtp-inbound", "webdav"}
	apply(t, c, served...)
	answers(t, on, served...)
	imap := testmail.Hold(t, net.JoinHostPort(on.Address, services["imap"]))
	const stored = "cat /etc/roster/agent.yaml /var/lib/roster/agent/instance"
	before, was, stop := processes(h), h.Run("sh", "-c", stored), refused(t, on, "pop3")

	h.Run("sh", "-ec", "cp -r --remove-destination /upgrade/. /; systemctl daemon-reload; systemctl restart roster-agent")
	cluster.Until(t, bound, "the new agent has registered", func() error {
		if list := c.CLI("node", "list", "-o", "json"); list.Code != 0 || strings.Contains(list.Stdout, strconv.Quote(release.Newest().Version)) {
			return fmt.Errorf("the nodes are %s", list)
		}
		return nil
	})
	c.Until(bound, "it serves as before", ready(served...))
	stop()
	untouched(t, h, imap, before, driver+", upgraded")
	check(t, h)

	// The new agent controls the daemons that the released one has started.
	apply(t, c, append(served, "pop3")...)
	answers(t, on, append(served, "pop3")...)
	untouched(t, h, imap, before, driver+", with pop3")
	if now := h.Run("sh", "-c", stored); now != was {
		t.Errorf("%s: the config and the instance are now:\n%s", driver, now)
	}
	_ = imap.Close()
	apply(t, c, slices.Delete(served, 0, 2)...)
	until(t, h, "Dovecot is stopped", "! pgrep -x dovecot")
}
