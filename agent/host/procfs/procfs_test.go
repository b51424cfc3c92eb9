package procfs

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"roster/integration/rig/await"
)

// run starts a process that ends with the test.
func run(t *testing.T, argv ...string) ID {
	t.Helper()
	cmd := exec.Command(argv[0], argv[1:]...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	gone := make(chan struct{})
	go func() { defer close(gone); _ = cmd.Wait() }()
	t.Cleanup(func() { _ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL); <-gone })
	id, err := Find(cmd.Process.Pid)
	if err != nil {
		t.Fatal(err)
	}
	return id
}

func TestASignalReachesOnlyTheProcessOfItsID(t *testing.T) {
	id := run(t, "sleep", "1000")
	other := id
	other.Start++
	if err := other.Signal(unix.SIGKILL); !errors.Is(err, ErrPIDReused) {
		t.Fatalf("signal to another process of that pid: %v", err)
	}
	if other.Alive() || len(other.Family()) != 0 || !id.Alive() {
		t.Fatal("a process is taken for another one with the same pid")
	}
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
	defer cancel()
	if err := id.Wait(ctx); !errors.Is(err, context.DeadlineExceeded) {
		t.Fatalf("wait for the end of a process that lives: %v", err)
	}
	if err := id.Signal(unix.SIGTERM); err != nil {
		t.Fatal(err)
	}
	if err := id.Wait(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := id.Signal(unix.SIGTERM); !errors.Is(err, os.ErrProcessDone) {
		t.Fatalf("signal to a process that has ended: %v", err)
	}
}

func TestAFamilyHasDescendantsAndWhatAnEndedProcessLeftInItsSession(t *testing.T) {
	id := run(t, "/bin/sh", "-c", "sleep 1000 & sleep 1000 & wait")
	await.True(t, time.Minute, "three processes", func() bool { return len(id.Family()) == 3 })
	if id.Family()[0] != id {
		t.Fatal("the process itself is not the first of its family")
	}
	if err := id.Signal(unix.SIGKILL); err != nil {
		t.Fatal(err)
	}
	await.True(t, time.Minute, "two are left", func() bool { return len(id.Family()) == 2 })
}

func TestAProcessIsKnownByItsProgram(t *testing.T) {
	dir := t.TempDir()
	write := func(name, text string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(text), 0o700); err != nil {
			t.Fatal(err)
		}
		return path
	}
	sleep, err := exec.LookPath("sleep")
	if err != nil {
		t.Fatal(err)
	}
	binary, err := os.ReadFile(sleep)
	if err != nil {
		t.Fatal(err)
	}
	const loop = "while :; do sleep 1; done\n"
	upgraded := write("daemon", string(binary))
	script, other := write("script", "#!/bin/sh\n"+loop), write("other", loop)

	plain, old := run(t, "sleep", "1000"), run(t, upgraded, "1000")
	direct, given := run(t, script), run(t, "/bin/sh", other)
	if err := os.Remove(upgraded); err != nil {
		t.Fatal(err)
	}
	write("daemon", string(binary)+"\n")

	for _, c := range []struct {
		name string
		id   ID
		argv []string
		want bool
	}{
		{"its executable", plain, []string{"sleep", "7"}, true},
		{"another program", plain, []string{"cat"}, false},
		{"a program that was upgraded since", old, []string{upgraded}, true},
		{"a script", direct, []string{script}, true},
		{"another script", direct, []string{other}, false},
		{"a script that its interpreter was given", given, []string{"sh", other}, true},
		{"another script of that interpreter", given, []string{"sh", script}, false},
	} {
		// The shell may not have started the program yet.
		if c.want {
			await.True(t, time.Minute, c.name, func() bool { return c.id.Runs(c.argv) == nil })
		} else if err := c.id.Runs(c.argv); !errors.Is(err, ErrOtherProgram) {
			t.Errorf("%s: %v", c.name, err)
		}
	}
}

func TestStatIsReadWhateverTheProgramIsCalled(t *testing.T) {
	const rest = " S 1 77 78 0 -1 4194560 1 2 3 4 5 6 7 8 20 0 1 0 4242 99 100"
	for _, name := range []string{"(imap)", "(a) b)", "()", "(x) R 1 2 3)"} {
		s, err := parseStat(12, "12 "+name+rest)
		if err != nil || s.state != 'S' || s.session != 78 || s.start != 4242 {
			t.Errorf("%s: %+v, %v", name, s, err)
		}
	}
	for _, text := range []string{"", "12 (x", "12 (x) S 1"} {
		if _, err := parseStat(12, text); err == nil {
			t.Errorf("%q was read", text)
		}
	}
}

func TestTheTimeOfAStartIsKnown(t *testing.T) {
	before := time.Now()
	began := run(t, "sleep", "1000").Began()
	if began.Before(before.Add(-time.Minute)) || began.After(time.Now().Add(time.Minute)) {
		t.Fatalf("a process that was started now began at %s", began)
	}
}

// listed returns a process as a search finds it, or nil.
func listed(id ID) *stat {
	for _, s := range processes() {
		if s.id() == id {
			return s
		}
	}
	return nil
}

func TestASleepingProcessIsReadAgainOnlyAfterAChange(t *testing.T) {
	parent := run(t, "/bin/sh", "-c", "sleep 1000 & sleep 1000 & exec sleep 1000")
	await.True(t, time.Minute, "three processes", func() bool { return len(parent.Family()) == 3 })
	family := parent.Family()
	for _, id := range family {
		await.True(t, time.Minute, "it sleeps, and is not read again", func() bool {
			first := listed(id)
			return id.Runs([]string{"sleep", "1000"}) == nil && first.state == 'S' && first == listed(id)
		})
	}
	// Its parent never waits for it, so it keeps its pid.
	_ = family[1].Signal(unix.SIGKILL) // the next line notices a failure
	await.True(t, 10*time.Second, "a zombie is not listed", func() bool { return listed(family[1]) == nil })
	_ = parent.Signal(unix.SIGKILL)
	await.True(t, 10*time.Second, "an orphan has a new parent", func() bool { return listed(family[2]).parent != parent.PID })
}
