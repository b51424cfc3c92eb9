package render

import (
	"errors"
	"net/netip"
	"slices"
	"strings"
	"testing"

	v1 "roster/proto/roster/v1"
)

// eachServer returns a template that writes a line for each server with clients.
func eachServer(t *testing.T, line string) Format {
	format, err := Template("own", []byte("{{range $b := .Backends}}{{range .Servers}}{{if .Clients}}"+line+"\n{{end}}{{end}}{{end}}"))
	if err != nil {
		t.Fatal(err)
	}
	return format
}

func trustingBalancer(n *v1.Node) *v1.Node {
	trusting(n, "10.0.0.0/24").Daemons[0].Trust.Lists[0].Balancers = []string{"10.0.0.99"}
	return n
}

func TestATemplateGetsAPortWithTheHeaderOnlyIfItSendsThat(t *testing.T) {
	const address, either = "{{.Address}}", "{{.Address}}{{if .Proxy}} header{{end}}"
	safe, open := mx(1, mxWithHeader), trustingBalancer(mx(1, mxWithHeader))
	both := mx(1, mxWithHeader, "imap:993+tls", "imap:20993+tls+v2")
	for name, c := range map[string]struct {
		line, last  string
		node        *v1.Node
		want, risks string
	}{
		"a first file":             {address, "", safe, "10.0.0.2:25\n", ""},
		"new ports":                {address, "10.0.0.2:993\n10.0.0.2:25\n", both, "10.0.0.2:993\n10.0.0.2:25\n", ""},
		"a trusted balancer":       {address, "10.0.0.2:25\n", open, "10.0.0.2:25\n", "trusted mail-1"},
		"host and port apart":      {"{{.Host}} {{.Port}}", "10.0.0.2 25\n", open, "10.0.0.2 25\n", "trusted mail-1"},
		"it reads .Proxy":          {either, "10.0.0.2:25\n", open, "10.0.0.2:20025 header\n", ""},
		"it reads one version":     {"{{.Address}}{{if eq .Proxy 2}} v2{{end}}", "", both, "10.0.0.2:20993 v2\n10.0.0.2:25\n", ""},
		"it always sends it":       {address + " header", "10.0.0.2:20025 header\n", open, "10.0.0.2:20025 header\n", ""},
		"the same, at a failover":  {"25 " + address, "25 10.0.0.3:20025\n", safe, "25 10.0.0.2:20025\n", ""},
		"its own port is the same": {"20025 " + address, "20025 10.0.0.2:25\n", safe, "20025 10.0.0.2:25\n", ""},
		"it writes no port":        {"{{.Host}}", "", open, "10.0.0.2\n", ""},
		"there is no other port":   {address, "", nodeOf(1, "", mxWithHeader), "10.0.0.2:20025\n", ""},
	} {
		format, last := eachServer(t, c.line), []byte(c.last)
		for range 2 {
			file, err := format(inputOf(c.node), Options{Last: last})
			namesFix := slices.ContainsFunc(file.Notes, func(n Note) bool { return strings.Contains(n.Text, ".Proxy") })
			if err != nil || string(file.Text) != c.want || risksOf(file) != c.risks || namesFix != (c.risks != "") {
				t.Errorf("%s: %q with %v, want %q with %q; %v", name, file.Text, file.Notes, c.want, c.risks, err)
			}
			last = file.Text
		}
	}
	if file, err := eachServer(t, address)(inputOf(open), Options{}); !errors.Is(err, ErrUnsafe) {
		t.Errorf("a first file for a port that trusts the balancer is %q: %v", file.Text, err)
	}
}

func TestATemplateMovesANodeToItsNewPortOnlyAfterThatHasAnswered(t *testing.T) {
	nodes := inputOf(trustingBalancer(mx(1, mxWithHeader)), trustingBalancer(mx(2, mxWithHeader)))
	for _, server := range []string{"{{.Address}}", "{{.Host}}\n{{.Port}}", "{{.Port}} {{.Host}}"} {
		format := eachServer(t, server+"{{if .Proxy}} header{{end}}")
		first, err := format(inputOf(mx(1), mx(2)), Options{})
		if err != nil {
			t.Fatal(err)
		}
		o := Options{Last: first.Text}
		expect := func(outcomes map[string]outcome, headers, attempts int, risks string) {
			t.Helper()
			o.outcomes = outcomes
			file, err := format(nodes, o)
			if err != nil || strings.Count(string(file.Text), "header") != headers || len(file.attempts) != attempts || risksOf(file) != risks {
				t.Errorf("after %v, the file is %q with %q and %d attempts: %v", outcomes, file.Text, risksOf(file), len(file.attempts), err)
			}
			o.Last = file.Text
		}
		blocked := outcome{failure: "it does not answer"}
		expect(map[string]outcome{}, 0, 2, "trusted mail-1 mail-2")
		expect(map[string]outcome{"10.0.0.2:20025": {}, "10.0.0.3:20025": blocked}, 1, 2, "trusted mail-2")
		expect(map[string]outcome{"10.0.0.3:20025": blocked}, 1, 1, "trusted mail-2")
		expect(map[string]outcome{"10.0.0.3:20025": {}}, 2, 1, "")
		expect(map[string]outcome{}, 2, 0, "")
	}
}

func TestOnlyATemplateThatWritesPortsSpeaksForItsHost(t *testing.T) {
	o := Options{Host: Host{Addresses: []netip.Addr{netip.MustParseAddr("10.0.0.99")}}}
	for line, want := range map[string]int{"{{.Host}}": 0, "{{.Address}} {{.Proxy}}": 1} {
		if file, err := eachServer(t, line)(inputOf(mx(1, mxWithHeader)), o); err != nil || len(file.addresses) != want {
			t.Errorf("%s speaks for %v: %v", line, file.addresses, err)
		}
	}
}
