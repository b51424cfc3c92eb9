// Package operator checks that Roster obeys its operator: drains, freezes, replaced and
// removed agents, agents that are ahead of the members, and everything that must be
// refused. Members, agents and services are separate processes, and a checker dials
// every endpoint. The tests use only Roster's binary and its HTTP port.
package operator

import (
	"fmt"
	"os"
	"testing"

	"roster/integration/rig/cluster"
)

// Agents of some tests run this test binary as a small daemon.
func TestMain(m *testing.M) {
	if os.Getenv(envService) != "" {
		if err := serve(); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		return
	}
	cluster.Main(m)
}
