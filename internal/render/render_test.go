package render

import (
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"roster/fsm/whatif"
	"roster/integration/rig/require"
	v1 "roster/proto/roster/v1"
)

// nodeOf returns a node that serves at these endpoints. An endpoint is SERVICE:PORT, with the
// optional suffixes +tls, +v1, +v2, +draining, +free and +/PATH.
func nodeOf(number int, store string, endpoints ...string) *v1.Node {
	n := &v1.Node{Id: fmt.Sprint("mail-", number), Region: "a", State: v1.NodeState_NODE_STATE_UP, Capacity: 100, AgentCapability: 5, Claims: &v1.NodeClaims{}}
	for _, text := range endpoints {
		words := strings.Split(text, "+")
		service, port, _ := strings.Cut(words[0], ":")
		e := &v1.Endpoint{Host: fmt.Sprintf("10.0.%d.%d", number/250, 1+number%250)}
		_, _ = fmt.Sscan(port, &e.Port)
		a := &v1.Assignment{Service: service, Pool: "pool-" + store, Wanted: v1.Wanted_WANTED_SERVING}
		for _, word := range words[1:] {
			switch word {
			case "tls":
				e.Tls = v1.Tls_TLS_IMPLICIT
			case "v1":
				e.ProxyProtocol = v1.ProxyProtocol_PROXY_PROTOCOL_V1
			case "v2":
				e.ProxyProtocol = v1.ProxyProtocol_PROXY_PROTOCOL_V2
			case "draining":
				a.Wanted = v1.Wanted_WANTED_DRAINING
			case "free":
				a = nil
			default:
				e.Path = word
			}
		}
		claims := n.GetClaims()
		if len(claims.GetServices()) == 0 || claims.GetServices()[len(claims.GetServices())-1].GetName() != service {
			claims.Services = append(claims.Services, &v1.ServiceClaim{Name: service, Storage: store})
			n.Reports = append(n.Reports, &v1.ServiceReport{Service: service, State: v1.ServiceState_SERVICE_STATE_SERVING})
			if a != nil {
				n.Assignments = append(n.Assignments, a)
			}
		}
		last := claims.GetServices()[len(claims.GetServices())-1]
		last.Endpoints = append(last.Endpoints, e)
	}
	return n
}

func inputOf(nodes ...*v1.Node) *v1.Traffic {
	return (&whatif.Cluster{Nodes: nodes}).Traffic(nil).Answer()
}

// layout returns each listener with its servers, in a few words.
func layout(c *Config) string {
	var words []string
	for _, l := range c.Listeners {
		for _, b := range l.backends() {
			word := fmt.Sprint(l.Port, ">", b.Name)
			if b != l.Backend {
				word += b.Paths[0]
			}
			for _, s := range b.Servers {
				word += fmt.Sprint(" ", strings.TrimPrefix(s.Node, "mail-"), ":", s.Port, []string{"", "v1", "v2"}[s.Proxy], map[bool]string{false: "off"}[s.Clients])
			}
			words = append(words, word)
		}
	}
	return strings.Join(words, ", ")
}

// allowing returns options for nodes that have no PROXY header and no TLS.
func allowing(o Options) Options {
	o.AllowOneAddress, o.AllowPlainPasswords = true, true
	return o
}

var haproxyCan = abilities{asksAgents: true, anyHeader: true}

type layoutCase struct {
	nodes   []*v1.Node
	options Options
	can     abilities
	want    string
	notes   []NoteKind
	// strict is true if the options allow no risk.
	strict bool
}

func (c layoutCase) allOptions() Options {
	if c.strict {
		return c.options
	}
	return allowing(c.options)
}

