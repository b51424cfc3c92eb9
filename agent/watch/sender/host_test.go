package sender

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	miekg "github.com/miekg/dns"

	"roster/integration/rig/loopback"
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
