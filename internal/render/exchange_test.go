package render

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"roster/integration/rig/await"
	"roster/integration/rig/haproxy"
	"roster/integration/rig/netns"
	"roster/integration/rig/require"
	v1 "roster/proto/roster/v1"
)

// stalwartOf is like nodeOf, for a node whose services are those of one Stalwart.
func stalwartOf(number int, endpoints ...string) *v1.Node {
	n := nodeOf(number, "", endpoints...)
	for _, claim := range n.GetClaims().GetServices() {
		claim.Daemon = "stalwart"
	}
	return n
}

// stalwart is a node with some web services at one port. Each answer is its name.
func (s *webSite) stalwart(number int, services ...string) *v1.Node {
	socket, err := net.Listen("tcp", "127.0.0.1:0")
	s.must(err)
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "mail-", number) })}
	s.t.Cleanup(func() { _ = server.Close() })
	go server.Serve(socket) //nolint:errcheck // it ends with Close
	var endpoints []string
	for _, service := range services {
		endpoints = append(endpoints, fmt.Sprint(service, ":", socket.Addr().(*net.TCPAddr).Port))
	}
	n := stalwartOf(number, endpoints...)
	for _, claim := range n.GetClaims().GetServices() {
		claim.Endpoints[0].Host = "127.0.0.1"
	}
	return n
}

// balance starts a balancer, and returns its address. Each has an address of its own.
func (s *webSite) balance(format string, number int, nodes ...*v1.Node) (host string) {
	host, dir := fmt.Sprint("127.0.1.", number), s.t.TempDir()
	o := Options{Bind: []string{host}, Socket: filepath.Join(dir, "socket")}
	file, err := Named(format)(inputOf(nodes...), allowing(o))
	s.must(err)
	if format == "haproxy" {
		haproxy.Run(s.t, file.Text, o.Socket)
		return host
	}
	config := filepath.Join(dir, "nginx.conf")
	s.must(os.WriteFile(config, file.Text, 0o600))
	nginx := exec.Command("nginx", "-e", "stderr", "-g", "daemon off; pid "+filepath.Join(dir, "pid")+";", "-c", config)
	s.must(nginx.Start())
	s.t.Cleanup(func() {
		_ = nginx.Process.Signal(syscall.SIGTERM)
		_ = nginx.Wait() // only its end matters
	})
	await.Within(s.t, patience, 20*time.Millisecond, "nginx listens", func() error {
		conn, err := net.Dial("tcp", host+":80")
		if err != nil {
			return err
		}
		return conn.Close()
	})
	return host
}

// nodeFor returns the node that answers a request from an address.
func (s *webSite) nodeFor(from, url string, login func(*http.Request)) string {
	dialer := &net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(from)}}
	client := &http.Client{Timeout: patience, Transport: &http.Transport{DialContext: dialer.DialContext, DisableKeepAlives: true}}
	request, err := http.NewRequest(http.MethodPost, url, nil)
	s.must(err)
	login(request)
	answer, err := client.Do(request)
	s.must(err)
	defer func() { _ = answer.Body.Close() }()
	name, err := io.ReadAll(answer.Body)
	s.must(err)
	return string(name)
}

// nodesOfUsers returns the node of each of some users. Each user changes its path, its password and its address.
func (s *webSite) nodesOfUsers(balancer string) (nodes []string) {
	s.t.Helper()
	paths := []string{"/EWS/Exchange.asmx", "/ews/exchange.asmx", "/Microsoft-Server-ActiveSync?Cmd=Ping", "/MAPI/emsmdb/", "/OAB/a/", "/AutoDiscover/x"}
	for user := range 60 {
		var seen []string
		for i, path := range paths {
			login := func(r *http.Request) { r.SetBasicAuth(fmt.Sprintf("user%d@example.test", user), path) }
			seen = append(seen, s.nodeFor(fmt.Sprint("127.0.2.", i+1), "http://"+balancer+path, login))
		}
		if len(slices.Compact(slices.Clone(seen))) != 1 {
			s.t.Fatalf("user %d reaches %v", user, seen)
		}
		nodes = append(nodes, seen[0])
	}
	return nodes
}

func distinct(names []string) []string { return slices.Compact(slices.Sorted(slices.Values(names))) }

