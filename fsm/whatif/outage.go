package whatif

import (
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"roster/internal/health"
	"roster/internal/node"
)

// outage estimates how long a loss interrupts the services of some floors. It returns nil if there are none,
// or if one does not come back. after is the cluster at the end.
func (s *lossAnalysis) outage(after *Cluster, end outcome, interrupted []int) *durationpb.Duration {
	staysOut := func(key int) bool { return end.recovered[key] == 0 }
	if after == nil || len(interrupted) == 0 || slices.ContainsFunc(interrupted, staysOut) {
		return nil
	}
	var slowest time.Duration
	for _, key := range interrupted {
		slowest = max(slowest, s.quickestStart(after, s.keys[key]))
	}
	return durationpb.New(s.c.Topology.GetPolicy().GetDownAfter().AsDuration() + slowest)
}

// quickestStart returns how long the first of the nodes that serve a service at the end needs to start it.
func (s *lossAnalysis) quickestStart(after *Cluster, service string) time.Duration {
	serves := map[string]bool{}
	for _, n := range after.Nodes {
		if node.CountsForFloor(n, service) {
			serves[n.GetId()] = true
		}
	}
	quickest := node.LongestStart
	for _, before := range s.nodes {
		if serves[before.GetId()] {
			quickest = min(quickest, health.ExpectedStart(before, service))
		}
	}
	return quickest
}
