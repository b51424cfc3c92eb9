package traffic

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"roster/integration/cluster"
	"roster/integration/daemons"
	"roster/integration/require"
	"roster/integration/systemd"
	"roster/proto/reasons"
)

// The command is that of the manual. HAProxy runs under Debian's own unit.
func TestThePackagedUnitKeepsHAProxyCurrentAsAViewer(t *testing.T) {
	require.Long(t)
	require.Systemd(t)
	require.HAProxy(t)
	t.Parallel() // it waits most of the time
	s := newSite(t)
	if s == nil {
		return
	}
	read := func(path string) string {
		text, err := os.ReadFile(path)
		must(t, err)
		return string(text)
	}
	on := s.network.Host()
	lb := systemd.Boot(t, on, map[string]string{
		"/usr/bin/roster": read(cluster.Binary(t)), "/etc/haproxy/site.pem": read(s.httpsCert()),
		"/usr/lib/systemd/system/roster-render.service": read("../../scripts/packages/units/roster-render.service"),
	})
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(lb.Run("journalctl", "-u", "roster-render", "-u", "haproxy", "-n", "50"))
		}
	})
	s.add("a")
	s.apply("imap", "{name: all, services: [imap], all: true}")
	enable := func() {
		token, _, _ := strings.Cut(s.CLI("token", "create", "viewer").OK(t).Stdout, "\n")
		line := regexp.MustCompile("roster endpoint enable haproxy TOKEN.*").FindString(read("../../docs/operate/traffic.md"))
		lb.Run("sh", "-c", strings.Replace(line, "TOKEN", token, 1)+" --name lb")
	}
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
	lb.Run("sh", "-c", `chmod 755 /usr/bin/roster; cp /etc/haproxy/haproxy.cfg /root/own.cfg; systemctl start haproxy
		printf 'global\n noreuseport\nlisten other\n bind :25\n' >/root/other.cfg; systemd-run -u other haproxy -db -f /root/other.cfg`)
	enable()
	lb.Run("cmp", "/root/own.cfg", "/etc/haproxy/haproxy.cfg.before-roster")
	for _, address := range []string{on.Address + ":143", "[" + on.IPv6 + "]:143"} {
		session, err := daemons.Login(t.Context(), address, "ann")
		must(t, err)
		must(t, session.Logout())
	}

	s.apply("both", "{name: all, services: [imap, smtp-inbound], all: true}")
	says(reasons.RendererFailing)
	lb.Run("systemctl", "stop", "other")
	says("")
	must(t, daemons.SendMail(t.Context(), on.Address+":25", "ann@example.test", "hello"))

	s.CLI("certs", "revoke", "user/host-lb", "--yes").OK(t)
	says(reasons.RendererLockedOut)
	enable()
	says("")
}
