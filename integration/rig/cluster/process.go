package cluster

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"
)

// stopBound is how long a process may take to end after SIGTERM. After that, it is
// killed and the test fails.
const stopBound = 30 * time.Second

// Process is one member or agent.
type Process struct {
	Name string
	// Log is the file with its standard output and error, from all starts.
	Log string

	argv []string
	t    testing.TB

	mu   sync.Mutex
	cmd  *exec.Cmd
	done chan struct{}
	// under is put before the command line when the process starts the next time.
	// flags are put after it.
	under, flags []string
}

func newProcess(t testing.TB, name, dir string, argv ...string) *Process {
	p := &Process{Name: name, Log: filepath.Join(dir, name+".log"), argv: argv, t: t}
	t.Cleanup(func() {
		p.end()
		for _, word := range []string{"WARNING: DATA RACE", "panic: ", "fatal error: "} {
			if text, err := os.ReadFile(p.Log); err == nil && bytes.Contains(text, []byte(word)) {
				t.Errorf("%s said %q:\n%s", name, word, p.around(text, word))
			}
		}
		if t.Failed() {
			t.Logf("end of the log of %s:\n%s", name, p.tail(6<<10))
		}
	})
	return p
}

// Start starts the process, which must not be running.
func (p *Process) Start() {
	p.t.Helper()
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.running() {
		p.t.Fatalf("%s runs already", p.Name)
	}
	log, err := os.OpenFile(p.Log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		p.t.Fatal(err)
	}
	defer func() { _ = log.Close() }() // the child has its own
	argv := slices.Concat(p.under, p.argv, p.flags)
	cmd := exec.Command(argv[0], argv[1:]...)
	cmd.Stdout, cmd.Stderr = log, log
	// The kernel shares the processors between sessions (see sched(7), autogroup), as
	// systemd does between units.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Pdeathsig: syscall.SIGKILL}
	if err := startBound(cmd); err != nil {
		p.t.Fatalf("start %s: %v", p.Name, err)
	}
	done := make(chan struct{})
	p.cmd, p.done = cmd, done
	go func() {
		_ = cmd.Wait() // ProcessState has the result
		close(done)
	}()
}

// Under makes a command start the process from its next start on. Without arguments,
// the process starts directly.
func (p *Process) Under(argv ...string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.under = argv
}

// Replace stops the process, and starts another program with the same arguments and these
// further flags. The process must not run in a Place.
func (p *Process) Replace(program string, flags ...string) {
	p.t.Helper()
	if p.Running() {
		p.Stop()
	}
	p.mu.Lock()
	p.argv[0], p.flags = program, flags
	p.mu.Unlock()
	p.Start()
}

// Signal sends a signal to the process, which must be running.
func (p *Process) Signal(s syscall.Signal) {
	p.t.Helper()
	if err := p.signal(s); err != nil {
		p.t.Fatal(err)
	}
}

// running reports whether the process runs. The caller must hold mu.
func (p *Process) running() bool {
	if p.cmd == nil {
		return false
	}
	select {
	case <-p.done:
		return false
	default:
		return true
	}
}

// Running reports whether the process runs.
func (p *Process) Running() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.running()
}

// PID returns the process id of the newest start. 0: it was never started.
func (p *Process) PID() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.cmd == nil {
		return 0
	}
	return p.cmd.Process.Pid
}

// Kill ends the process at once with SIGKILL, and waits until it has ended.
func (p *Process) Kill() {
	p.t.Helper()
	p.Signal(syscall.SIGKILL)
	p.wait(stopBound)
}

// Stop ends the process with SIGTERM, and waits until it has ended.
func (p *Process) Stop() {
	p.t.Helper()
	p.Signal(syscall.SIGTERM)
	if !p.wait(stopBound) {
		p.t.Errorf("%s did not end within %v of SIGTERM", p.Name, stopBound)
		p.end()
	}
}

// ExitCode returns the exit code of the newest start. -1: the process still runs, or a
// signal ended it.
func (p *Process) ExitCode() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.cmd == nil || p.running() {
		return -1
	}
	return p.cmd.ProcessState.ExitCode()
}

func (p *Process) signal(s syscall.Signal) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.running() {
		return fmt.Errorf("%s does not run\n%s", p.Name, p.tail(4<<10))
	}
	if err := p.cmd.Process.Signal(s); err != nil && !errors.Is(err, os.ErrProcessDone) {
		return fmt.Errorf("signal %s: %w", p.Name, err)
	}
	return nil
}

func (p *Process) wait(bound time.Duration) bool {
	p.mu.Lock()
	done := p.done
	p.mu.Unlock()
	if done == nil {
		return true
	}
	timer := time.NewTimer(bound)
	defer timer.Stop()
	select {
	case <-done:
		return true
	case <-timer.C:
		return false
	}
}

// end kills the process if it still runs.
func (p *Process) end() {
	p.mu.Lock()
	if p.running() {
		_ = p.cmd.Process.Kill() // it may have ended already
	}
	p.mu.Unlock()
	p.wait(stopBound)
}

// around returns a part of the log that begins with a word.
func (p *Process) around(text []byte, word string) string {
	text = text[bytes.Index(text, []byte(word)):]
	return string(text[:min(len(text), 4<<10)])
}

// tail returns the end of the log.
func (p *Process) tail(most int) string {
	text, err := os.ReadFile(p.Log)
	if err != nil {
		return err.Error()
	}
	if len(text) > most {
		text = text[len(text)-most:]
		if i := bytes.IndexByte(text, '\n'); i >= 0 {
			text = text[i+1:]
		}
	}
	return string(text)
}
