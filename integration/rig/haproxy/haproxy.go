// Package haproxy runs HAProxy for a test, in front of the nodes as in a real cluster.
// HAProxy checks the nodes, and sends a client to another node if the first one refuses
// the connection. The package owns the process and its config. It must not know what
// the servers are. Many goroutines may use a Proxy at the same time.
package haproxy

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"text/template"
	"time"

	"roster/integration/rig/await"
	"roster/integration/rig/loopback"
	"roster/integration/rig/require"
	"roster/internal/render/statsocket"
)

// patience is the longest time to wait for HAProxy.
const patience = time.Minute

// These are columns of `show stat`.
const status, weight, agentStatus = 17, 18, 62

// Service is one port of HAProxy with the servers behind it.
type Service struct {
	// Name such as imap.
	Name string
	// Address that clients connect to, as host:port.
	Address string
	// Servers by name, as host:port.
	Servers map[string]string
	// Check has further lines for the section, for checks that do more than connect:
	// "option tcp-check", "tcp-check expect string OK".
	Check []string
	// ProxyProtocol sends the client's address to the servers, also in checks.
	ProxyProtocol bool
	// LeastConn chooses the server with the fewest sessions, instead of each in turn.
	LeastConn bool
}

// Careful returns Service.Check as an operator without Roster would write it. It expects a greeting
// at HAProxy's default pace, and ends the sessions of a server that is down.
func Careful(greeting string) []string {
	return []string{
		"option tcp-check", "tcp-check expect string '" + greeting + "'", "timeout connect 2s", "timeout check 2s",
		"default-server check inter 2s fall 3 rise 2 on-marked-down shutdown-sessions",
	}
}

// Usual returns Service.Check with HAProxy's default pace, and a check of the greeting.
func Usual(greeting string) []string {
	return []string{"option tcp-check", "tcp-check expect string '" + greeting + "'", "default-server check inter 2s fall 3 rise 2"}
}

// Frequent returns Service.Check with the pace of a rendered config that has no stats socket.
func Frequent(greeting string) []string {
	return []string{
		"option tcp-check", "tcp-check expect string '" + greeting + "'", "timeout connect 2s", "timeout check 3500ms",
		"default-server check inter 2s downinter 500ms fall 1 rise 1 observe layer4 error-limit 1 on-error mark-down",
	}
}

// Proxy is a running HAProxy.
type Proxy struct {
	t      testing.TB
	socket statsocket.Socket
	// reload is the renderer's command. The file reloads has the checksum of the config at each reload.
	reload, reloads string
	// dir and arguments are those of its last start. stop ends that process.
	dir       string
	arguments []string
	stop      func()
}

var config = template.Must(template.New("").Parse(`global
  log stdout format raw local0
  stats socket {{.Socket}}
defaults
  mode tcp
  log global
  option tcplog
  option redispatch 1
  retries 3
  timeout connect 5s
  timeout check 5s
  timeout client 1h
  timeout server 1h
  default-server check inter 200ms fall 1 rise 1
{{range .Services}}
listen {{.Name}}
  bind {{.Address}}
  balance {{if .LeastConn}}leastconn{{else}}roundrobin{{end}}
{{- range .Check}}
  {{.}}
{{- end}}
{{- $header := .ProxyProtocol}}
{{- range $name, $address := .Servers}}
  server {{$name}} {{$address}}{{if $header}} send-proxy-v2 check-send-proxy{{end}}
{{- end}}
{{end}}`))

// Start runs HAProxy in the network of the test until the test ends. If the test fails,
// it prints the last connections.
func Start(t testing.TB, services ...Service) *Proxy {
	t.Helper()
	require.HAProxy(t)
	dir := loopback.Dir(t)
	p := &Proxy{t: t, socket: statsocket.Socket(filepath.Join(dir, "stats"))}
	var text bytes.Buffer
	if err := config.Execute(&text, map[string]any{"Socket": p.socket, "Services": services}); err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(dir, "haproxy.cfg")
	if err := os.WriteFile(file, text.Bytes(), 0o600); err != nil {
		t.Fatal(err)
	}
	p.run(dir, "-f", file)
	return p
}

// terminate repeats SIGTERM until HAProxy has ended. Its master can miss one during a reload.
func terminate(cmd *exec.Cmd) {
	ended := make(chan struct{})
	go func() {
		_ = cmd.Wait() // only its end matters
		close(ended)
	}()
	for {
		_ = cmd.Process.Signal(syscall.SIGTERM)
		select {
		case <-ended:
			return
		case <-time.After(time.Second):
		}
	}
}

// run starts HAProxy, and waits until it answers.
func (p *Proxy) run(dir string, arguments ...string) {
	t := p.t
	t.Helper()
	log, err := os.Create(filepath.Join(dir, "log"))
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command("haproxy", append([]string{"-db"}, arguments...)...)
	cmd.Stdout, cmd.Stderr = log, log
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	p.dir, p.arguments, p.stop = dir, arguments, sync.OnceFunc(func() { terminate(cmd) })
	stop := p.stop
	t.Cleanup(func() {
		stop()
		_ = log.Close()
		if t.Failed() {
			t.Logf("HAProxy: %s", tail(log.Name()))
		}
	})
	await.Within(t, patience, 20*time.Millisecond, "HAProxy runs", func() error {
		if _, err := p.up(""); err != nil {
			return fmt.Errorf("%w: %s", err, tail(log.Name()))
		}
		return nil
	})
}

