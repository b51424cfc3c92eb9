package gate

import (
	"context"
	"net"
	"os"
	"testing"

	filev1 "roster/proto/roster/file/v1"

	"roster/agent/daemon"
	"roster/agent/daemon/conformance"
	"roster/agent/daemon/process"
	"roster/integration/rig/netns"
	"roster/integration/rig/require"
	v1 "roster/proto/roster/v1"
)

// A process that always serves everything must fulfil the contract of package
// daemon when the gate controls its ports.
func TestKeepsTheContract(t *testing.T) {
	require.Long(t)
	network, inside := netns.Enter(t)
	if !inside {
		return
	}
	client := network.Host()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	conformance.Run(t, func(t *testing.T, spec daemon.Spec) conformance.Subject {
		// The gate never blocks loopback, so the test uses another address.
		for _, s := range spec.Services {
			for _, e := range s.GetEndpoints() {
				e.Host = netns.Hub
			}
		}
		command := process.Command{ProcessConfig: &filev1.ProcessConfig{Argv: []string{self, "-test.run=^$"}, Env: conformance.GreeterEnv(spec.Services, "")}}
		return conformance.Subject{
			Open: func(t *testing.T) daemon.Driver {
				inner, err := process.New(spec, command)
				if err != nil {
					t.Fatal(err)
				}
				return New(inner, Open(spec.Dir, []string{spec.Name}), spec)
			},
			Mode:     v1.ChangeMode_CHANGE_MODE_GATE,
			Outlives: true,
			ByHand: func(t *testing.T) {
				p, done, err := conformance.StartGreeter(spec.Services, "")
				if err != nil {
					t.Fatal(err)
				}
				t.Cleanup(func() { _ = p.Kill(); <-done })
			},
			Dial: func(_ context.Context, _, address string) (net.Conn, error) { return client.Dial(address) },
		}
	})
}
