package systemd_test

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"roster/agent/daemon"
	"roster/agent/daemon/conformance"
	"roster/agent/daemon/systemd"
	"roster/integration/rig/await"
	"roster/integration/rig/require"
	host "roster/integration/rig/systemd"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// The test binary also serves as a mail server and as an agent, depending on
// the environment.
func TestMain(m *testing.M) {
	conformance.Greeter()
	conformance.Agent(func(spec daemon.Spec, variant string) (daemon.Driver, error) {
		return systemd.New(spec, unitsOf(variant, os.Getenv("TEST_TEMPLATE")))
	})
	await.NoLeaks(m)
}

func TestKeepsTheContractUnderSystemd(t *testing.T) {
	require.Slow(t)
	if !host.Enter(t) {
		return
	}
	for variant, mode := range map[string]v1.ChangeMode{
		"live":    v1.ChangeMode_CHANGE_MODE_LIVE,
		"overlap": v1.ChangeMode_CHANGE_MODE_OVERLAP,
		"restart": v1.ChangeMode_CHANGE_MODE_RESTART,
	} {
		t.Run(variant, func(t *testing.T) {
			conformance.Run(t, func(t *testing.T, spec daemon.Spec) conformance.Subject {
				template := install(t, spec, "")
				t.Setenv("TEST_TEMPLATE", template) // for agent processes that the test kills
				return conformance.Subject{
					Open:     func(t *testing.T) daemon.Driver { return open(t, spec, unitsOf(variant, template)) },
					Mode:     mode,
					Outlives: true,
					ByHand: func(t *testing.T) {
						systemctl(t, "start", template+"@a.service")
						t.Cleanup(func() { systemctl(t, "stop", template+"@a.service") })
					},
					Variant: variant,
				}
			})
		})
	}
}

func TestWhatSystemdDoesByItselfIsLeftToIt(t *testing.T) {
	require.Real(t)
	if !host.Enter(t) {
		return
	}
	spec := conformance.Spec(t, "imap")
	all := daemon.Set{"imap": daemon.Open}

	t.Run("a unit that restarts itself", func(t *testing.T) {
		d := open(t, spec, unitsOf("", install(t, spec, "Restart=always\nRestartSec=2\n")))
		must(t, d.Set(t.Context(), all))
		before := observe(t, d)
		p, err := os.FindProcess(int(before.PID))
		must(t, err)
		must(t, p.Kill())
		await.Within(t, time.Minute, 50*time.Millisecond, "systemd has restarted it", func() error {
			now := observe(t, d)
			if !now.Running {
				t.Fatalf("observed %+v while systemd restarts it", now)
			}
			must(t, d.Set(t.Context(), all))
			if now.PID == 0 || now.PID == before.PID {
				return errors.New("not yet")
			}
			return nil
		})
		must(t, d.Set(t.Context(), daemon.Set{}))
	})
	t.Run("a unit that does not start", func(t *testing.T) {
		d := open(t, spec, unitsOf("", install(t, spec, "Environment=\"TEST_GREETER_FAULT="+conformance.ExitsAtOnce+"\"\n")))
		must(t, d.Set(t.Context(), all))
		await.Within(t, time.Minute, 50*time.Millisecond, "the reason is told", func() error {
			if now := observe(t, d); now.Running || !strings.Contains(now.Detail, "exit-code") || !strings.Contains(now.Detail, "the mailbox") {
				return fmt.Errorf("observed %+v", now)
			}
			return nil
		})
		must(t, d.Set(t.Context(), daemon.Set{}))
	})
	t.Run("a unit that does not exist", func(t *testing.T) {
		d := open(t, spec, systemd.Units{SystemdConfig: &filev1.SystemdConfig{Unit: "mial.service"}})
		if err := d.Set(t.Context(), all); err == nil || !strings.Contains(err.Error(), "not-found") {
			t.Fatal(err)
		}
	})
}

func observe(t *testing.T, d daemon.Driver) daemon.Observation {
	t.Helper()
	o, err := d.Observe(t.Context())
	must(t, err)
	return o
}

var templates atomic.Int32

// install writes a template unit that runs the test binary as a mail server,
// and returns its name. more is added to the unit's Service section.
func install(t *testing.T, spec daemon.Spec, more string) string {
	t.Helper()
	self, err := os.Executable()
	must(t, err)
	name := fmt.Sprintf("mail%d", templates.Add(1))
	var unit strings.Builder
	fmt.Fprintf(&unit, "[Service]\nType=exec\nExecStart=%s\nWorkingDirectory=%s\nEnvironmentFile=-%s\n", self, spec.Dir, systemd.Environment(spec.Dir, "%i"))
	for key, value := range conformance.GreeterEnv(spec.Services, "") {
		fmt.Fprintf(&unit, "Environment=\"%s=%s\"\n", key, value)
	}
	unit.WriteString(more)
	file := "/run/systemd/system/" + name + "@.service"
	must(t, os.WriteFile(file, []byte(unit.String()), 0o644))
	systemctl(t, "daemon-reload")
	return name
}

func unitsOf(variant, template string) systemd.Units {
	u := systemd.Units{SystemdConfig: &filev1.SystemdConfig{Unit: template + "@a.service"}}
	switch variant {
	case "live":
		u.Apply = conformance.GreeterApply()
	case "overlap":
		u.OtherUnit = template + "@b.service"
	}
	return u
}

func open(t *testing.T, spec daemon.Spec, u systemd.Units) daemon.Driver {
	t.Helper()
	d, err := systemd.New(spec, u)
	must(t, err)
	return d
}

func systemctl(t *testing.T, words ...string) {
	t.Helper()
	if out, err := exec.Command("systemctl", words...).CombinedOutput(); err != nil {
		t.Fatalf("systemctl %v: %v\n%s", words, err, out)
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
