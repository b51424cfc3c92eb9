package process_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	filev1 "roster/proto/roster/file/v1"

	"roster/agent/daemon"
	"roster/agent/daemon/conformance"
	"roster/agent/daemon/process"
	"roster/integration/rig/await"
)

func TestTwoCopiesOfAProgramAreNotOneDaemon(t *testing.T) {
	spec := conformance.Spec(t, "imap", "smtp-inbound")
	d := open(t, spec, greeter(spec, "restart", ""))
	for i := range spec.Services {
		await.True(t, time.Minute, "the first copy is found", func() bool { return i == 0 || observe(t, d).Adoptable })
		part := spec
		part.Services = spec.Services[i : i+1]
		byHand(t, part, "")
	}
	await.True(t, time.Minute, "both are seen", func() bool { return strings.Contains(observe(t, d).Detail, "two daemons") })
	if err := d.Set(t.Context(), daemon.Set{"imap": daemon.Open}); err == nil || !strings.Contains(err.Error(), "two daemons") {
		t.Fatal(err)
	}
	if o := observe(t, d); o.Running || o.Adoptable {
		t.Fatalf("observed %+v", o)
	}
	must(t, d.Close())
}

// A daemon without a port is found by its pid file, if that names the daemon's program.
func TestADaemonWithoutPortsIsFoundByItsPIDFile(t *testing.T) {
	sleeper := exec.Command("sleep", "1000")
	must(t, sleeper.Start())
	exited := make(chan error, 1)
	go func() { exited <- sleeper.Wait() }()
	defer func() { _, _ = sleeper.Process.Kill(), <-exited }()

	spec := conformance.Spec(t, "smtp-outbound")
	spec.Services[0].Endpoints = nil
	file := filepath.Join(t.TempDir(), "pid")
	look := func(program string, text any) (daemon.Observation, error) {
		must(t, os.WriteFile(file, fmt.Appendf(nil, "%v\n", text), 0o600))
		d := open(t, spec, withPIDFile(program, file))
		defer func() { must(t, d.Close()) }()
		o := observe(t, d)
		if o.Adoptable {
			return o, d.Set(t.Context(), daemon.Set{"smtp-outbound": daemon.Open})
		}
		return o, nil
	}
	if o, _ := look("cat", sleeper.Process.Pid); o.Adoptable || o.Detail != "" {
		t.Errorf("observed %+v of another program", o)
	}
	for _, text := range []any{"", "postfix", 0, 1, -7, "12x"} {
		if o, _ := look("sleep", text); o.Adoptable || !strings.Contains(o.Detail, "adopt.pid_file") {
			t.Errorf("%q: observed %+v", text, o)
		}
	}
	o, err := look("sleep", sleeper.Process.Pid)
	if err != nil || o.PID != int64(sleeper.Process.Pid) || o.Services["smtp-outbound"].Mode != daemon.Open {
		t.Fatalf("observed %+v, taken over: %v", o, err)
	}
	d := open(t, spec, withPIDFile("sleep", file))
	if o := observe(t, d); !o.Running || o.PID != int64(sleeper.Process.Pid) {
		t.Fatalf("observed %+v after it was taken over", o)
	}
	wipe(t, d)
}

func withPIDFile(program, file string) process.Command {
	return process.Command{ProcessConfig: &filev1.ProcessConfig{Argv: []string{program, "1000"}, Adopt: &filev1.AdoptConfig{PidFile: file}}}
}
