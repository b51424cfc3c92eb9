package haproxy

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"roster/integration/rig/await"
	"roster/integration/rig/loopback"
	"roster/integration/rig/require"
	"roster/internal/render/statsocket"
)

// FromFile is an HAProxy whose config the test has written.
type FromFile struct {
	t           testing.TB
	config, pid string
}

// Run runs HAProxy with a config that has a stats socket at a path. The test must run as root.
func Run(t testing.TB, config []byte, socket string) *FromFile {
	t.Helper()
	require.HAProxy(t)
	dir := loopback.Dir(t)
	f := &FromFile{t: t, config: filepath.Join(dir, "haproxy.cfg"), pid: filepath.Join(dir, "pid")}
	f.must(os.WriteFile(f.config, config, 0o600))
	p := &Proxy{t: t, socket: statsocket.Socket(socket)}
	p.run(dir, "-W", "-p", f.pid, "-f", f.config)
	return f
}

// Reload gives HAProxy another config, and waits until runs returns nil. It repeats the signal, since
// HAProxy's master can miss one during its start.
func (f *FromFile) Reload(config []byte, runs func() error) {
	f.t.Helper()
	f.must(os.WriteFile(f.config, config, 0o600))
	text, err := os.ReadFile(f.pid)
	f.must(err)
	pid, err := strconv.Atoi(strings.TrimSpace(string(text)))
	f.must(err)
	await.Within(f.t, patience, time.Millisecond, "HAProxy runs the new config", func() error {
		f.must(syscall.Kill(pid, syscall.SIGUSR2))
		return await.Holds(3*time.Second, 20*time.Millisecond, runs)
	})
}

func (f *FromFile) must(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}
