package stalwart

import (
	"net"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"roster/integration/rig/checker/history"
	"roster/integration/rig/cluster"
	"roster/integration/rig/require"
	"roster/integration/rig/site"
	v1 "roster/proto/roster/v1"
)

// With change mode overlap, a new process takes over from the old one. Sessions end and
// clients connect again, but no connection is refused.
func TestOverlapRestartsEachNodeOnceForAChange(t *testing.T) {
	require.Slow(t)
	t.Parallel() // it waits most of the time
	s, _ := scenario{nodes: 4, mode: v1.ChangeMode_CHANGE_MODE_OVERLAP, model: "unified"}.start(t)
	if s == nil {
		return
	}
	seen := s.watchProcesses()
	work := use(t, 1)
	walk := []string{"paired", "unified"}
	for _, model := range walk {
		s.begin(model)
		s.settle(model)
	}
	work.stop()
	for node, processes := range seen() {
		// If the next change follows at once, one restart may do both.
		if restarts := len(processes) - 1; restarts < 1 || restarts > len(walk) {
			t.Errorf("%s had %d restarts for %d changes", node, restarts, len(walk))
		}
	}
}

// watchProcesses records all mail servers that run on each node, until stop is called.
func (s *mailSite) watchProcesses() (stop func() map[string][]int) {
	seen, done := s.processes(), make(chan struct{})
	var running sync.WaitGroup
	running.Go(func() {
		for {
			for node, processes := range s.processes() {
				seen[node] = slices.Compact(slices.Sorted(slices.Values(append(seen[node], processes...))))
			}
			select {
			case <-done:
				return
			case <-time.After(100 * time.Millisecond):
			}
		}
	})
	return func() map[string][]int {
		close(done)
		running.Wait()
		return seen
	}
}

// With change mode restart, the checker verifies that no command takes a service below
// its floor.
func TestRestartKeepsTheFloors(t *testing.T) {
	require.Slow(t)
	t.Parallel() // it waits most of the time
	s, status := scenario{nodes: 4, mode: v1.ChangeMode_CHANGE_MODE_RESTART, model: "unified"}.start(t)
	if s == nil {
		return
	}
	var targets []history.Target
	floors := make(map[string]int)
	for service, port := range ports {
		floors[service] = status.Services[service].Floor
		protocol := map[string]string{"smtp-inbound": "smtp"}[service]
		if protocol == "" {
			protocol = service
		}
		for node, host := range s.Hosts {
			targets = append(targets, history.Target{
				Node: node, Service: service, Address: net.JoinHostPort(host.Address, strconv.Itoa(port)), Protocol: protocol, Path: paths[service],
			})
		}
	}
	watcher := cluster.Watch(t, targets, site.DialEvery, site.Heartbeat)
	watcher.Floors(floors)
	for _, model := range []string{"paired", "unified"} {
		watcher.Applied(model)
		s.begin(model)
		s.settle(model)
	}
	watcher.Verdict()
}
