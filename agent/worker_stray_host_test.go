package agent

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"roster/agent/worker"
	"roster/integration/rig/await"
	"roster/integration/rig/require"
	"roster/integration/rig/systemd"
	"roster/internal/health"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// initScript runs `sleep` as a daemon. It notes each start and each check.
const initScript = `#!/bin/sh
cd "$(dirname "$0")" || exit
runs() { grep -qs '(sleep) [^Z]' "/proc/$(cat pid 2>/dev/null)/stat"; }
case $1 in
  start) runs && exit; setsid sleep 600 >/dev/null 2>&1 & echo $! >pid; until runs; do sleep 0.05; done; echo start >>log ;;
  stop) ! runs || kill "$(cat pid)" ;;
  status) runs && cat pid || exit 3 ;;
  check) echo check >>log; eval "$2" ;;
esac
`

// scriptedHost is a spare with a real driver, whose check is a line of shell.
type scriptedHost struct {
	*fixture
	member *member
	init   string
}

func newScriptedHost(t *testing.T, driver, check string) scriptedHost {
	h := scriptedHost{fixture: newFixture(t), init: filepath.Join(t.TempDir(), "init")}
	if err := os.WriteFile(h.init, []byte(initScript), 0o755); err != nil {
		t.Fatal(err)
	}
	d := &filev1.DaemonConfig{
		Name: "imap", Driver: driver, Storage: "db", ChangeMode: v1.ChangeMode_CHANGE_MODE_RESTART, Services: []*filev1.ServiceConfig{{Name: "imap"}},
		Check: &filev1.CheckConfig{Command: []string{h.init, "check", check}},
	}
	switch driver {
	case DriverExec:
		d.Exec = &filev1.ExecConfig{Start: []string{h.init, "start"}, Stop: []string{h.init, "stop"}, Status: []string{h.init, "status"}}
	case DriverProcess:
		d.Process = &filev1.ProcessConfig{Argv: []string{"/bin/sleep", "600"}, Adopt: &filev1.AdoptConfig{PidFile: filepath.Join(filepath.Dir(h.init), "pid")}}
	}
	h.cfg.Daemons = []*filev1.DaemonConfig{d}
	h.member = h.net.member(t, "127.0.0.1:1")
	h.member.sendSet(set(1))
	t.Cleanup(func() { h.byHand("stop") })
	return h
}

// byHand runs the script from an operator's shell, and reports whether it succeeds.
func (h scriptedHost) byHand(verb string) bool {
	cmd := exec.Command(h.init, verb)
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=/root", "SHLVL=1"}
	return cmd.Run() == nil
}

func (h scriptedHost) count(word string) int {
	log, _ := os.ReadFile(filepath.Join(filepath.Dir(h.init), "log")) // it is missing at first
	return strings.Count(string(log), word)
}

func (h scriptedHost) await(what string, holds func() bool) {
	h.t.Helper()
	await.Within(h.t, time.Minute, 50*time.Millisecond, what, func() error {
		if !holds() {
			return fmt.Errorf("%d checks, %d starts, and the report %v", h.count("check"), h.count("start"), h.report("imap"))
		}
		return nil
	})
}

func (h scriptedHost) isStoppedAgain() bool {
	return h.warnsOfCheck() && h.report("imap").GetState() == isStopped && !h.byHand("status")
}

func TestARealDaemonThatItsCheckStartsIsStoppedAgain(t *testing.T) {
	require.Real(t)
	for name, c := range map[string]struct{ driver, check string }{
		"and fails":                 {DriverExec, `$0 start; exit 1`},
		"and passes":                {DriverExec, `$0 start`},
		"in the background":         {DriverExec, `(sleep 3; $0 start) >/dev/null 2>&1 &`},
		"in its second run":         {DriverExec, `[ "$(grep -c check log)" = 1 ] || $0 start`},
		"without its environment":   {DriverExec, `env -i $0 start; exit 1`},
		"later, without it":         {DriverExec, `(sleep 3; env -i $0 start) >/dev/null 2>&1 &`},
		"beside the driver process": {DriverProcess, `$0 start; exit 1`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := newScriptedHost(t, c.driver, c.check)
			h.start()
			h.await("the daemon is stopped again", h.isStoppedAgain)
			checks := h.count("check")
			h.stop()
			h.start()
			h.await("the new agent warns too", h.isStoppedAgain)
			time.Sleep(time.Second) // a first run would begin at once
			if h.count("check") != checks || h.count("start") != 1 || health.Reported(h.report("imap"), health.IdleCheck) != nil {
				t.Fatalf("%d more checks, %d starts, and the report %v", h.count("check")-checks, h.count("start"), h.report("imap"))
			}

			h.stop()
			h.cfg.Daemons[0].Check.Command[2] = "true"
			h.start()
			h.await("a changed command runs", func() bool {
				return health.Reported(h.report("imap"), health.IdleCheck).GetPassed() && !h.warnsOfCheck()
			})
		})
	}
}

