package cluster

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"roster/integration/rig/checker/history"
	"roster/integration/rig/loopback"
)

// protocols maps services to the names that the checker has for their protocols.
var protocols = map[string]string{"imap": "imap", "jmap": "jmap", "webdav": "webdav", "smtp-inbound": "smtp", "smtp-outbound": "smtp", "submission": "smtp"}

// Targets returns the addresses of every service that the nodes can run.
func Targets(nodes ...Node) []history.Target {
	var targets []history.Target
	for _, n := range nodes {
		for _, s := range n.Services {
			targets = append(targets, history.Target{
				Node: n.ID, Service: s.Name, Address: net.JoinHostPort(n.host(), strconv.Itoa(s.Port)), Protocol: protocols[s.Name], Path: s.Path,
			})
		}
	}
	return targets
}

// On a busy machine, a greeting can take longer than the checker allows by default.
const (
	dialTimeout = 2 * time.Second
	blindAfter  = dialTimeout + 3*time.Second
)

// Watcher is a running checker.
type Watcher struct {
	// Dir is the folder with the log.
	Dir string

	t        testing.TB
	interval time.Duration
	// mu is needed since the follower of the cluster's events also sends marks.
	mu   sync.Mutex
	cmd  *exec.Cmd
	in   io.WriteCloser
	out  *bufio.Reader
	over bool
}

// Watch starts a checker process that dials the targets.
func Watch(t testing.TB, targets []history.Target, interval, heartbeat time.Duration) *Watcher {
	t.Helper()
	dir := loopback.Dir(t)
	text, err := json.Marshal(targets)
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(dir, "targets.json")
	if err := os.WriteFile(file, text, 0o600); err != nil {
		t.Fatal(err)
	}
	w := &Watcher{Dir: filepath.Join(dir, "log"), t: t, interval: interval}
	w.cmd = exec.Command(Checker(t), "watch", "-targets", file, "-log", w.Dir,
		"-interval", interval.String(), "-heartbeat", heartbeat.String(), "-timeout", dialTimeout.String())
	w.cmd.Stderr = os.Stderr
	w.cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	if w.in, err = w.cmd.StdinPipe(); err != nil {
		t.Fatal(err)
	}
	out, err := w.cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	w.out = bufio.NewReader(out)
	if err := startBound(w.cmd); err != nil {
		t.Fatalf("start the checker: %v", err)
	}
	t.Cleanup(func() {
		if !w.over {
			_ = w.cmd.Process.Kill() // it may have ended already
			_ = w.cmd.Wait()
		}
	})
	return w
}

func (w *Watcher) mark(r history.Record) {
	w.t.Helper()
	w.mu.Lock()
	defer w.mu.Unlock()
	text, err := json.Marshal(r)
	if err != nil {
		w.t.Fatal(err)
	}
	if _, err := fmt.Fprintf(w.in, "%s\n", text); err != nil {
		w.t.Fatalf("tell the checker: %v", err)
	}
	answer, err := w.out.ReadString('\n')
	if err != nil || strings.TrimSpace(answer) != "ok" {
		w.t.Fatalf("the checker answered %q, %v", answer, err)
	}
}

// Floors sets the floors in force from now on.
func (w *Watcher) Floors(floors map[string]int) {
	w.t.Helper()
	w.mark(history.Record{Mark: history.MarkFloors, Counts: floors})
}

// Fault records that the test is about to break these nodes.
func (w *Watcher) Fault(text string, nodes ...string) {
	w.t.Helper()
	w.mark(history.Record{Mark: history.MarkFault, Text: text, Nodes: nodes})
}

// Healed records that the test has repaired these nodes.
func (w *Watcher) Healed(nodes ...string) {
	w.t.Helper()
	w.mark(history.Record{Mark: history.MarkHealed, Nodes: nodes})
}

// Repair records whether the cluster must repair without an operator from now on, and
// which nodes it may not use.
func (w *Watcher) Repair(on bool, barred ...string) {
	w.t.Helper()
	text := "off"
	if on {
		text = "on"
	}
	w.mark(history.Record{Mark: history.MarkRepair, Text: text, Nodes: barred})
}

// Applied records that a topology was applied.
func (w *Watcher) Applied(text string) {
	w.t.Helper()
	w.mark(history.Record{Mark: history.MarkApplied, Text: text})
}

// Expect records how many nodes should answer for each service now, or soon. It waits
// for a moment, so that the checker sees these numbers before the test continues.
func (w *Watcher) Expect(text string, counts map[string]int) {
	w.t.Helper()
	w.mark(history.Record{Mark: history.MarkExpect, Text: text, Counts: counts})
	time.Sleep(5 * w.interval) // its log does not show a dial that changes nothing
}

// Verdict ends the watch and runs `checker verify` with these additional flags. The
// test fails unless the rule held.
func (w *Watcher) Verdict(flags ...string) {
	w.t.Helper()
	// A target whose last dial failed counts as silent until the end. So the checker
	// dials each target a few more times.
	time.Sleep(10 * w.interval) // its log does not show these dials
	w.mu.Lock()
	w.over = true
	w.mu.Unlock()
	if err := w.in.Close(); err != nil {
		w.t.Fatal(err)
	}
	if err := w.cmd.Wait(); err != nil {
		w.t.Fatalf("the checker's watch: %v", err)
	}
	out, err := exec.Command(Checker(w.t), append(append([]string{"verify", "-blind", blindAfter.String()}, flags...), w.Dir)...).CombinedOutput()
	w.t.Logf("checker:\n%s", out)
	if err != nil {
		w.t.Errorf("the checker's verdict: %v", err)
		if keep := os.Getenv("ROSTER_TEST_LOGS"); keep != "" {
			to := filepath.Join(keep, strings.ReplaceAll(w.t.Name(), "/", "_"))
			if err := os.CopyFS(to, os.DirFS(w.Dir)); err != nil {
				w.t.Logf("keep the log: %v", err)
			}
			w.t.Logf("the log was kept in %s", to)
		}
	}
}
