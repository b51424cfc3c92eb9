package sender

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	miekg "github.com/miekg/dns"

	"roster/integration/loopback"
	"roster/integration/require"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func write(t *testing.T, path, text string) {
	t.Helper()
	must(t, os.MkdirAll(filepath.Dir(path), 0o755))
	must(t, os.WriteFile(path, []byte(text+"\n"), 0o600))
	must(t, os.Chtimes(path, time.Time{}, time.Now().Add(-time.Hour))) // postconf waits for a new file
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
		write(t, dir+"/main.cf", "myhostname = mail.test\nmynetworks =\ninet_protocols = all\n"+c.main)
		write(t, dir+"/master.cf", "smtp inet n - n - - smtpd -o myhostname=in.test\nsmtp unix - - n - - smtp\nout unix - - n - - smtp "+c.options)
		s, err := Config{Postfix: dir}.askPostfix(t.Context())
		if got := strings.TrimSpace(fmt.Sprintln(s.GetAddresses(), s.GetHelo(), s.GetRelayHost())); got != c.want || (err != nil) != c.unknown {
			t.Errorf("%v: %s, %v", c, got, err)
		}
	}
}

func TestSystemdResolvedIsSkipped(t *testing.T) {
	root := t.TempDir() + "/"
	write(t, root+"run/systemd/resolve/resolv.conf", "nameserver 2001:db8::53")
	for own, want := range map[string]string{"127.0.0.53": "[2001:db8::53]:53", "127.0.0.1": "127.0.0.1:53"} {
		write(t, root+"etc/resolv.conf", "nameserver "+own)
		if got := strings.Join(nameServers(root), " "); got != want {
			t.Errorf("%s: %s", own, got)
		}
	}
}

func TestTheResolverTellsAMissingRecordFromAnError(t *testing.T) {
	port := loopback.Ports(t, 1)[0]
	r := &resolver{servers: []string{fmt.Sprint("127.0.0.2:", port), fmt.Sprint("127.0.0.3:", port)}} // the first is closed
	answer := miekg.HandlerFunc(func(w miekg.ResponseWriter, q *miekg.Msg) {
		reply := new(miekg.Msg).SetReply(q)
		reply.RecursionAvailable = q.Question[0].Name != "referral.test."
		switch q.Question[0].Name {
		case "long.test.":
			if reply.Truncated = w.LocalAddr().Network() == "udp"; !reply.Truncated {
				rr, _ := miekg.NewRR(`long.test. TXT "a" "b"`)
				reply.Answer = []miekg.RR{rr}
			}
		case "broken.test.":
			reply.Rcode = miekg.RcodeServerFailure
		case "missing.test.":
			reply.Rcode = miekg.RcodeNameError
		}
		_ = w.WriteMsg(reply)
	})
	udp, err := net.ListenPacket("udp", r.servers[1])
	must(t, err)
	tcp, err := net.Listen("tcp", r.servers[1])
	must(t, err)
	for _, s := range []*miekg.Server{{PacketConn: udp, Handler: answer}, {Listener: tcp, Handler: answer}} {
		go func() { _ = s.ActivateAndServe() }()
		t.Cleanup(func() { _ = s.Shutdown() })
	}
	for name, want := range map[string]string{"long": "[ab] true", "missing": "[] true", "a..b": "[] true", "broken": "[] false", "referral": "[] false"} {
		if got, err := r.LookupTXT(t.Context(), name+".test"); fmt.Sprint(got, err == nil) != want {
			t.Error(name, got, err)
		}
	}
	if got, err := r.LookupIPAddr(t.Context(), "localhost"); len(got) > 0 || err != nil {
		t.Error("/etc/hosts counts:", got, err)
	}
}
