package cluster

import (
	"bufio"
	"encoding/json"
	"fmt"
	"os/exec"
	"sync"
	"syscall"
	"testing"
	"time"

	"roster/integration/rig/checker/history"
)

// Event has the keys of `roster event watch -o json` that tests read.
type Event struct {
	Index   uint64 `json:"index"`
	Kind    string `json:"kind"`
	Node    string `json:"node"`
	Service string `json:"service"`
	Pool    string `json:"pool"`
	Message Text   `json:"message"`
	Reason  Text   `json:"reason"`
}

// Events follows the events of a cluster in a separate process.
type Events struct {
	t   testing.TB
	cmd *exec.Cmd

	mu   sync.Mutex
	seen []Event
}

// FollowEvents follows the events from now on, and tells a checker when a start begins.
// It continues with another member if a member is killed.
func (c *Cluster) FollowEvents(tell *Watcher) *Events {
	c.t.Helper()
	e := &Events{t: c.t}
	newest := c.newestIndex()
	e.cmd = exec.Command(Binary(c.t), "event", "watch", "--after", fmt.Sprint(newest), "-o", "json")
	e.cmd.Env = append(plainEnvironment(c.t.TempDir()), c.environment()...)
	e.cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	out, err := e.cmd.StdoutPipe()
	if err != nil {
		c.t.Fatal(err)
	}
	if err := startBound(e.cmd); err != nil {
		c.t.Fatalf("follow the events: %v", err)
	}
	done := make(chan struct{})
	starts := make(chan Event, 1024)
	go func() {
		defer close(done)
		defer close(starts)
		lines := bufio.NewScanner(out)
		lines.Buffer(nil, 1<<20)
		for lines.Scan() {
			var event Event
			if json.Unmarshal(lines.Bytes(), &event) != nil {
				continue
			}
			e.mu.Lock()
			e.seen = append(e.seen, event)
			e.mu.Unlock()
			if begins[event.Kind] {
				starts <- event
			}
		}
	}()
	told := make(chan struct{})
	go func() {
		defer close(told)
		for event := range starts {
			if tell != nil {
				tell.started(event)
			}
		}
	}()
	c.t.Cleanup(func() {
		_ = e.cmd.Process.Kill() // it may have ended already
		<-done
		<-told
		_ = e.cmd.Wait()
	})
	return e
}

// begins are the events after which a service is wanted on a node where it was not.
var begins = map[string]bool{"assignment.start": true, "assignment.stand_in": true, "assignment.undrain": true}

// newestIndex returns the index of the newest event.
func (c *Cluster) newestIndex() uint64 {
	c.t.Helper()
	var list struct {
		Index uint64 `json:"index"`
	}
	Until(c.t, time.Minute, "list the newest event", func() error { return c.JSON(&list, "event", "list", "--limit", "1") })
	return list.Index
}

// Since returns the events after an index whose kind begins with this text.
func (e *Events) Since(index uint64, kind string) []Event {
	e.mu.Lock()
	defer e.mu.Unlock()
	var out []Event
	for _, event := range e.seen {
		if event.Index > index && len(event.Kind) >= len(kind) && event.Kind[:len(kind)] == kind {
			out = append(out, event)
		}
	}
	return out
}

// Newest returns the index of the newest event of any kind.
func (c *Cluster) Newest() uint64 { return c.newestIndex() }

// started tells the checker that a start is in progress. It does nothing if the watch
// is over.
func (w *Watcher) started(event Event) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.over {
		return
	}
	text, err := json.Marshal(history.Record{Mark: history.MarkStarted, Service: event.Service, Nodes: []string{event.Node}, Text: event.Kind + " on " + event.Node})
	if err != nil {
		return
	}
	if _, err := fmt.Fprintf(w.in, "%s\n", text); err == nil {
		_, _ = w.out.ReadString('\n') // the checker's answer; marks of the test check their own answers
	}
}

// HoldsFor fails the test if ok returns an error within this time.
func HoldsFor(t testing.TB, d time.Duration, what string, ok func() error) {
	t.Helper()
	for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(pace) { // the pace of the checks
		if err := ok(); err != nil {
			t.Fatalf("%s: %v", what, err)
		}
	}
}
