package presets

import (
	"net"
	"slices"
	"testing"
	"time"

	"roster/integration/rig/await"
	"roster/integration/rig/cluster"
	"roster/integration/rig/netns"
	"roster/integration/rig/require"
	"roster/integration/rig/systemd"
	"roster/integration/rig/testmail"
)

func TestTheAgentStartsAKilledUnitThatSystemdDoesNotRestart(t *testing.T) {
	require.Slow(t)
	require.Systemd(t)
	network, inside := netns.Enter(t)
	if !inside {
		return
	}
	c := cluster.New(t, cluster.Options{Host: netns.Hub, Members: 1})
	on := network.Host()
	all := files(t, c, on.Address)
	all["/etc/systemd/system/dovecot.service.d/once.conf"] = "[Service]\nRestart=no\n"
	h := systemd.Boot(t, on, all, "dovecot.service", "postfix.service", "apache2.service", "nftables.service")
	// greets returns how long a command and the next greeting of a new Dovecot take.
	greets := func(argv ...string) time.Duration {
		began := time.Now()
		h.Run(argv...)
		await.Within(t, bound, 5*time.Millisecond, "Dovecot greets", func() error {
			return testmail.Dialer{Patience: bound}.ReadGreeting(net.JoinHostPort(on.Address, services["imap"]))
		})
		return time.Since(began).Round(time.Millisecond)
	}
	h.Run("systemctl", "stop", "dovecot")
	t.Logf("its own start: %v", greets("systemctl", "start", "dovecot"))
	h.Run("systemctl", "start", "roster-agent")
	apply(t, c, "imap")
	var times []time.Duration
	for range 3 {
		cluster.HoldsFor(t, 70*time.Second, "it runs long enough to end the backoff", func() error { return h.Command("systemctl", "is-active", "dovecot").Run() })
		before := h.Run("systemctl", "show", "--value", "--property=MainPID", "dovecot")
		times = append(times, greets("systemctl", "kill", "--signal=KILL", "dovecot"))
		if h.Run("systemctl", "show", "--value", "--property=MainPID", "dovecot") == before {
			t.Fatal("the old process has answered")
		}
	}
	slices.Sort(times)
	t.Logf("from the kill to the next greeting: %v", times)
}
