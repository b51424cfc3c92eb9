package traffic

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"roster/integration/cluster"
	"roster/integration/daemons"
	"roster/integration/require"
	"roster/integration/systemd"
)

// The flags are those of the manual. HAProxy runs under Debian's own unit.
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
	files := map[string]string{
		"/usr/bin/roster": read(cluster.Binary(t)), "/etc/haproxy/site.pem": read(s.httpsCert()),
		"/etc/systemd/system/roster-render.service": read("../../scripts/packages/units/roster-render.service"),
		"/etc/roster/render.env":                    regexp.MustCompile("ROSTER_RENDER_FLAGS=[^`]*").FindString(read("../../docs/operate/traffic.md")),
	}
	user := filepath.Join(s.Dir, "balancer")
	s.CLI("user", "create", "balancer", "--role", "viewer", "--out", user).OK(t)
	names, err := os.ReadDir(user)
	must(t, err)
	for _, name := range names {
		files["/etc/roster/render/roster/"+name.Name()] = read(filepath.Join(user, name.Name()))
	}
	lb := systemd.Boot(t, on, files)
	lb.Run("sh", "-c", "chmod 755 /usr/bin/roster; chmod 600 /etc/roster/render/roster/*; systemctl start roster-render")
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(lb.Run("journalctl", "-u", "roster-render", "-u", "haproxy", "-n", "50"))
		}
	})

	s.add("a")
	s.apply("imap", "{name: all, services: [imap], all: true}")
	cluster.Until(t, bound, "IMAP works", func() error {
		session, err := daemons.Login(t.Context(), on.Address+":143", "ann")
		if err != nil {
			return err
		}
		return session.Logout()
	})
	s.apply("both", "{name: all, services: [imap, smtp-inbound], all: true}")
	cluster.Until(t, bound, "SMTP works", func() error { return daemons.SendMail(t.Context(), on.Address+":25", "ann@example.test", "hello") })
}
