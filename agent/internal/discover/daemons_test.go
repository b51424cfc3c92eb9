package discover

import (
	"bufio"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"roster/integration/require"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

const (
	smtpd     = " inet n - n - - smtpd"
	screen    = " inet n - n - 1 postscreen"
	logins    = " -o smtpd_sasl_auth_enable=yes"
	usersOnly = " -o smtpd_client_restrictions=permit_mynetworks,permit_sasl_authenticated,reject"
	hostsOnly = " -o smtpd_recipient_restrictions=permit_mynetworks,reject"
	wrapped   = " -o smtpd_tls_wrappermode=yes"
	encrypted = " -o smtpd_tls_security_level=encrypt"
	header    = " -o smtpd_upstream_proxy_protocol=haproxy"
	leftOut   = "left out"
)

// port is a listener, its lines in a config, and what discovery must say about it.
type port struct{ address, config, want string }

var postfixLayouts = map[string]struct {
	main, master string
	ports        []port
}{
	"mailcow": {"smtpd_sasl_auth_enable = yes\nsmtpd_tls_auth_only = yes\nsmtpd_milters = inet:127.0.0.1:9900", "smtpd pass - - n - - smtpd -o smtpd_sasl_auth_enable=no", []port{
		{"25", screen, "smtp-inbound starttls"},
		{"10025", screen + " -o postscreen_upstream_proxy_protocol=haproxy", "smtp-inbound starttls v1"},
		{"465", smtpd + usersOnly + wrapped, "submission implicit"},
		{"10465", smtpd + usersOnly + wrapped + header, "submission implicit v1"},
		{"587", smtpd + usersOnly + encrypted, "submission starttls"},
		{"10587", smtpd + usersOnly + encrypted + header, "submission starttls v1"},
		{"588", smtpd + usersOnly + " -o smtpd_tls_auth_only=no", leftOut},
		{"590", smtpd + hostsOnly + " -o smtpd_milters=", leftOut},
		{"10027", " inet n n n - 0 spawn user=nobody argv=/bin/true", leftOut},
	}},
	"iRedMail": {"content_filter = scan:[127.0.0.1]:10024", "smtp" + screen + "\nsmtpd pass - - n - - smtpd", []port{
		{"25", "", "smtp-inbound starttls"},
		{"587", smtpd + logins + usersOnly + encrypted + " -o content_filter=scan:[127.0.0.1]:10026", "submission starttls"},
		{"127.0.0.1:10025", smtpd + hostsOnly + " -o content_filter=", leftOut},
		{"192.0.2.1:10028", smtpd + hostsOnly + " -o content_filter=", leftOut},
	}},
	"Mail-in-a-Box": {"smtpd_relay_restrictions = permit_sasl_authenticated,permit_mynetworks,reject_unauth_destination", "smtps" + smtpd + logins + wrapped, []port{
		{"25", smtpd, "smtp-inbound starttls"},
		{"465", "", "submission implicit"},
		{"587", smtpd + logins + encrypted, "submission starttls"},
		{"2587", smtpd + logins + encrypted, "submission starttls"},
	}},
	"docker-mailserver": {"for_users = permit_sasl_authenticated, reject", "smtpd pass - - n - - smtpd -o smtpd_tls_security_level=none", []port{
		{"25", screen, "smtp-inbound"},
		{"12525", screen + " -o postscreen_upstream_proxy_protocol=haproxy", "smtp-inbound v1"},
		{"10587", smtpd + logins + header + " -o smtpd_relay_restrictions=$for_users", "submission starttls v1"},
		{"10465", smtpd + logins + header + wrapped + usersOnly, "submission implicit v1"},
		{"127.0.0.1:10025", smtpd + hostsOnly, leftOut},
	}},
	"ISPConfig": {"smtpd_sasl_auth_enable = yes\ncontent_filter = scan:[127.0.0.1]:10024\nreceive_override_options = no_address_mappings", "submission" + smtpd + usersOnly + encrypted, []port{
		{"25", smtpd, "smtp-inbound starttls"},
		{"26", smtpd, "smtp-inbound starttls"},
		{"587", "", "submission starttls"},
		{"127.0.0.1:10025", smtpd + hostsOnly + " -o content_filter=", leftOut},
		{"10027", smtpd + hostsOnly + " -o content_filter=", leftOut},
	}},
	"a filter at port 25 alone": {"", "", []port{
		{"25", smtpd + " -o content_filter=scan:[127.0.0.1]:10026", "smtp-inbound starttls"},
		{"10027", smtpd, leftOut},
	}},
	"behind a gateway": {"smtpd_client_restrictions = permit_mynetworks, reject", "", []port{
		{"25", smtpd, "smtp-inbound starttls"},
		{"10025", smtpd + header, "smtp-inbound starttls v1"},
	}},
	"a second instance": {"multi_instance_name = postfix-out\ncontent_filter = scan:[127.0.0.1]:10026", "", []port{
		{"2525", smtpd + hostsOnly, "smtp-outbound starttls"},
		{"10587", smtpd + usersOnly + header, "submission starttls v1"},
		{"10027", smtpd + hostsOnly + " -o content_filter=", leftOut},
	}},
	"forms of master.cf": {"", "", []port{
		{"192.0.2.1:2525", smtpd + header, "smtp-inbound starttls v1"},
		{"[2001:db8::1]:2525", smtpd + hostsOnly, leftOut},
		{"2526", smtpd + header + "\n  -o { smtpd_client_restrictions = permit_sasl_authenticated, reject }", "submission starttls v1"},
		{"2527", smtpd + hostsOnly + " -o smtpd_recipient_restrictions=", "smtp-inbound starttls"},
		{"2528", smtpd + " -o smtpd_relay_restrictions=permit_auth_destination,reject", "smtp-inbound starttls"},
		{"2530", smtpd + hostsOnly + " -o syslog_name=postfix/submission-return", leftOut},
		{"2529", smtpd + wrapped, leftOut},
	}},
}

func TestAPortOfPostfixGetsTheServiceThatItsSettingsShow(t *testing.T) {
	require.Real(t)
	require.Daemons(t)
	for name, layout := range postfixLayouts {
		t.Run(name, func(t *testing.T) {
			dir, master := t.TempDir(), layout.master
			for _, p := range layout.ports {
				if p.config != "" {
					master += "\n" + p.address + p.config
				}
			}
			write(t, dir, "main.cf", "compatibility_level = 3.6\nmyhostname = mail.example.test\nsmtpd_tls_security_level = may\n"+layout.main)
			write(t, dir, "master.cf", master)
			at, err := readPostfixIn(t.Context(), dir, &Daemon{Config: &filev1.DaemonConfig{}})
			if err != nil {
				t.Fatal(err)
			}
			wantPorts(t, at, layout.ports)
		})
	}
}

func TestAPortOfDovecotGetsTheServiceThatItsSettingsShow(t *testing.T) {
	require.Real(t)
	require.Daemons(t)
	listener := func(service, name string, lines ...string) string {
		return fmt.Sprintf("service %s {\ninet_listener %s {\n%s\n}\n}\n", service, name, strings.Join(lines, "\n"))
	}
	for name, ports := range map[string][]port{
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
				config += p.config
			}
			at, err := askDoveconf(t.Context(), "-c", write(t, t.TempDir(), "dovecot.conf", config))
			if err != nil {
				t.Fatal(err)
			}
			wantPorts(t, at, ports)
		})
	}
}

