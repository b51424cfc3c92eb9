package haproxy

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"roster/integration/rig/await"
	"roster/integration/rig/loopback"
	"roster/integration/rig/require"
	"roster/internal/render/statsocket"
)

// Retries says whether HAProxy tries another server after a refused connection.
type Retries bool

// Values of Retries.
const (
	AsRendered Retries = true
	NoRetries  Retries = false
)

// NoSocket is a flag for Follow. With it, the renderer cannot ask HAProxy.
const NoSocket = "--socket="

// NoHeader is a flag for Follow, for daemons that take no PROXY header.
const NoHeader = "--allow-one-address"

// Follow runs HAProxy with the config that `roster endpoint render --watch` keeps current. Call it
// when the cluster has a topology. start must start roster with the given arguments, as
// Cluster.Background does. flags are further ones, such as --bind. The test must run as root.
func Follow[Process any](t testing.TB, start func(name string, args ...string) Process, retries Retries, flags ...string) *Proxy {
	t.Helper()
	require.HAProxy(t)
	dir := loopback.Dir(t)
	rendered, used, pid := filepath.Join(dir, "rendered.cfg"), filepath.Join(dir, "used.cfg"), filepath.Join(dir, "pid")
	p := &Proxy{t: t, socket: statsocket.Socket(filepath.Join(dir, "stats")), reloads: filepath.Join(dir, "reloads")}
	edit := ""
	if !retries {
		edit = "s/retries [0-9]*/retries 0/; /redispatch/d"
	}
	if slices.Contains(flags, NoSocket) { // the test still needs it
		edit += "\n/^global/a stats socket " + string(p.socket) + " level admin"
	}
	reload := fmt.Sprintf("sed '%s' %s >%s && if [ -e %[4]s ]; then kill -USR2 $(cat %[4]s); fi && cksum <%[2]s >>%[5]s", edit, rendered, used, pid, p.reloads)
	p.reload = reload
	start("render-"+filepath.Base(dir), append([]string{
		"endpoint", "render", "--format", "haproxy", "--out", rendered, "--watch", "--check", "haproxy -c -f {file}", "--reload", reload,
		"--socket", string(p.socket),
	}, flags...)...)
	await.Within(t, patience, 20*time.Millisecond, "the config is rendered", func() error {
		_, err := os.Stat(p.reloads)
		return err
	})
	p.run(dir, "-W", "-p", pid, "-f", used)
	return p
}

// ReloadByHand reloads HAProxy as another program would, such as the hook of a certificate's renewal.
func (p *Proxy) ReloadByHand() {
	p.t.Helper()
	info := func() string {
		text, _ := p.socket.Ask(p.t.Context(), "show info") // it does not answer for a moment
		return regexp.MustCompile(`(?m)^Pid: \d+`).FindString(text)
	}
	before := info()
	if out, err := exec.Command("sh", "-c", p.reload).CombinedOutput(); err != nil {
		p.t.Fatalf("%v: %s", err, out)
	}
	await.True(p.t, patience, "a new worker runs", func() bool { return !slices.Contains([]string{"", before}, info()) })
}

// Reloads returns how often the config has changed since Follow.
func (p *Proxy) Reloads() int {
	p.t.Helper()
	text, err := os.ReadFile(p.reloads)
	if err != nil {
		p.t.Fatal(err)
	}
	return len(slices.Compact(slices.Collect(strings.Lines(string(text))))) - 1
}

// Order gives HAProxy an operator's command that has no output.
func (p *Proxy) Order(command string) {
	p.t.Helper()
	if answer, err := p.socket.Ask(p.t.Context(), command); err != nil || strings.TrimSpace(answer) != "" {
		p.t.Fatalf("%s: %q, %v", command, answer, err)
	}
}

// CheckAt sends HAProxy's own checks of a server to an IP address.
func (p *Proxy) CheckAt(service, server, address string) {
	p.t.Helper()
	if answer, err := p.socket.Ask(p.t.Context(), "set server "+service+"/"+server+" check-addr "+address); err != nil {
		p.t.Fatalf("%q, %v", answer, err)
	}
}