func TestAnExchangeClientStaysOnOneNodeBehindEachBalancer(t *testing.T) {
	require.Real(t)
	require.HAProxy(t)
	require.Nginx(t)
	if _, inside := netns.Enter(t); !inside {
		return
	}
	s, balancers := newWebSite(t), 0
	for _, format := range []string{"haproxy", "nginx"} {
		for _, services := range [][]string{{"jmap"}, {"jmap", "exchange"}} {
			start := func(nodes ...*v1.Node) string { balancers++; return s.balance(format, balancers, nodes...) }
			nodes := []*v1.Node{s.stalwart(1, services...), s.stalwart(2, services...), s.stalwart(3, services...), s.stalwart(4, services...)}
			first := start(nodes[1:]...)
			before := s.nodesOfUsers(first)
			if got := distinct(before); len(got) != 3 {
				t.Errorf("%s, %v: the users reach only %v", format, services, got)
			}
			if second := s.nodesOfUsers(start(nodes[1:]...)); !slices.Equal(second, before) {
				t.Errorf("%s, %v: two balancers choose\n%v\n%v", format, services, before, second)
			}
			after := s.nodesOfUsers(start(nodes...))
			for user := range after {
				if after[user] != before[user] && after[user] != "mail-1" {
					t.Errorf("%s, %v: mail-1 moves user %d from %s to %s", format, services, user, before[user], after[user])
				}
			}

			var withTokens, ofJMAP []string
			for i := range 12 {
				login := func(r *http.Request) { r.Header.Set("Authorization", fmt.Sprint("Bearer token", i)) }
				withTokens = append(withTokens, s.nodeFor(webClient, "http://"+first+"/EWS/Exchange.asmx", login))
				ofJMAP = append(ofJMAP, s.nodeFor(webClient, "http://"+first+"/jmap/ews", login))
			}
			if len(distinct(withTokens)) != 1 || len(distinct(ofJMAP)) == 1 {
				t.Errorf("%s, %v: a client with tokens reaches %v, and by JMAP %v", format, services, withTokens, ofJMAP)
			}
		}
	}
}

func TestNoBalancerCutsAWaitOfActiveSync(t *testing.T) {
	const longestWait = 59 * time.Minute
	node := stalwartOf(1, "jmap:8080", "jmap:443+tls", "exchange:8080", "exchange:443+tls")
	for format, limit := range map[string]*regexp.Regexp{
		"haproxy": regexp.MustCompile(`timeout (?:client|server) (\w+)`),
		"nginx":   regexp.MustCompile(`proxy_(?:read_)?timeout (\w+)`),
	} {
		file, err := Named(format)(inputOf(node), allowing(Options{Ports: map[string]uint16{"exchange-tls": 8443}}))
		if err != nil {
			t.Fatal(err)
		}
		sections := regexp.MustCompile(`\n(frontend |backend |http \{)|\n  server \{\n    listen \S+ so_keepalive`).Split(string(file.Text), -1)[1:]
		for _, section := range sections {
			own := append(limit.FindStringSubmatch(section), "", "")[1]
			if lasts, _ := time.ParseDuration(own); lasts <= longestWait {
				t.Errorf("%s has the limit %q in:\n%s", format, own, section)
			}
		}
		if len(sections) < 3 {
			t.Errorf("%s has only %d sections", format, len(sections))
		}
	}
}

func TestNginxHashesOnlyOverTheNodesThatShouldGetClients(t *testing.T) {
	near, far, leaving := Server{Node: "near", Clients: true}, Server{Node: "far", Clients: true, Backup: true}, Server{Node: "leaving"}
	for want, servers := range map[string][]Server{"near": {leaving, far, near}, "far": {leaving, far}, "leaving": {leaving}} {
		if got := hashedServers(&Backend{Servers: servers}); len(got) != 1 || got[0].Node != want {
			t.Errorf("got %v, want %s", got, want)
		}
	}
}

func TestNoTwoServersHaveOneID(t *testing.T) {
	b, ids := new(Backend), make(map[uint32]bool)
	for i := range 5000 {
		b.Servers = append(b.Servers, Server{Node: strings.Repeat("x", i%7) + fmt.Sprint(i*7919)})
	}
	for _, id := range serverIDs(b) {
		ids[id] = true
	}
	if len(ids) != len(b.Servers) || ids[0] {
		t.Errorf("%d servers have %d ids", len(b.Servers), len(ids))
	}
}
