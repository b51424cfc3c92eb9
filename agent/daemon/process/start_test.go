package process_test

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	filev1 "roster/proto/roster/file/v1"

	"roster/agent/daemon"
	"roster/agent/daemon/conformance"
	"roster/agent/daemon/process"
	"roster/integration/rig/await"
)

func TestAProcessHasASessionOfItsOwnAndFewVariables(t *testing.T) {
	t.Setenv("TEST_SECRET", "word")
	spec := conformance.Spec(t, "imap", "smtp-inbound")
	d := open(t, spec, greeter(spec, "restart", ""))
	defer wipe(t, d)
	must(t, d.Set(t.Context(), daemon.Set{"imap": daemon.Open}))
	o := serves(t, d, "imap")
	if sid, _, errno := syscall.Syscall(syscall.SYS_GETSID, uintptr(o.PID), 0, 0); errno != 0 || int64(sid) != o.PID {
		t.Fatalf("process %d is in session %d (%v)", o.PID, sid, errno)
	}
	env, err := os.ReadFile(filepath.Join("/proc", strconv.FormatInt(o.PID, 10), "environ"))
	must(t, err)
	for _, want := range []string{"ROSTER_DAEMON=" + spec.Owner + "/mail", "ROSTER_SERVICES=imap\x00", "ROSTER_INSTANCE=a"} {
		if !strings.Contains(string(env), want) {
			t.Errorf("%s is missing in %q", want, env)
		}
	}
	if strings.Contains(string(env), "SECRET") {
		t.Fatalf("the agent's environment was passed on: %q", env)
	}
}

// The pid in a record may now belong to another process. That process must not
// get a signal or count as the daemon.
func TestAProcessThatOnlyHasThePidIsNeitherTakenOverNorSignalled(t *testing.T) {
	stranger := exec.Command("sleep", "1000")
	must(t, stranger.Start())
	exited := make(chan error, 1)
	go func() { exited <- stranger.Wait() }()
	defer func() { _, _ = stranger.Process.Kill(), <-exited }()

	spec := conformance.Spec(t, "imap")
	c := greeter(spec, "restart", "")
	d := open(t, spec, c)
	must(t, d.Set(t.Context(), daemon.Set{"imap": daemon.Open}))
	record := filepath.Join(spec.Dir, "daemon.json")
	text, err := os.ReadFile(record)
	must(t, err)
	wipe(t, d)

	var fields map[string]any
	must(t, json.Unmarshal(text, &fields))
	serving := fields["serving"].(map[string]any)
	serving["pid"] = stranger.Process.Pid
	// In this test, both processes may have started in the same clock tick.
	serving["start_ticks"] = serving["start_ticks"].(float64) - 100
	text, err = json.Marshal(fields)
	must(t, err)
	must(t, os.WriteFile(record, text, 0o600))

	d = open(t, spec, c)
	if o := observe(t, d); o.Running || o.Adoptable {
		t.Fatalf("observed %+v", o)
	}
	must(t, d.Set(t.Context(), daemon.Set{"imap": daemon.Open}))
	serves(t, d, "imap")
	wipe(t, d)
	select {
	case err := <-exited:
		t.Fatalf("the stranger was ended: %v", err)
	case <-time.After(50 * time.Millisecond):
	}
}

func TestADamagedRecordChangesNothingAndSaysWhatToDo(t *testing.T) {
	spec := conformance.Spec(t, "imap")
	record := filepath.Join(spec.Dir, "daemon.json")
	must(t, os.WriteFile(record, []byte(`{"serving": {"pid": 12`), 0o600))
	d := open(t, spec, greeter(spec, "restart", ""))
	for _, mode := range []daemon.Mode{daemon.Open, daemon.Absent} {
		if err := d.Set(t.Context(), daemon.Set{"imap": mode}); err == nil || !strings.Contains(err.Error(), "remove the file") {
			t.Errorf("set %v: %v", mode, err)
		}
	}
	must(t, d.Close())
}

