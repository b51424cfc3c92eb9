package stalwart

import (
	"errors"
	"net"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"syscall"
	"testing"
	"time"

	"roster/integration/rig/await"
	"roster/integration/rig/require"
	v1 "roster/proto/roster/v1"
)

// A reboot ends all processes of a host and deletes its firewall rules. Then the units of
// scripts/packages/units run in their order: first the gate's, then the agent's.
func TestARebootedNodeHasItsGateBeforeItsDaemon(t *testing.T) {
	require.Long(t)
	t.Parallel() // it waits most of the time
	waiting := users(12)
	s, status := scenario{nodes: 4, mode: v1.ChangeMode_CHANGE_MODE_GATE, model: "paired", users: waiting}.start(t)
	if s == nil {
		return
	}
	sessions := newIdlers(t, s.proxy)
	sessions.join(waiting...)

	node := status.Services["imap"].Nodes[0]
	host, agent := s.Hosts[node], s.Agents[node]
	var closed []int
	for service, port := range ports {
		if !slices.Contains(status.Services[service].Nodes, node) {
			closed = append(closed, port)
		}
	}
	watched := refuses(t, host.Address, closed...)
	host.Crash()
	host.Run("nft", "-f", filepath.Join(agent.Data, "gate.nft"))
	await.True(t, bound, "the agent has ended", func() bool { return !agent.Running() })
	agent.Start()
	s.settle("paired")
	if dials := watched(); dials == 0 {
		t.Error("nobody tried the closed ports")
	}
	for _, e := range sessions.endings() {
		if e.node != node {
			t.Errorf("a session on %s ended when %s was rebooted", e.node, node)
		}
	}
}

// refuses dials closed ports again and again, and fails the test if one of them
// accepts. stop ends that and returns the number of dials.
func refuses(t *testing.T, address string, ports ...int) (stop func() int) {
	done := make(chan struct{})
	var running sync.WaitGroup
	dials := 0
	running.Go(func() {
		for {
			for _, port := range ports {
				conn, err := net.DialTimeout("tcp", net.JoinHostPort(address, strconv.Itoa(port)), patience)
				if err == nil {
					_ = conn.Close()
				}
				if !errors.Is(err, syscall.ECONNREFUSED) {
					t.Errorf("port %d, which is closed: %v", port, err)
				}
				dials++
			}
			select {
			case <-done:
				return
			case <-time.After(time.Millisecond):
			}
		}
	})
	return func() int {
		close(done)
		running.Wait()
		return dials
	}
}