func layoutCases(cert string) map[string]layoutCase {
	asked := func(n *v1.Node, address string) *v1.Node { n.Claims.BalancerAddress = address; return n }
	down := func(n *v1.Node) *v1.Node { n.State = v1.NodeState_NODE_STATE_DOWN; return n }
	host := func(n *v1.Node, host string) *v1.Node { n.Claims.Services[0].Endpoints[0].Host = host; return n }
	inPool := func(n *v1.Node) *v1.Node { n.Assignments[0].Pool = "one"; return n }
	nodes := func(all ...*v1.Node) []*v1.Node { return all }
	return map[string]layoutCase{
		"usual ports": {
			nodes: nodes(nodeOf(1, "", "imap:1143", "imap:1993+tls", "lmtp:24", "smtp-inbound:2525", "smtp-outbound:26", "submission:1465+tls", "xmpp:5222")),
			want:  "25>smtp-inbound 1:2525, 143>imap 1:1143, 465>submission-tls 1:1465, 993>imap-tls 1:1993, 5222>xmpp 1:5222",
		},
		"the operator's ports": {
			nodes:   nodes(nodeOf(1, "", "imap:143", "imap:993+tls", "lmtp:24")),
			options: Options{Ports: map[string]uint16{"imap": 0, "lmtp": 2424, "imaps": 1}, Bind: []string{"0.0.0.0", "::"}, Region: "b"},
			want:    "993>imap-tls 1:993, 2424>lmtp 1:24", notes: []NoteKind{NoSuchBackend, NoSuchRegion},
		},
		"a header only where an endpoint needs it": {
			nodes: nodes(asked(nodeOf(1, "", "imap:143", "imap:10143+v2"), ":7410"), asked(nodeOf(2, "", "imap:143"), "[fd00::2]:7410"), asked(nodeOf(3, "", "imap:143+v1"), "0.0.0.0:1")),
			can:   haproxyCan, want: "143>imap 1:10143v2 2:143 3:143v1",
		},
		"nginx has one kind of header": {
			nodes: nodes(nodeOf(1, "", "imap:143", "imap:10143+v2", "smtp-inbound:25+v1"), nodeOf(2, "", "imap:143+v2", "smtp-inbound:25")),
			want:  "25>smtp-inbound 2:25, 143>imap 1:143", notes: []NoteKind{WrongHeader, WrongHeader},
		},
		"nginx follows most nodes": {
			nodes: nodes(nodeOf(1, "", "imap:143"), nodeOf(2, "", "imap:143+v1"), nodeOf(3, "", "imap:143+v1")),
			want:  "143>imap 2:143v1 3:143v1", notes: []NoteKind{WrongHeader},
		},
		"nginx follows the nodes with clients": {
			nodes: nodes(nodeOf(1, "", "imap:143+v1"), nodeOf(2, "", "imap:143+draining"), nodeOf(3, "", "imap:143+draining")),
			want:  "143>imap 1:143v1", notes: []NoteKind{WrongHeader, WrongHeader},
		},
		"an own service has the port of most nodes": {
			nodes: nodes(nodeOf(1, "", "xmpp:1"), nodeOf(2, "", "xmpp:5222"), nodeOf(3, "", "xmpp:5222")), want: "5222>xmpp 1:1 2:5222 3:5222",
			notes: []NoteKind{DifferentPorts},
		},
		"the name of the service means the main store": {
			nodes: nodes(inPool(nodeOf(1, "old", "imap:143")), inPool(nodeOf(2, "a", "imap:143")), inPool(nodeOf(3, "a", "imap:143"))), options: Options{Ports: map[string]uint16{"imap": 143}},
			want: "143>imap-a 2:143 3:143", notes: []NoteKind{NoPort},
		},
		"a named port stays when a store appears": {
			nodes: nodes(nodeOf(1, "a", "imap:993+tls"), nodeOf(2, "b", "imap:993+tls")), options: Options{Ports: map[string]uint16{"imap-tls": 1993, "imap-pool-b-tls": 0}},
			want: "1993>imap-pool-a-tls 1:993",
		},
		"a free node is listed only if its agent answers": {
			nodes: nodes(nodeOf(1, "", "imap:143"), asked(nodeOf(2, "", "imap:143+free"), ":7410"), nodeOf(3, "", "imap:143+free"), asked(nodeOf(4, "", "imap:143+free"), "127.0.0.1:7410")),
			can:   haproxyCan, want: "143>imap 1:143 2:143off", notes: []NoteKind{NoAgentPort},
		},
		"a node that is down stays": {
			nodes: nodes(down(nodeOf(1, "", "imap:143")), nodeOf(2, "", "imap:143+draining"), host(nodeOf(3, "", "imap:143"), "fd00::3")),
			want:  "143>imap 1:143 2:143off 3:143",
		},
		"the last node drains":               {nodes: nodes(nodeOf(1, "", "imap:143+draining")), want: "143>imap 1:143off"},
		"a template never has an empty list": {nodes: nodes(nodeOf(1, "", "imap:143+draining")), can: abilities{own: true}, want: "143>imap 1:143"},
		"two stores": {
			nodes:   nodes(nodeOf(1, "a", "imap:143"), nodeOf(2, "b", "imap:143")),
			options: Options{Ports: map[string]uint16{"imap-pool-a": 143, "imap-b": 10143}},
			want:    "143>imap-pool-a 1:143, 10143>imap-pool-b 2:143",
		},
		"plain web": {
			nodes: nodes(nodeOf(1, "", "jmap:8080+/jmap/session", "webdav:8080+/dav/cal")),
			want:  "80>jmap 1:8080, 80>webdav/dav 1:8080",
		},
		"one daemon for the web, without paths": {
			nodes: nodes(stalwartOf(1, "jmap:8080", "webdav:8081")), options: Options{HTTPSCert: cert},
			want: "443>jmap 1:8080, 443>webdav/dav 1:8081, 443>exchange.jmap/ews 1:8080",
		},
		"three web services on one port": {
			nodes: nodes(stalwartOf(1, "exchange:8080"), stalwartOf(2, "jmap:8080", "webdav:8080")),
			want:  "80>jmap 2:8080, 80>webdav/dav 2:8080, 80>exchange/ews 1:8080",
		},
		"only exchange": {nodes: nodes(stalwartOf(1, "exchange:8080")), want: "80>exchange 1:8080"},
		"no node of exchange gets clients": {
			nodes: nodes(stalwartOf(1, "exchange:8080+draining"), stalwartOf(2, "jmap:8080", "exchange:8080+free")),
			want:  "80>jmap 2:8080, 80>exchange.jmap/ews 2:8080",
		},
		"a template gets no backend that the cluster lacks": {
			nodes: nodes(stalwartOf(1, "jmap:8080")), can: abilities{own: true}, want: "80>jmap 1:8080",
		},
		"exchange follows the port of JMAP": {
			nodes: nodes(stalwartOf(1, "jmap:8080", "exchange:8080")), options: Options{Ports: map[string]uint16{"jmap": 8443}},
			want: "8443>jmap 1:8080, 8443>exchange/ews 1:8080",
		},
		"exchange opens no plain port, and leaves JMAP its own": {
			nodes:   nodes(stalwartOf(1, "jmap:443+tls", "jmap:8080", "exchange:443+tls", "exchange:8080")),
			options: Options{Ports: map[string]uint16{"jmap": 0}}, want: "443>jmap-tls 1:443", notes: []NoteKind{NoPort},
		},
		"TLS ends at the balancer": {
			nodes:   nodes(nodeOf(1, "", "jmap:443+tls", "jmap:8080", "webdav:8443+tls+/")),
			options: Options{HTTPSCert: cert}, want: "443>webdav 1:8443, 443>jmap/.well-known/jmap 1:8080",
		},
		"TLS to verified nodes": {
			nodes:   nodes(nodeOf(1, "", "jmap:443+tls", "jmap:8080")),
			options: Options{HTTPSCert: cert, Host: Host{HasIPv6: true}}, strict: true, want: "443>jmap 1:443",
		},
		"no plain port beside one with TLS": {nodes: nodes(nodeOf(1, "", "jmap:443+tls", "jmap:8080")), strict: true, want: "443>jmap-tls 1:443"},
		"only the nodes have a certificate": {
			nodes:   nodes(nodeOf(1, "", "jmap:443+tls", "jmap:8080", "webdav:443+tls", "webdav:8080")),
			options: Options{Ports: map[string]uint16{"jmap": 0, "webdav": 0, "webdav-tls": 0}, ACMEHTTP: true}, want: "443>jmap-tls 1:443",
		},
		"TLS ends at the nodes": {
			nodes: nodes(nodeOf(1, "", "jmap:443+tls", "webdav:443+tls")),
			want:  "443>jmap-tls 1:443", notes: []NoteKind{NoPort},
		},
		"text that is syntax": {
			nodes: nodes(nodeOf(1, "", "imap:143"), host(nodeOf(2, "", "imap:143"), "x;}\nlisten evil"), host(nodeOf(3, "", "imap:143"), "${HOME}")),
			want:  "143>imap 1:143", notes: []NoteKind{BadText, BadText},
		},
	}
}