// If an agent dies between the fork and the write of the record, the new
// process must not run the daemon.
func TestWithoutARecordNoProcessRuns(t *testing.T) {
	spec := conformance.Spec(t, "imap")
	d := open(t, spec, greeter(spec, "restart", ""))
	defer wipe(t, d)
	// A folder with the record's name makes the write fail.
	record := filepath.Join(spec.Dir, "daemon.json")
	must(t, os.MkdirAll(filepath.Join(record, "full"), 0o700))
	if err := d.Set(t.Context(), daemon.Set{"imap": daemon.Open}); err == nil {
		t.Fatal("started without a record")
	}
	if o := observe(t, d); o.Running || o.Adoptable {
		t.Fatalf("observed %+v", o)
	}
	must(t, os.RemoveAll(record))
	must(t, d.Set(t.Context(), daemon.Set{"imap": daemon.Open}))
	serves(t, d, "imap")
}

func TestAnExitIsReportedWithItsStatusAndLastLogLine(t *testing.T) {
	spec := conformance.Spec(t, "imap")
	d := open(t, spec, greeter(spec, "restart", conformance.ExitsAtOnce))
	must(t, d.Set(t.Context(), daemon.Set{"imap": daemon.Open}))
	await.True(t, time.Minute, "its end is seen", func() bool { return !observe(t, d).Running })
	if o := observe(t, d); !strings.Contains(o.Detail, "status 7") || !strings.Contains(o.Detail, "the mailbox  is  missing") {
		t.Fatalf("observed %+v", o)
	}
	wipe(t, d)
	// The log has lines of an earlier process. They must not be reported as the
	// last line of this one.
	d = open(t, spec, process.Command{ProcessConfig: &filev1.ProcessConfig{Argv: []string{"/bin/sh", "-c", "exit 3"}}})
	defer wipe(t, d)
	must(t, d.Set(t.Context(), daemon.Set{"imap": daemon.Open}))
	await.True(t, time.Minute, "its end is seen", func() bool { return !observe(t, d).Running })
	if o := observe(t, d); !strings.Contains(o.Detail, "status 3; it printed nothing to "+filepath.Join(spec.Dir, "output.log")) {
		t.Fatalf("observed %+v", o)
	}
}

func TestAPrepareThatFailsIsNamedWithItsStatusAndLog(t *testing.T) {
	spec := conformance.Spec(t, "imap")
	for script, want := range map[string]string{
		"echo no certificate >&2; exit 3": "no certificate",
		"exit 3":                          filepath.Join(spec.Dir, "output.log"),
	} {
		c := greeter(spec, "restart", "")
		c.Prepare = []*filev1.Command{{Argv: []string{"/bin/true"}}, {Argv: []string{"/bin/sh", "-c", script}}}
		d := open(t, spec, c)
		err := d.Set(t.Context(), daemon.Set{"imap": daemon.Open})
		for _, want := range []string{"prepare[1]", "/bin/sh", "status 3", want} {
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%s: want %q in: %v", script, want, err)
			}
		}
		must(t, d.Close())
	}
}

func TestACommandThatHangsEndsWithItsContext(t *testing.T) {
	spec := conformance.Spec(t, "imap")
	c := greeter(spec, "restart", "")
	c.Prepare = []*filev1.Command{{Argv: []string{"/bin/sh", "-c", "sleep 1000"}}}
	d := open(t, spec, c)
	defer wipe(t, d)
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	if err := d.Set(ctx, daemon.Set{"imap": daemon.Open}); !errors.Is(err, context.DeadlineExceeded) {
		t.Fatal(err)
	}
	if o := observe(t, d); o.Running {
		t.Fatalf("observed %+v", o)
	}
}

func wipe(t *testing.T, d *process.Driver) {
	t.Helper()
	must(t, d.Set(context.Background(), daemon.Set{}))
	must(t, d.Close())
}

func observe(t *testing.T, d *process.Driver) daemon.Observation {
	t.Helper()
	o, err := d.Observe(t.Context())
	must(t, err)
	return o
}

// serves waits until a service is open.
func serves(t *testing.T, d *process.Driver, service string) (o daemon.Observation) {
	t.Helper()
	await.True(t, time.Minute, service+" is open", func() bool {
		o = observe(t, d)
		return o.Services[service].Mode == daemon.Open
	})
	return o
}
