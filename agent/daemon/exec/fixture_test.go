package exec_test

import (
	"os"
	osexec "os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"roster/agent/daemon"
	"roster/agent/daemon/conformance"
	"roster/agent/daemon/exec"
	"roster/integration/rig/await"
	filev1 "roster/proto/roster/file/v1"
)

// The test binary also serves as a mail server and as an agent, depending on
// the environment.
func TestMain(m *testing.M) {
	conformance.Greeter()
	conformance.Agent(func(spec daemon.Spec, variant string) (daemon.Driver, error) {
		return exec.New(spec, scripts(spec, variant))
	})
	await.NoLeaks(m)
}

// control is an example of an operator's script. It is written to the daemon's
// folder.
const control = `#!/bin/sh
here=$(dirname "$0")
file=$here/pid.${ROSTER_INSTANCE:-a}
pid() { { read -r id < "$file"; } 2>/dev/null && echo "$id" || echo none; }
alive() { { read -r _ _ state _ < "/proc/$(pid)/stat"; } 2>/dev/null || return 1; case $state in Z|X) return 1;; esac; }
echo "$1" >> "$here/said"
case "$1" in
  start)
    exec 9>"$file.lock"; flock 9
    alive && exit 0
    "$SERVER" 9>&- &
    echo $! > "$file" ;;
  stop)
    exec 9>"$file.lock"; flock 9
    alive || exit 0
    kill "$(pid)"
    for try in $(seq 500); do alive || exit 0; sleep 0.02; done
    exit 1 ;;
  status)
    [ ! -e "$here/says-no" ] && alive || exit 3
    pid ;;
esac
`

// scripts returns scripts that run the test binary as a mail server. The
// variant is the change mode: live, overlap or restart.
func scripts(spec daemon.Spec, variant string) exec.Scripts {
	self, err := os.Executable()
	if err != nil {
		panic(err)
	}
	script := filepath.Join(spec.Dir, "control.sh")
	if err := os.WriteFile(script, []byte(control), 0o700); err != nil {
		panic(err)
	}
	s := exec.Scripts{
		ExecConfig: &filev1.ExecConfig{
			Start: []string{"/bin/sh", script, "start"}, Stop: []string{"/bin/sh", script, "stop"}, Status: []string{"/bin/sh", script, "status"},
			Env: conformance.GreeterEnv(spec.Services, ""),
		},
		Overlap: variant == "overlap",
	}
	s.Env["SERVER"] = self
	if variant == "live" {
		s.Apply = conformance.GreeterApply()
	}
	return s
}

// byHand runs a command of the script like an operator.
func byHand(t *testing.T, s exec.Scripts, verb string) {
	t.Helper()
	log, err := os.OpenFile(filepath.Join(filepath.Dir(s.Start[1]), "by-hand.log"), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	must(t, err)
	defer func() { _ = log.Close() }()
	cmd := osexec.Command(s.Start[0], s.Start[1], verb)
	cmd.Dir, cmd.Env = filepath.Dir(s.Start[1]), os.Environ()
	for key, value := range s.Env {
		cmd.Env = append(cmd.Env, key+"="+value)
	}
	cmd.Stdout, cmd.Stderr = log, log
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	must(t, cmd.Run())
}

// output returns the commands that the script was called with, except status.
func output(t *testing.T, spec daemon.Spec) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(spec.Dir, "said"))
	if err != nil && !os.IsNotExist(err) {
		t.Fatal(err)
	}
	var verbs []string
	for verb := range strings.FieldsSeq(string(text)) {
		if verb != "status" {
			verbs = append(verbs, verb)
		}
	}
	return strings.Join(verbs, " ")
}

func open(t *testing.T, spec daemon.Spec, s exec.Scripts) *exec.Driver {
	t.Helper()
	d, err := exec.New(spec, s)
	must(t, err)
	return d
}

func observe(t *testing.T, d *exec.Driver) daemon.Observation {
	t.Helper()
	o, err := d.Observe(t.Context())
	must(t, err)
	return o
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
