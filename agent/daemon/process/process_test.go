package process_test

import (
	"os"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"roster/agent/daemon"
	"roster/agent/daemon/conformance"
	"roster/agent/daemon/process"
	"roster/integration/rig/await"
	"roster/integration/rig/require"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// The test binary also serves as a mail server and as an agent, depending on
// the environment.
func TestMain(m *testing.M) {
	conformance.Greeter()
	conformance.Agent(func(spec daemon.Spec, variant string) (daemon.Driver, error) {
		return process.New(spec, greeter(spec, variant, ""))
	})
	await.NoLeaks(m)
}

func TestKeepsTheContract(t *testing.T) {
	require.Long(t)
	for variant, mode := range map[string]v1.ChangeMode{
		"live":    v1.ChangeMode_CHANGE_MODE_LIVE,
		"overlap": v1.ChangeMode_CHANGE_MODE_OVERLAP,
		"restart": v1.ChangeMode_CHANGE_MODE_RESTART,
	} {
		t.Run(variant, func(t *testing.T) {
			conformance.Run(t, func(_ *testing.T, spec daemon.Spec) conformance.Subject {
				return conformance.Subject{
					Open:     func(t *testing.T) daemon.Driver { return open(t, spec, greeter(spec, variant, "")) },
					Mode:     mode,
					Outlives: true,
					ByHand:   func(t *testing.T) { byHand(t, spec, "") },
					Variant:  variant,
				}
			})
		})
	}
}

// greeter returns a command that runs the test binary as a mail server. The
// variant is the change mode: live, overlap or restart.
func greeter(spec daemon.Spec, variant, fault string) process.Command {
	self, err := os.Executable()
	if err != nil {
		panic(err)
	}
	c := process.Command{
		ProcessConfig: &filev1.ProcessConfig{
			Argv: []string{self, "-test.run=^$"}, Env: conformance.GreeterEnv(spec.Services, fault), KillAfter: durationpb.New(10 * time.Second),
		},
		Overlap: variant == "overlap",
	}
	if variant == "live" {
		c.Apply = conformance.GreeterApply()
	}
	return c
}

func open(t *testing.T, spec daemon.Spec, c process.Command) *process.Driver {
	t.Helper()
	d, err := process.New(spec, c)
	must(t, err)
	return d
}

func byHand(t *testing.T, spec daemon.Spec, fault string) int {
	t.Helper()
	p, done, err := conformance.StartGreeter(spec.Services, fault)
	must(t, err)
	t.Cleanup(func() { _ = p.Kill(); <-done })
	return p.Pid
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