func TestEachBackendGetsItsPortAndServers(t *testing.T) {
	for name, c := range layoutCases("/site.pem") {
		config, err := newConfig(inputOf(c.nodes...), c.allOptions(), c.can)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		var notes []NoteKind
		for _, n := range config.Notes {
			notes = append(notes, n.Kind)
		}
		if got := layout(config); got != c.want || !slices.Equal(notes, c.notes) {
			t.Errorf("%s: %s, with %v", name, got, config.Notes)
		}
	}
}

func TestAConfigWithoutBackendsOrWithOnePortTwiceIsRefused(t *testing.T) {
	if _, err := Named("haproxy")(inputOf(nodeOf(1, "", "lmtp:24")), Options{}); !errors.Is(err, ErrNoBackends) {
		t.Errorf("without a backend: %v", err)
	}
	if _, err := Named("haproxy")(inputOf(nodeOf(1, "", "imap:143", "pop3:110")), allowing(Options{Ports: map[string]uint16{"imap": 1, "pop3": 1}})); err == nil {
		t.Error("two services share a port")
	}
}

func TestTheBalancersAcceptEveryConfig(t *testing.T) {
	require.Real(t)
	require.HAProxy(t)
	require.Nginx(t)
	dir := t.TempDir()
	server := httptest.NewTLSServer(nil)
	server.Close()
	key, err := x509.MarshalPKCS8PrivateKey(server.TLS.Certificates[0].PrivateKey)
	cert := filepath.Join(dir, "site.pem")
	text := append(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})...)
	if err := errors.Join(err, os.WriteFile(cert, text, 0o600)); err != nil {
		t.Fatal(err)
	}
	cases, file := layoutCases(cert), filepath.Join(dir, "config")
	var many []*v1.Node
	for i := range 5000 {
		many = append(many, nodeOf(i, "", "imap:143"))
	}
	cases["5,000 nodes"] = layoutCase{nodes: many}
	cases["every greeting"] = layoutCase{nodes: []*v1.Node{nodeOf(1, "", "imap:143", "managesieve:4190", "pop3:110", "submission:587")}}
	for name, c := range cases {
		for format, check := range map[string][]string{
			"haproxy": {"haproxy", "-c", "-dW", "-f", file},
			// nginx opens the ports for a moment, so it gets a network of its own.
			"nginx": {"unshare", "--net", "nginx", "-t", "-e", "stderr", "-g", "pid " + filepath.Join(dir, "pid") + ";", "-c", file},
		} {
			c.options.Socket = filepath.Join(dir, "socket")
			rendered, err := Named(format)(inputOf(c.nodes...), c.allOptions())
			if err := errors.Join(err, os.WriteFile(file, rendered.Text, 0o600)); err != nil {
				t.Fatal(err)
			}
			if out, err := exec.Command(check[0], check[1:]...).CombinedOutput(); err != nil {
				t.Errorf("%s, %s: %v\n%s%.3000s", name, format, err, out, rendered.Text)
			}
		}
	}
}

