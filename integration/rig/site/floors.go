package site

import (
	"fmt"
	"maps"

	"roster/integration/rig/cluster"
)

// FloorsOf returns the floors that a status shows.
func FloorsOf(status *cluster.Status) map[string]int {
	floors := map[string]int{}
	for name, row := range status.Services {
		floors[name] = row.Floor
	}
	return floors
}

// FloorsKept returns an error if a service is below the floor of the topology.
func FloorsKept(status *cluster.Status) error {
	for name, row := range status.Services {
		if row.Ready < row.Floor {
			return fmt.Errorf("%s has %d ready, its floor is %d", name, row.Ready, row.Floor)
		}
	}
	return nil
}

// ReadyAgain returns the condition that as many nodes are ready as in baseline, and
// that no move is left to do.
func ReadyAgain(baseline map[string]int) func(*cluster.Status) error {
	return func(status *cluster.Status) error {
		if got := status.Ready(); !maps.Equal(got, baseline) || !status.Settled {
			return fmt.Errorf("settled %v, ready %v, wanted %v: %s", status.Settled, got, baseline, status.Sentences.String())
		}
		return nil
	}
}
