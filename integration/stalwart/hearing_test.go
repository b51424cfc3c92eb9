package stalwart

import (
	"fmt"
	"os/exec"
	"slices"
	"testing"
	"time"

	"roster/integration/rig/await"
	"roster/integration/rig/cluster"
	"roster/integration/rig/fakestalwart"
	"roster/integration/rig/netns"
	"roster/integration/rig/program"
	"roster/integration/rig/require"
	"roster/internal/health/checkpart"
)

// loseSubscriptions ends the subscriptions of all processes without telling them.
func (s *mailSite) loseSubscriptions() {
	if !s.servers.Real() {
		store, err := fakestalwart.OpenStore(s.servers.env()["FAKE_STORE"])
		if err != nil {
			s.t.Fatal(err)
		}
		store.LoseSubscriptions()
		return
	}
	subscribers, err := s.servers.stores.Subscribers()
	rules := "add table inet deaf; add chain inet deaf out { type filter hook output priority 0; }"
	for _, to := range subscribers {
		rules += fmt.Sprintf("; add rule inet deaf out ip daddr %s tcp sport %d tcp dport %d drop", to.Addr(), s.servers.stores.Redis, to.Port())
	}
	if out, err2 := exec.Command("nft", rules).CombinedOutput(); err != nil || err2 != nil {
		s.t.Fatal(err, err2, string(out))
	}
}

// startDeaf returns a cluster with push whose nodes have all become deaf, and its processes.
func startDeaf(t *testing.T, nodes int, before func(*pushSite)) (*pushSite, map[string][]int) {
	network, inside := netns.Enter(t)
	if !inside {
		return nil, nil
	}
	s := newPushSite(t, network, nodes, program.V016)
	s.listPush()
	s.apply("once", pushPool)
	s.subscribe()
	s.expectOnce("at first", "")
	s.awaitPart(checkpart.Hearing, "true")
	before(s)
	deaf, began := s.processes(), time.Now()
	s.loseSubscriptions()
	s.awaitPart(checkpart.Hearing, "unknown")
	t.Logf("all nodes reported it after %v:\n%s", time.Since(began).Round(time.Second), s.CLI("status").Stdout)
	return s, deaf
}

func (s *pushSite) expectCured(deaf map[string][]int) {
	began := time.Now()
	for range s.Hosts { // each node's turn may take its time
		s.awaitFewerOf(deaf)
	}
	s.awaitPart(checkpart.Hearing, "true")
	s.t.Logf("all nodes heard again after %v more", time.Since(began).Round(time.Second))
	s.expectOnce("afterwards", "")
}

// awaitFewerOf waits until one node has none of its old processes, and removes that node from old.
func (s *pushSite) awaitFewerOf(old map[string][]int) {
	cluster.Until(s.t, bound, "a node replaces its processes", func() error {
		now := s.processes()
		for node, were := range old {
			if !slices.ContainsFunc(now[node], func(id int) bool { return slices.Contains(were, id) }) {
				delete(old, node)
				return nil
			}
		}
		return fmt.Errorf("they are %v, and were %v", now, old)
	})
}

func TestDeafNodesHearAgainWithoutAnOperator(t *testing.T) {
	require.Slow(t)
	t.Parallel() // it waits most of the time
	if s, deaf := startDeaf(t, 3, func(*pushSite) {}); s != nil {
		s.expectCured(deaf)
	}
}

func TestAMaintenanceCuresDeafNodes(t *testing.T) {
	require.Slow(t)
	t.Parallel() // it waits most of the time
	s, deaf := startDeaf(t, 2, func(s *pushSite) { s.CLI("freeze", "--for", "1h", "--reason", "test").OK(t) })
	if s == nil {
		return
	}
	s.CLI("unfreeze", "--all").OK(t)
	run := s.Background("maintenance", "maintenance", "run", "--yes", "--bake", "1s")
	s.expectCured(deaf)
	await.True(t, bound, "the maintenance ends", func() bool { return !run.Running() })
	if code := run.ExitCode(); code != 0 {
		t.Errorf("exit code %d\n%s", code, run.Output())
	}
}
