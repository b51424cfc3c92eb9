package postfix

import (
	"net/netip"
	"testing"

	"roster/agent/mailserver/discover"
	"roster/integration/rig/discovertest"
	"roster/integration/rig/require"
	filev1 "roster/proto/roster/file/v1"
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
	leftOut   = discovertest.LeftOut
)

var postfixLayouts = map[string]struct {
	main, master string
	ports        []discovertest.Port
}{
	"mailcow": {"smtpd_sasl_auth_enable = yes\nsmtpd_tls_auth_only = yes\nsmtpd_milters = inet:127.0.0.1:9900", "smtpd pass - - n - - smtpd -o smtpd_sasl_auth_enable=no", []discovertest.Port{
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
	"iRedMail": {"content_filter = scan:[127.0.0.1]:10024", "smtp" + screen + "\nsmtpd pass - - n - - smtpd", []discovertest.Port{
		{"25", "", "smtp-inbound starttls"},
		{"587", smtpd + logins + usersOnly + encrypted + " -o content_filter=scan:[127.0.0.1]:10026", "submission starttls"},
		{"127.0.0.1:10025", smtpd + hostsOnly + " -o content_filter=", leftOut},
		{"192.0.2.1:10028", smtpd + hostsOnly + " -o content_filter=", leftOut},
	}},
	"Mail-in-a-Box": {"smtpd_relay_restrictions = permit_sasl_authenticated,permit_mynetworks,reject_unauth_destination", "smtps" + smtpd + logins + wrapped, []discovertest.Port{
		{"25", smtpd, "smtp-inbound starttls"},
		{"465", "", "submission implicit"},
		{"587", smtpd + logins + encrypted, "submission starttls"},
		{"2587", smtpd + logins + encrypted, "submission starttls"},
	}},
	"docker-mailserver": {"for_users = permit_sasl_authenticated, reject", "smtpd pass - - n - - smtpd -o smtpd_tls_security_level=none", []discovertest.Port{
		{"25", screen, "smtp-inbound"},
		{"12525", screen + " -o postscreen_upstream_proxy_protocol=haproxy", "smtp-inbound v1"},
		{"10587", smtpd + logins + header + " -o smtpd_relay_restrictions=$for_users", "submission starttls v1"},
		{"10465", smtpd + logins + header + wrapped + usersOnly, "submission implicit v1"},
		{"127.0.0.1:10025", smtpd + hostsOnly, leftOut},
	}},
	"ISPConfig": {"smtpd_sasl_auth_enable = yes\ncontent_filter = scan:[127.0.0.1]:10024\nreceive_override_options = no_address_mappings", "submission" + smtpd + usersOnly + encrypted, []discovertest.Port{
		{"25", smtpd, "smtp-inbound starttls"},
		{"26", smtpd, "smtp-inbound starttls"},
		{"587", "", "submission starttls"},
		{"127.0.0.1:10025", smtpd + hostsOnly + " -o content_filter=", leftOut},
		{"10027", smtpd + hostsOnly + " -o content_filter=", leftOut},
	}},
	"a filter at port 25 alone": {"", "", []discovertest.Port{
		{"25", smtpd + " -o content_filter=scan:[127.0.0.1]:10026", "smtp-inbound starttls"},
		{"10027", smtpd, leftOut},
	}},
	"behind a gateway": {"smtpd_client_restrictions = permit_mynetworks, reject", "", []discovertest.Port{
		{"25", smtpd, "smtp-inbound starttls"},
		{"10025", smtpd + header, "smtp-inbound starttls v1"},
	}},
	"a second instance": {"multi_instance_name = postfix-out\ncontent_filter = scan:[127.0.0.1]:10026", "", []discovertest.Port{
		{"2525", smtpd + hostsOnly, "smtp-outbound starttls"},
		{"10587", smtpd + usersOnly + header, "submission starttls v1"},
		{"10027", smtpd + hostsOnly + " -o content_filter=", leftOut},
	}},
	"forms of master.cf": {"", "", []discovertest.Port{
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
				if p[1] != "" {
					master += "\n" + p[0] + p[1]
				}
			}
			discovertest.Write(t, dir, "main.cf", "compatibility_level = 3.6\nmyhostname = mail.example.test\nsmtpd_tls_security_level = may\n"+layout.main)
			discovertest.Write(t, dir, "master.cf", master)
			at, err := new(Server).discoverIn(t.Context(), dir, &discover.Daemon{Config: &filev1.DaemonConfig{}})
			if err != nil {
				t.Fatal(err)
			}
			discovertest.Want(t, discoveryWith(at), layout.ports)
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