func TestATemplateGetsEveryBackend(t *testing.T) {
	format, err := Template("own.tmpl", []byte("\ufeff{{range .Backends}}{{.Name}}{{range .Servers}} {{.Address}} {{.Clients}}{{end}}{{end}}"))
	if err != nil {
		t.Fatal(err)
	}
	file, err := format(inputOf(nodeOf(1, "", "lmtp:24"), nodeOf(2, "", "lmtp:24+free")), Options{})
	if string(file.Text) != "lmtp 10.0.0.2:24 true 10.0.0.3:24 false" {
		t.Errorf("%q, %v", file.Text, err)
	}
	if _, err := Template("own.tmpl", []byte("{{range")); err == nil {
		t.Error("a broken template was read")
	}
}

// No text of a node reaches a config with a character that could be syntax there.
func FuzzTextOfNodesStaysText(f *testing.F) {
	for _, text := range []string{"a", "a\n  bind :1", "a;}", "$(id)", "${HOME}", "a #", `a"`, "fe80::1%a b", "/dav }", "/a\nb", "a\\"} {
		f.Add(text, text, text, text, text)
		f.Add("10.0.0.9", "/"+text, text, "", ":7410")
	}
	f.Fuzz(func(t *testing.T, host, path, region, store, agent string) {
		n := nodeOf(2, store, "webdav:80")
		n.Region, n.Claims.BalancerAddress, n.Assignments[0].Pool = region, agent, ""
		e := n.GetClaims().GetServices()[0].GetEndpoints()[0]
		e.Host, e.Path = host, path
		config, err := newConfig(inputOf(nodeOf(1, "", "jmap:80", "webdav:80"), n), allowing(Options{Ports: map[string]uint16{"webdav": 80}}), haproxyCan)
		if err != nil {
			t.Fatal(err)
		}
		var words []string
		for _, b := range config.Backends {
			words = append(append(words, b.Name), b.Paths...)
			for _, s := range b.Servers {
				words = append(words, s.Node, s.Region, s.Address, s.Host, s.AgentHost)
			}
		}
		if all := strings.Join(words, ""); strings.Trim(all, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-~/:[]") != "" {
			t.Errorf("a config gets %q", words)
		}
		for _, note := range config.Notes {
			if strings.ContainsAny(note.Text, "\r\n") {
				t.Errorf("a note has two lines: %q", note.Text)
			}
		}
	})
}