func TestAnUnusualSMTPPortIsAskedWhetherItNeedsALogin(t *testing.T) {
	for reply, want := range map[string]string{
		"250 2.1.0 OK": "smtp-inbound", "503 5.5.1 You must authenticate first.": "submission", "530 5.7.0 Authentication required": "submission",
		"530 5.7.0 Must issue a STARTTLS command first": "", "451 4.3.0 Try again": "",
	} {
		client, server := net.Pipe()
		go func() {
			defer server.Close()
			for _, answer := range []string{"250-mail\r\n250 STARTTLS", reply, "221 Bye"} {
				_, _ = bufio.NewReader(server).ReadString('\n')
				fmt.Fprint(server, answer+"\r\n")
			}
		}()
		if got := mailOffer(client, bufio.NewReader(client), "220 mail\r\n", 2525); got[0].service != want {
			t.Errorf("%s: %+v", reply, got)
		}
		client.Close()
	}
}

// write gives the file an old time, since postconf waits for one that has just changed.
func write(t *testing.T, dir, name, text string) string {
	t.Helper()
	path := filepath.Join(dir, name)
	if err := os.WriteFile(path, []byte(text+"\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	_ = os.Chtimes(path, time.Time{}, time.Now().Add(-time.Hour))
	return path
}

func wantPorts(t *testing.T, at offers, ports []port) {
	t.Helper()
	for _, p := range ports {
		address, err := netip.ParseAddrPort(p.address)
		if err != nil {
			address = netip.MustParseAddrPort("0.0.0.0:" + p.address)
		}
		d := &Daemon{Config: &filev1.DaemonConfig{}, listens: []netip.AddrPort{address}}
		d.addEndpoints(at, []string{"192.0.2.1"})
		got := strings.Join(d.Notes, "; ")
		for _, s := range d.Config.GetServices() {
			e := s.GetEndpoints()[0]
			got = s.GetName() + map[v1.Tls]string{v1.Tls_TLS_STARTTLS: " starttls", v1.Tls_TLS_IMPLICIT: " implicit"}[e.GetTls()] + []string{"", " v1", " v2"}[e.GetProxyProtocol()]
		}
		if got != p.want && (p.want != leftOut || !strings.Contains(got, address.String()+" is left out")) {
			t.Errorf("%s: %q, want %q", p.address, got, p.want)
		}
	}
}