func TestAUnitThatItsCheckStartsIsStoppedAgain(t *testing.T) {
	require.Long(t)
	if !systemd.Enter(t) {
		return
	}
	for i, check := range []string{`systemctl start UNIT`, `(sleep 3; systemctl start UNIT) >/dev/null 2>&1 &`} {
		for _, hasServed := range []bool{false, true} {
			unit := fmt.Sprintf("mail-%d-%t.service", i, hasServed)
			t.Run(unit, func(t *testing.T) {
				if err := os.WriteFile("/run/systemd/system/"+unit, []byte("[Service]\nExecStart=/bin/sleep 600\n"), 0o644); err != nil {
					t.Fatal(err)
				}
				h := newScriptedHost(t, DriverSystemd, `[ -z "$ROSTER_READ_ONLY" ] && exit; `+strings.ReplaceAll(check, "UNIT", unit))
				h.cfg.Daemons[0].Systemd = &filev1.SystemdConfig{Unit: unit}
				if hasServed {
					h.member.sendSet(set(1, "imap", serving))
				}
				h.start()
				if hasServed {
					h.await("it serves", h.hasState("imap", isServing))
					h.member.sendSet(set(2))
				}
				h.await("the unit is stopped again", func() bool {
					return h.isStoppedAgain() && exec.Command("systemctl", "is-active", "--quiet", unit).Run() != nil
				})
			})
		}
	}
}

func TestARealDaemonThatTheOperatorStartsIsLeftAlone(t *testing.T) {
	require.Real(t)
	t.Parallel()
	h := newScriptedHost(t, DriverExec, "exit 1")
	h.start()
	h.await("the first run has ended", func() bool { return health.Reported(h.report("imap"), health.IdleCheck) != nil })
	time.Sleep(time.Second / 2) // nothing can tell a start in the same instant from the check's own
	h.byHand("start")
	h.await("the agent sees the daemon", func() bool { return h.report("imap").GetPid() != 0 })
	if time.Sleep(time.Second); !h.byHand("status") || h.warnsOfCheck() {
		t.Error(h.report("imap"))
	}
}

func TestAgentCheckStartsNoStoppedDaemon(t *testing.T) {
	require.Real(t)
	t.Parallel()
	other, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer other.Close()
	h := newScriptedHost(t, DriverExec, `$0 start`)
	inspect := func(wantWarning bool) {
		t.Helper()
		checks := h.count("check")
		found, err := Inspect(t.Context(), h.cfg)
		if err != nil {
			t.Fatal(err)
		}
		warns := slices.ContainsFunc(found.GetDaemons()[0].GetNotices(), func(n *v1.Notice) bool { return n.GetCode() == worker.WarnCheckStarts })
		if h.count("check") != checks || warns != wantWarning {
			t.Fatalf("%d checks: %v", h.count("check")-checks, found)
		}
	}
	inspect(false)
	h.start()
	h.await("the daemon is stopped again", h.isStoppedAgain)
	h.stop()

	// Another program answers at the daemon's port.
	endpoint := &filev1.EndpointConfig{Host: "127.0.0.1", Port: uint32(other.Addr().(*net.TCPAddr).Port)}
	h.cfg.Daemons[0].Services = []*filev1.ServiceConfig{{Name: "chat", Endpoints: []*filev1.EndpointConfig{endpoint}}}
	inspect(true)
	h.cfg.Daemons[0].Check.WhenStopped = new(false)
	inspect(false)
}
