package postfix

import (
	"net/netip"
	"testing"

	"roster/agent/mailserver"
	"roster/integration/rig/discovertest"
	"roster/integration/rig/require"
	"roster/internal/mail/trust"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

func TestEachListThatTrustsTheBalancerIsFoundAtItsPort(t *testing.T) {
	require.Real(t)
	require.Daemons(t)
	balancer := netip.MustParsePrefix("10.0.0.9/32")
	tables := t.TempDir()
	discovertest.Write(t, tables, "networks", "# the site\n10.0.0.0/24\n")
	discovertest.Write(t, tables, "cidr", "10.0.0.0/24 OK\n")
	discovertest.Write(t, tables, "access", "10.0 OK\n")
	discovertest.Write(t, tables, "excepts", "10.0 OK\n10.0.0.9 DUNNO\n")
	for _, c := range []struct{ main, option, want string }{
		{"mynetworks = 127.0.0.0/8 [::1]/128", "", ""},
		{"mynetworks = 127.0.0.0/8, 10.0.0.0/24", "", "mynetworks"},
		{"mynetworks = !10.0.0.9 10.0.0.0/24", "", ""},
		{"mynetworks = " + tables + "/networks", "", "mynetworks"},
		{"mynetworks = cidr:" + tables + "/cidr", "", "mynetworks"},
		{"mynetworks =", "-o mynetworks=10.0.0.9", "mynetworks"},
		{"mynetworks = 10.0.0.0/24", "-o smtpd_relay_restrictions=reject_unauth_destination", ""},
		{"mynetworks =\nsmtpd_authorized_xclient_hosts = 10.0.0.0/8", "", "smtpd_authorized_xclient_hosts"},
		{"mynetworks =\nsmtpd_relay_restrictions = check_client_access texthash:" + tables + "/access, reject", "", "check_client_access"},
		{"mynetworks =\nsmtpd_relay_restrictions = check_client_access texthash:" + tables + "/excepts, reject", "", ""},
		{"mynetworks = lb.example.org", "", "unknown"},
		{"mynetworks = cidr:" + tables + "/missing", "", "unknown"},
	} {
		dir := t.TempDir()
		discovertest.Write(t, dir, "main.cf", "compatibility_level = 3.6\nmyhostname = mail.test\n"+c.main+"\n")
		discovertest.Write(t, dir, "master.cf", "25 inet n - n - - smtpd "+c.option+"\n")
		config := &filev1.DaemonConfig{Process: &filev1.ProcessConfig{Env: map[string]string{"MAIL_CONFIG": dir}}}
		lists, err := New(mailserver.Daemon{Config: config}).Trusted(t.Context(), &v1.Endpoint{Port: 25}, []netip.Prefix{balancer})
		got := ""
		if err != nil {
			got = "unknown"
		}
		for _, l := range lists {
			if trust.Has(l.Networks, balancer) {
				got = l.Setting
			}
		}
		if got != c.want {
			t.Errorf("%q %s: %q, want %q; %v, %v", c.main, c.option, got, c.want, lists, err)
		}
	}
}