// Stop ends HAProxy, and returns a function that starts it again.
func (p *Proxy) Stop() (start func()) {
	p.stop()
	return func() { p.run(p.dir, p.arguments...) }
}

func tail(file string) string {
	const most = 4096
	text, err := os.ReadFile(file)
	if err != nil {
		return err.Error()
	}
	return string(text[max(0, len(text)-most):])
}

// Await waits until HAProxy sends clients of a service to exactly these servers.
func (p *Proxy) Await(service string, servers ...string) {
	p.t.Helper()
	await.Within(p.t, patience, 50*time.Millisecond, fmt.Sprintf("HAProxy sends %s to %v", service, servers), func() error {
		return p.Sends(service, servers...)
	})
}

// AwaitFullWeight waits until agents have given these servers their full weight. A service gets it
// half a minute after it has become ready.
func (p *Proxy) AwaitFullWeight(service string, servers ...string) {
	p.t.Helper()
	await.Within(p.t, 2*patience, 200*time.Millisecond, "the servers of "+service+" have their full weight", func() error {
		text, err := p.socket.Ask(p.t.Context(), "show stat")
		if err != nil {
			return err
		}
		// A server also has the weight 100 until its agent has answered for the first time.
		full := map[string]bool{}
		for line := range strings.Lines(text) {
			if row := strings.Split(line, ","); len(row) > agentStatus && row[0] == service {
				full[row[1]] = row[weight] == "100" && strings.HasSuffix(row[agentStatus], "L7OK")
			}
		}
		if slices.ContainsFunc(servers, func(server string) bool { return !full[server] }) {
			return fmt.Errorf("HAProxy says:\n%s", text)
		}
		return nil
	})
}

// Weight returns the weight of a server.
func (p *Proxy) Weight(service, server string) int {
	p.t.Helper()
	servers, err := p.socket.Servers(p.t.Context())
	i := slices.IndexFunc(servers, func(s statsocket.Server) bool { return s.Backend == service && s.Name == server })
	if i < 0 {
		p.t.Fatalf("HAProxy has no server %s/%s: %v", service, server, err)
	}
	return servers[i].Weight
}

// Avoids reports whether a server is down, drains, or has the lowest weight.
func (p *Proxy) Avoids(service, server string) bool {
	p.t.Helper()
	text, err := p.socket.Ask(p.t.Context(), "show stat -1 4 -1") // only servers
	if err != nil {
		p.t.Fatal(err)
	}
	for line := range strings.Lines(text) {
		if row := strings.Split(line, ","); row[0] == service && row[1] == server {
			hasAgent := row[agentStatus] != "" // without one, all servers have the weight 1
			hasLowWeight := row[weight] == "0" || row[weight] == "1"
			return !strings.HasPrefix(row[status], "UP") || hasAgent && hasLowWeight
		}
	}
	return true
}

// Sends returns an error unless HAProxy sends clients of a service to exactly these servers.
func (p *Proxy) Sends(service string, servers ...string) error {
	up, err := p.up(service)
	if err == nil && !slices.Equal(up, slices.Sorted(slices.Values(servers))) {
		err = fmt.Errorf("it sends them to %v", up)
	}
	return err
}

// Disables returns an error unless exactly these servers of a backend are disabled.
func (p *Proxy) Disables(backend string, servers ...string) error {
	all, err := p.socket.Servers(p.t.Context())
	var disabled []string
	for _, s := range all {
		if s.Backend == backend && s.Disabled {
			disabled = append(disabled, s.Name)
		}
	}
	if err == nil && !slices.Equal(disabled, servers) {
		err = fmt.Errorf("%s has the disabled servers %v", backend, disabled)
	}
	return err
}

// up lists the servers whose last check passed, by name.
func (p *Proxy) up(service string) ([]string, error) {
	servers, err := p.socket.Servers(p.t.Context())
	var up []string
	for _, s := range servers {
		if s.Backend == service && s.Up {
			up = append(up, s.Name)
		}
	}
	return slices.Sorted(slices.Values(up)), err
}

// TimesDown returns how often servers of some services have gone down since the last reload.
func (p *Proxy) TimesDown(services ...string) (sum int) {
	p.t.Helper()
	text, err := p.socket.Ask(p.t.Context(), "show stat -1 4 -1") // only servers
	if err != nil {
		p.t.Fatal(err)
	}
	const timesDown = 22 // a column
	for line := range strings.Lines(text) {
		if row := strings.Split(line, ","); slices.Contains(services, row[0]) {
			n, _ := strconv.Atoi(row[timesDown]) // it is empty without a check
			sum += n
		}
	}
	return sum
}
