package faults

import (
	"fmt"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"roster/client"
	"roster/integration/rig/cluster"
	"roster/integration/rig/require"
	v1 "roster/proto/roster/v1"
)

// Each of twenty runs of half a minute has a fault that restarts no process. After all
// runs, members must not need more memory, files or goroutines than before.
func TestAllStaysFlatUnderRandomFaults(t *testing.T) {
	require.Soak(t)
	used := map[string][]usage{}
	runScenario(t, scenario{runs: 20, fault: func(s *testbed) {
		if len(used) == 0 {
			s.fillHistory()
		}
		end := time.Now().Add(30 * time.Second)
		for time.Now().Before(end) {
			m, length := s.any(), time.Duration(s.random.Int64N(int64(8*time.Second)))
			s.transientFaults()[s.random.IntN(len(s.transientFaults()))](m, length)
			s.load.Reaches(10)
		}
		for _, m := range s.Members {
			used[m.Name] = append(used[m.Name], s.usage(m))
		}
		if s.part == 1 && len(used[s.Members[0].Name]) > 1 {
			flat(s.t, used)
		}
	}})
}

// fillHistory writes until members keep as many results and events as they ever do. Before
// that, their memory grows with every write.
func (s *testbed) fillHistory() {
	s.t.Helper()
	const writers, writes = 256, 600 // members keep 131,072 results
	api, err := client.New(client.Config{Members: s.addresses(), TLS: s.tls})
	if err != nil {
		s.t.Fatal(err)
	}
	defer func() { _ = api.Close() }() // no call is in progress
	var all errgroup.Group
	for writer := range writers {
		all.Go(func() error {
			for write := range writes {
				request := &v1.UpdateNodeRequest{RequestId: api.RequestID(), Id: "mail-1", SetLabels: map[string]string{"filled": fmt.Sprint(writer, write)}}
				if _, err := v1.NewNodeServiceClient(api).UpdateNode(s.t.Context(), request); err != nil {
					return err
				}
			}
			return nil
		})
	}
	if err := all.Wait(); err != nil {
		s.t.Fatalf("fill the history: %v", err)
	}
}

// transientFaults returns faults that leave no permanent change.
func (s *testbed) transientFaults() []func(*cluster.Member, time.Duration) {
	return []func(*cluster.Member, time.Duration){
		func(m *cluster.Member, length time.Duration) { // suspend it
			m.Signal(syscall.SIGSTOP)
			keepFault(length)
			m.Signal(syscall.SIGCONT)
		},
		func(m *cluster.Member, length time.Duration) { // cut it off from the other members
			fix := s.isolate(m)
			keepFault(length)
			fix()
		},
		func(m *cluster.Member, length time.Duration) { // the other members cannot reach it
			fix := s.hosts[m.Name].Refuse(memberPorts, s.hostsOf(s.others(m)...)...)
			keepFault(length)
			fix()
		},
		func(m *cluster.Member, length time.Duration) { // cut off an agent from it
			fix := s.hosts["mail-1"].Refuse("", s.hosts[m.Name])
			keepFault(length)
			fix()
		},
		func(m *cluster.Member, length time.Duration) { // open connections that send nothing
			conns := s.silent(20, m)
			keepFault(length)
			closeAll(conns)
		},
	}
}
