// Package systemd boots hosts for tests. Each host runs this machine's own Debian in
// separate namespaces, with systemd as its first process. Its changes to files stay in
// memory and are lost with it. The package owns all processes of its hosts, and ends
// them. It must not know what runs there. A Host belongs to one test.
package systemd

import (
	"cmp"
	_ "embed"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"roster/integration/rig/await"
	"roster/integration/rig/netns"
	"roster/integration/rig/require"
)

//go:embed boot.sh
var script string

// patience is the longest time for a boot, even on a busy machine.
const patience = 2 * time.Minute

// Host is a booted system.
type Host struct {
	t    testing.TB
	boot *exec.Cmd
	log  string // what the system printed at boot and later
	init int
}

// Boot boots a host and starts these units. The host has the files of this machine and
// the given files, by path. It uses the network of on.
func Boot(t testing.TB, on *netns.Host, files map[string]string, units ...string) *Host {
	t.Helper()
	return BootFrom(t, "/", on, files, units...)
}

// BootFrom is like Boot, but the host has the files below root instead of this machine's.
func BootFrom(t testing.TB, root string, on *netns.Host, files map[string]string, units ...string) *Host {
	t.Helper()
	return BootSharing(t, root, "", on, files, units...)
}

// BootSharing is like BootFrom, and the host sees a folder of this machine as /shared.
// Several hosts can share one folder. If shared is empty, there is no such folder.
func BootSharing(t testing.TB, root, shared string, on *netns.Host, files map[string]string, units ...string) *Host {
	t.Helper()
	require.Systemd(t)
	dir := t.TempDir()
	for path, text := range files {
		file := filepath.Join(dir, "files", path)
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			t.Fatal(err)
		}
		mode := fs.FileMode(0o644)
		if strings.HasPrefix(text, "\x7fELF") || strings.HasPrefix(text, "#!") {
			mode = 0o755
		}
		if err := os.WriteFile(file, []byte(text), mode); err != nil {
			t.Fatal(err)
		}
	}
	name := fmt.Sprintf("roster-test-%d-%s", os.Getpid(), filepath.Base(on.Namespace()))
	h := &Host{t: t, log: filepath.Join(dir, "log")}
	log, err := os.Create(h.log)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = log.Close() }()
	// When the first process of a process namespace ends, the kernel ends all others in
	// it.
	h.boot = exec.Command("unshare", "--mount", "--propagation", "private", "--pid", "--fork", "--kill-child", "--mount-proc",
		"sh", "-c", script, "boot", dir, on.Namespace(), name, strings.Join(units, " "), root, shared)
	h.boot.Stdout, h.boot.Stderr = log, log
	// The signal comes when the starting thread ends. So netns.Host.Do, which ends its
	// thread, must not get this one.
	runtime.LockOSThread()
	t.Cleanup(runtime.UnlockOSThread)
	h.boot.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := h.boot.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if t.Failed() && h.init != 0 {
			journal, _ := h.Command("journalctl", "--no-pager", "--boot", "--lines=50", "--output=short-precise").CombinedOutput()
			t.Logf("journal of %s:\n%s", name, journal)
		}
		_ = h.boot.Process.Kill()
		_ = h.boot.Wait()
		await.Within(t, patience, 20*time.Millisecond, "everything has ended in "+name, func() error { return removeGroups(name) })
		if t.Failed() {
			t.Logf("what %s printed:\n%s", name, h.printed())
		}
	})
	h.await(0)
	return h
}

// Reboot boots the system again, as `reboot` does. Firewall rules are lost.
func (h *Host) Reboot() {
	h.t.Helper()
	old := h.init
	h.Run("systemctl", "reboot")
	h.await(old)
}

// await waits until the system is up. Its first process must be another one than old.
func (h *Host) await(old int) {
	h.t.Helper()
	await.Within(h.t, patience, 50*time.Millisecond, "the system is up", func() error {
		h.init = firstProcess(h.boot.Process.Pid)
		if h.init == 0 || h.init == old {
			return fmt.Errorf("systemd does not run: %s", h.printed())
		}
		out, _ := h.Command("systemctl", "is-system-running").CombinedOutput()
		if state := strings.TrimSpace(string(out)); state != "running" && state != "degraded" {
			return fmt.Errorf("it is %s", state)
		}
		return nil
	})
}

func (h *Host) printed() []byte {
	text, _ := os.ReadFile(h.log)
	return text
}

// Command returns a command that runs on the host.
func (h *Host) Command(argv ...string) *exec.Cmd {
	first := cmp.Or(firstProcess(h.boot.Process.Pid), h.init) // a command may have rebooted the host
	return exec.Command("nsenter", append([]string{"--all", "--target", strconv.Itoa(first), "--"}, argv...)...)
}

// Run runs a command on the host, and returns its output without the last line break.
func (h *Host) Run(argv ...string) string {
	h.t.Helper()
	out, err := h.Command(argv...).CombinedOutput()
	if err != nil {
		h.t.Fatalf("%s: %v\n%s", strings.Join(argv, " "), err, out)
	}
	return strings.TrimSuffix(string(out), "\n")
}

// firstProcess returns the process id of the systemd that descends from a process. 0:
// it does not run.
func firstProcess(pid int) int {
	children, err := os.ReadFile(fmt.Sprintf("/proc/%d/task/%d/children", pid, pid))
	if err != nil {
		return 0
	}
	for word := range strings.FieldsSeq(string(children)) {
		child, _ := strconv.Atoi(word)
		status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", child))
		for line := range strings.Lines(string(status)) {
			if ids, ok := strings.CutPrefix(line, "NSpid:"); ok && strings.HasSuffix(strings.TrimSpace(ids), "\t1") && strings.HasPrefix(string(status), "Name:\tsystemd\n") {
				return child
			}
		}
		if found := firstProcess(child); found != 0 {
			return found
		}
	}
	return 0
}

// removeGroups removes the control groups of a system. It fails while something runs there.
func removeGroups(name string) error {
	for _, root := range []string{"/sys/fs/cgroup/systemd", "/sys/fs/cgroup/unified", "/sys/fs/cgroup"} {
		var groups []string
		err := filepath.WalkDir(filepath.Join(root, name), func(path string, d fs.DirEntry, err error) error {
			if err == nil && d.IsDir() {
				groups = append(groups, path)
			}
			return nil
		})
		if err != nil {
			return err
		}
		for i := len(groups) - 1; i >= 0; i-- {
			if err := syscall.Rmdir(groups[i]); err != nil && !errors.Is(err, syscall.ENOENT) {
				return fmt.Errorf("%s: %w", groups[i], err)
			}
		}
	}
	return nil
}
