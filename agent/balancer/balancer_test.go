package balancer

import (
	"bufio"
	"bytes"
	"io"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"roster/integration/rig/haproxy"
	"roster/integration/rig/loopback"
	"roster/integration/rig/require"
)

func fixed(service string) Answer {
	return map[string]Answer{"imap": {Ready, 40}, "pop3": {State: Drain}, "jmap": {State: Down}}[service]
}

// serve runs a port until the test ends, and returns its address.
func serve(t *testing.T, allow string, ask func(string) Answer) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var running sync.WaitGroup
	allowed := func() []netip.Prefix { return []netip.Prefix{netip.MustParsePrefix(allow)} }
	running.Go(func() { Serve(t.Context(), l, allowed, ask) })
	t.Cleanup(running.Wait)
	return l.Addr().String()
}

func TestHTTPAnswers(t *testing.T) {
	for request, want := range map[string]int{
		"GET /ready/imap HTTP/1.1\r\nHost: a": 200, "HEAD /ready/imap?x HTTP/1.0": 200, "OPTIONS /ready/imap HTTP/1.0": 200,
		"GET /ready/pop3 HTTP/1.0": 503, "GET /ready/jmap HTTP/1.0": 503,
		"GET /ready/imapp HTTP/1.0": 404, "GET / HTTP/1.0": 404,
		"PROXY TCP4 192.0.2.1 192.0.2.2 1 2\r\nGET /ready/pop3 HTTP/1.0":                     503,
		"\r\n\r\n\x00\r\nQUIT\n\x20\x00\x00\x00GET /ready/imap HTTP/1.0":                     200,
		"\r\n\r\n\x00\r\nQUIT\n\x20\x00\x00\x05\x04\x00\x02\x00\x00GET /ready/imap HTTP/1.0": 200, // with padding
		"two words": 400, "GET /ready/imap HTTP/1.0\r\nA: " + strings.Repeat("a", maxRequest): 400,
	} {
		answer, err := http.ReadResponse(bufio.NewReader(strings.NewReader(reply(strings.NewReader(request+"\r\n\r\n"), fixed))), nil)
		if err != nil {
			t.Fatal(err)
		}
		if _ = answer.Body.Close(); answer.StatusCode != want {
			t.Errorf("%.40q gets %d, want %d", request, answer.StatusCode, want)
		}
	}
}

func TestOtherAddressesAndSilentClientsGetNothing(t *testing.T) {
	t.Parallel() // it waits for the time limit
	for _, c := range []struct{ allow, request, want string }{
		{"127.0.0.0/8", "imap weight\n", "up 40%\n"},
		{"127.0.0.0/8", "imap\n", "up ready 40%\n"}, {"127.0.0.0/8", "", ""}, {"192.0.2.0/24", "imap\n", ""},
	} {
		conn, err := net.Dial("tcp", serve(t, c.allow, fixed))
		if err != nil {
			t.Fatal(err)
		}
		_, _ = io.WriteString(conn, c.request) // the port may have closed the connection
		if got, _ := io.ReadAll(conn); string(got) != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
		_ = conn.Close()
	}
}

func TestHAProxyFollowsTheAnswers(t *testing.T) {
	require.Real(t)
	var state atomic.Uint32
	state.Store(uint32(Ready))
	address := serve(t, "127.0.0.0/8", func(service string) Answer {
		return map[string]Answer{"imap": {State(state.Load()), 100}}[service]
	})
	_, port, _ := net.SplitHostPort(address)
	proxy := haproxy.Start(t, haproxy.Service{
		Name: "imap", Address: loopback.FreeAddress(t),
		Servers: map[string]string{"mail-1": address + " agent-check agent-inter 100ms agent-send \"imap\\n\" agent-port " + port},
	})
	for _, next := range []State{Drain, Ready, Down, Ready} {
		if state.Store(uint32(next)); next == Ready {
			proxy.Await("imap", "mail-1")
		} else {
			proxy.Await("imap")
		}
	}
}

func FuzzReply(f *testing.F) {
	f.Add([]byte("imap\n"))
	f.Add([]byte("GET /ready/imap HTTP/1.1\r\nHost: a\r\n\r\n"))
	f.Fuzz(func(t *testing.T, request []byte) {
		if got := reply(bytes.NewReader(request), func(string) Answer { return Answer{} }); strings.HasPrefix(got, "up") || strings.HasPrefix(got, "HTTP/1.1 200") {
			t.Errorf("a node without services answers %q", got)
		}
	})
}
