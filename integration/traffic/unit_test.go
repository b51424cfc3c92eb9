package traffic

import (
	"fmt"
	"testing"

	"roster/integration/rig/cluster"
	"roster/integration/rig/manual"
	"roster/integration/rig/require"
	"roster/integration/rig/testmail"
	"roster/proto/reasons"
)

// The command is that of the manual. HAProxy runs under Debian's own unit.
func TestThePackagedUnitKeepsHAProxyCurrentAsAViewer(t *testing.T) {
	require.Long(t)
	require.Systemd(t)
	require.HAProxy(t)
	t.Parallel() // it waits most of the time
	s := newFixture(t)
	if s == nil {
		return
	}
	lb := s.bootBalancer("")
	on := lb.on
	s.add("a")
	s.apply("imap", "{name: all, services: [imap], all: true}")
	shown := manual.Read(t, "../..", "docs/operate/traffic.md").Examples()
	enable := func() string { return lb.enable(recipe(t, "traffic", "--https-cert"), "lb") }
	says := func(code string) {
		t.Helper()
		s.Until(bound, "status has "+code, func(status *cluster.Status) error {
			if code == "" && status.State != "ok" || code != "" && (status.State == "ok" || !status.Sentences.Include(code, "lb")) {
				return fmt.Errorf("the state is %s: %s", status.State, status.Sentences)
			}
			return nil
		})
	}
	// Another HAProxy has port 25.
	lb.Run("sh", "-c", `cp /etc/haproxy/haproxy.cfg /root/own.cfg; systemctl start haproxy
		printf 'global\n noreuseport\nlisten other\n bind :25\n' >/root/other.cfg; systemd-run -u other haproxy -db -f /root/other.cfg`)
	shown[0].Check(t, enable())
	lb.Run("cmp", "/root/own.cfg", "/etc/haproxy/haproxy.cfg.before-roster")
	for _, address := range []string{on.Address + ":143", "[" + on.IPv6 + "]:143"} {
		session, err := testmail.Inbox(address, "ann")
		must(t, err)
		must(t, session.Logout())
	}

	s.apply("both", "{name: all, services: [imap, smtp-inbound], all: true}")
	says(reasons.RendererFailing)
	lb.Run("systemctl", "stop", "other")
	says("")
	must(t, testmail.SendMail(on.Address+":25", "ann@example.test", "hello"))
	shown[1].Check(t, s.Shell(shown[1].Commands).OK(t).Stdout)

	s.CLI("certs", "revoke", "user/host-lb", "--yes").OK(t)
	says(reasons.RendererLockedOut)
	enable()
	says("")
}
