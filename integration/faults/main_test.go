// Package faults breaks a cluster from outside, and checks what its users saw. Members,
// agents, nftables and mail servers are real processes. Each host has its own network
// namespace.
//
// Each scenario is one small file: what breaks, how it is repaired, and what must hold.
// The function play does the rest. It starts the cluster, a load of writes and reads
// through every member, and the checker on every endpoint. At the end it checks the
// results and writes a row of the table. `make faults` runs all scenarios.
//
// The other tests break parts of nodes that run the project's fake Stalwart. Status
// must name the fault, and Roster must change nothing else.
package faults

import (
	"fmt"
	"math/rand/v2"
	"os"
	"testing"

	"roster/integration/rig/cluster"
)

func TestMain(m *testing.M) {
	if config := os.Getenv(fleetVariable); config != "" {
		runFleet(config)
	}
	if os.Getenv(rowsDir) != "" { // this process runs a scenario in its own network
		cluster.Main(m)
	}
	dir, err := os.MkdirTemp("", "roster-faults")
	if err == nil {
		err = os.Setenv(rowsDir, dir)
	}
	if err == nil && os.Getenv(seed) == "" {
		err = os.Setenv(seed, fmt.Sprint(rand.Uint32()))
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	cluster.Main(m, func() {
		printTable(dir)
		_ = os.RemoveAll(dir) // a folder of the system's temporary ones
	})
}
