package dovecot

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"roster/agent/mailserver/discover"
	"roster/integration/rig/discovertest"
	"roster/integration/rig/require"
	filev1 "roster/proto/roster/file/v1"
)

const leftOut = discovertest.LeftOut

func TestAPortOfDovecotGetsTheServiceThatItsSettingsShow(t *testing.T) {
	require.Real(t)
	require.Daemons(t)
	listener := func(service, name string, lines ...string) string {
		return fmt.Sprintf("service %s {\ninet_listener %s {\n%s\n}\n}\n", service, name, strings.Join(lines, "\n"))
	}
	for name, ports := range map[string][]discovertest.Port{
		"mailcow": {
			{"143", "", "imap starttls"},
			{"10993", listener("imap-login", "balanced", "port = 10993", "ssl = yes", "haproxy = yes"), "imap implicit v2"},
			{"24", listener("lmtp", "lmtp", "port = 24"), "lmtp"},
			{"10001", listener("auth", "postfix", "port = 10001"), leftOut},
		},
		"iRedMail": {
			{"143", "ssl = required\n", "imap starttls"},
			{"127.0.0.1:24", listener("lmtp", "lmtp", "port = 24"), leftOut},
			{"24242", listener("stats", "figures", "port = 24242"), leftOut},
		},
		"Mail-in-a-Box":     {{"127.0.0.1:143", "", leftOut}, {"993", "", "imap implicit"}},
		"docker-mailserver": {{"143", "ssl = no\n", "imap"}, {"10143", listener("imap-login", "balanced", "port = 10143", "haproxy = yes"), "imap v2"}},
		"ISPConfig":         {{"110", listener("pop3-login", "pop3", "port = 110"), "pop3 starttls"}, {"993", "", "imap implicit"}},
	} {
		t.Run(name, func(t *testing.T) {
			config := ""
			for _, p := range ports {
				config += p[1]
			}
			at, err := new(Server).discoverIn(t.Context(), discovertest.Write(t, t.TempDir(), "dovecot.conf", config))
			if err != nil {
				t.Fatal(err)
			}
			discovertest.Want(t, discoveryWith(at), ports)
		})
	}
}

func discoveryWith(at discover.Offers) discovertest.Discover {
	return func(listener netip.AddrPort, host []string) (*filev1.DaemonConfig, []string) {
		d := &discover.Daemon{Config: &filev1.DaemonConfig{}, Listens: []netip.AddrPort{listener}}
		d.AddEndpoints(at, host)
		return d.Config, d.Notes
	}
}
