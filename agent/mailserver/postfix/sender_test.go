package postfix

import (
	"fmt"
	"strings"
	"testing"

	"roster/agent/mailserver"
	"roster/integration/rig/discovertest"
	"roster/integration/rig/require"
	filev1 "roster/proto/roster/file/v1"
)

// instanceIn returns the server for a config folder.
func instanceIn(dir string) *Server {
	return New(mailserver.Daemon{Config: &filev1.DaemonConfig{Process: &filev1.ProcessConfig{Env: map[string]string{"MAIL_CONFIG": dir}}}})
}

func TestHowAStoppedPostfixWouldSend(t *testing.T) {
	require.Real(t)
	require.Daemons(t)
	for _, c := range []struct {
		main, options, want string
		unknown             bool
	}{
		{main: "", want: "[0.0.0.0 ::] mail.test"},
		{main: "inet_protocols = ipv4\ninet_interfaces = 192.0.2.1", want: "[192.0.2.1] mail.test"},
		{main: "inet_interfaces = 192.0.2.1, 127.0.0.1, [2001:db8::1]", want: "[0.0.0.0 2001:db8::1] mail.test"},
		{main: "inet_interfaces = loopback-only\nsmtp_bind_address6 = [2001:db8::2]", want: "[0.0.0.0 2001:db8::2] mail.test"},
		{main: "default_transport = out\nsmtp_bind_address = 192.0.2.1", options: "-o { smtp_bind_address = 192.0.2.2 } -o myhostname=out.test", want: "[192.0.2.2 ::] out.test"},
		{main: "smtp_helo_name = a.$myhostname", options: "-o smtp_helo_name=out.test", want: "[0.0.0.0 ::] a.mail.test"},
		{main: "relayhost = [relay.test]:587", want: "[0.0.0.0 ::] mail.test [relay.test]:587"},
		{main: "relayhost = a.test\ndefault_transport = out:b.test", want: "[0.0.0.0 ::] mail.test b.test"},
		{main: "default_transport = error:no mail", want: "[0.0.0.0 ::] mail.test", unknown: true},
		{main: "inet_interfaces = $myhostname", want: "[0.0.0.0 ::] mail.test", unknown: true},
		{main: "sender_dependent_default_transport_maps = static:out", want: "[0.0.0.0 ::] mail.test", unknown: true},
	} {
		dir := t.TempDir()
		discovertest.Write(t, dir, "main.cf", "myhostname = mail.test\nmynetworks =\ninet_protocols = all\n"+c.main)
		discovertest.Write(t, dir, "master.cf", "smtp inet n - n - - smtpd -o myhostname=in.test\nsmtp unix - - n - - smtp\nout unix - - n - - smtp "+c.options)
		s, err := instanceIn(dir).Sender(t.Context())
		if got := strings.TrimSpace(fmt.Sprintln(s.GetAddresses(), s.GetHelo(), s.GetRelayHost())); got != c.want || (err != nil) != c.unknown {
			t.Errorf("%v: %s, %v", c, got, err)
		}
	}
}
