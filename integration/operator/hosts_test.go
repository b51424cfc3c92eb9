package operator

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"roster/integration/rig/cluster"
	"roster/integration/rig/loopback"
	"roster/integration/rig/require"
	"roster/integration/rig/site"
	"roster/integration/rig/testmail"
)

// hostsTopology returns a topology in which two of the nodes in imap serve imap, and
// two of the nodes in webdav serve webdav.
func hostsTopology(name, imap, webdav string) string {
	return fmt.Sprintf(`cluster: example-mail
name: %s
pools:
  - {name: imap, services: [imap], count: 2, nodes: ["%s"]}
  - {name: web, services: [webdav], count: 2, nodes: ["%s"]}
services:
  - {name: imap, floor: 2, drain_timeout: 2m}
  - {name: webdav, floor: 1, drain_timeout: 1s}
`, name, imap, webdav) + policy
}

const firstThree, lastThree = "node-[1-3]", "node-[4-6]"

// The services continue when their agents end, as real daemons do.
func TestHostsAndTheirAgentsObeyTheOperatorAndNobodyElse(t *testing.T) {
	require.Long(t)
	t.Parallel()
	dir := loopback.Dir(t)
	var nodes []cluster.Node
	for i := range 6 {
		nodes = append(nodes, nodeWithDaemons(t, dir, fmt.Sprintf("node-%d", i+1), fmt.Sprintf("a%d", i%2+1)))
	}
	s := newFixture(t, nodes)
	status := s.Apply("first", s.File("first.yaml", hostsTopology("first", firstThree, lastThree)))
	s.Watch(nodes)
	s.Watcher.Floors(site.FloorsOf(status))
	s.Watcher.Expect("first", status.Ready())
	s.Watcher.Repair(true)

	older := s.frozenByTheHost()
	s.frozenNode()
	s.restoreOlderMembers(older)
	s.okToStop()
	s.secondInstance()
	s.removed()
	s.Verdict()
}

// settles waits until the state is ok and no move is left to do.
func (s *fixture) settles(what string) {
	s.t.Helper()
	s.Until(site.Bound, what, func(status *cluster.Status) error {
		if status.State != "ok" || !status.Settled {
			return fmt.Errorf("%s, settled %v: %s", status.State, status.Settled, status.Sentences.String())
		}
		return nil
	})
}

func (s *fixture) freezeFile(node string) string { return filepath.Join(s.Agents[node].Data, "freeze") }

// frozenByTheHost creates the freeze file on two hosts while no member runs. The agents
// there must change nothing, even after a restart: they do not continue a drain, and
// they do not start a crashed service again. It returns copies of the members' data
// folders from that time.
func (s *fixture) frozenByTheHost() (older map[*cluster.Member]string) {
	t := s.t
	t.Helper()
	before := s.MustAssignments()
	carriers := site.NodesServing(before, "imap")
	leaves, crashes := carriers[0], carriers[1]
	client := testmail.Hold(t, s.address(leaves, "imap"))
	s.CLI("node", "drain", leaves, "--reason", "new disk").OK(t)
	s.wanted(leaves, "imap", "draining")
	cluster.Until(t, site.Bound, leaves+" refuses connections", func() error { return testmail.Closed(s.address(leaves, "imap")) })

	s.Watcher.Repair(false)
	for _, m := range s.Members {
		m.Kill()
	}
	for _, id := range []string{leaves, crashes} {
		if err := os.WriteFile(s.freezeFile(id), []byte("the room is rewired, ann\nmore\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	pid := pidOf(s.node(leaves), "imap")
	s.Agents[leaves].Kill()
	s.Agents[leaves].Start()
	_ = client.Close()
	s.Watcher.Fault("imap crashes on a host that is frozen", crashes)
	crashed := pidOf(s.node(crashes), "imap")
	if err := syscall.Kill(crashed, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	untouched := func() error {
		if now := pidOf(s.node(leaves), "imap"); now != pid || pid == 0 {
			return fmt.Errorf("imap of %s, which drains, was process %d and is %d", leaves, pid, now)
		}
		return nil
	}
	cluster.HoldsFor(t, 5*time.Second, "frozen by the hosts, without members", func() error {
		if now := pidOf(s.node(crashes), "imap"); now != 0 && now != crashed {
			return fmt.Errorf("imap of %s was started: process %d", crashes, now)
		}
		return untouched()
	})
	older = map[*cluster.Member]string{}
	for _, m := range s.Members {
		older[m] = filepath.Join(loopback.Dir(t), "older")
		if err := os.CopyFS(older[m], os.DirFS(m.Data)); err != nil {
			t.Fatal(err)
		}
	}

	// Without the file, one agent acts again, although no member runs.
	if err := os.Remove(s.freezeFile(crashes)); err != nil {
		t.Fatal(err)
	}
	cluster.Until(t, site.Bound, "imap is started again without members", func() error {
		if pidOf(s.node(crashes), "imap") == 0 {
			return fmt.Errorf("it does not run")
		}
		return nil
	})

	// The members run again. They report the freeze file and do not change the host.
	for _, m := range s.Members {
		m.Start()
	}
	s.untilReason("NODE_FROZEN_BY_HOST", leaves, "the room is rewired, ann")
	s.untilReason("FIX_FREEZE_FILE", leaves)
	s.Watcher.Healed(crashes)
	cluster.HoldsFor(t, 3*time.Second, "frozen by the host, with members", untouched)
	s.wanted(leaves, "imap", "draining")
	if err := os.Remove(s.freezeFile(leaves)); err != nil {
		t.Fatal(err)
	}
	cluster.Until(t, site.Bound, "the drain is carried out", func() error {
		if now := pidOf(s.node(leaves), "imap"); now != 0 {
			return fmt.Errorf("imap of %s is process %d", leaves, now)
		}
		return nil
	})
	s.wanted(leaves, "imap", "")
	s.Order(site.Bound, "node", "undrain", leaves)
	s.settles("after the hosts' freezes")
	s.Watcher.Repair(true)
	return older
}

// frozenNode applies a new topology while the operator has frozen one node, and another
// has never_stop in its config. Both must keep their service until the freeze and the
// setting are removed. A daemon that crashes on the frozen node is restarted.
func (s *fixture) frozenNode() {
	t := s.t
	t.Helper()
	carriers := site.NodesServing(s.MustAssignments(), "imap")
	off, never := carriers[0], carriers[1]
	restart := func(neverStop ...string) {
		t.Helper()
		s.Agents[never].Stop()
		node := s.node(never)
		node.NeverStop = neverStop
		s.Agents[never] = s.AddAgent(node)
		s.Agents[never].Start()
	}
	restart("imap")
	s.Until(site.Bound, never+" is up", func(status *cluster.Status) error {
		if r := s.CLI("node", "get", never, "-o", "json"); !strings.Contains(r.Stdout, `"never_stop": true`) {
			return fmt.Errorf("%s", r)
		}
		return nil
	})
	s.settles("with never_stop")
	pids := map[string]int{off: pidOf(s.node(off), "imap"), never: pidOf(s.node(never), "imap")}
	s.freeze("--scope", "node:"+off, "--for", "1h", "--reason", "dovecot is debugged")

	// The new topology exchanges the services of the nodes.
	others := []string{"node-1", "node-2", "node-3"}
	others = slices.DeleteFunc(others, func(id string) bool { return id == off })
	file := s.File("second.yaml", hostsTopology("second", lastThree, strings.Join(others, `", "`)))
	s.Watcher.Applied("second")
	s.Order(site.Bound, "topology", "apply", "-f", file, "--yes", "--allow-stop")
	s.until("the others have moved", func(now []site.Assignment) error {
		web, imap := site.NodesServing(now, "webdav"), site.NodesServing(now, "imap")
		if !slices.Equal(web, others) || len(imap) != 4 || slices.ContainsFunc(now, func(d site.Assignment) bool { return d.Wanted != "serving" }) {
			return fmt.Errorf("%+v", now)
		}
		return nil
	})
	stay := s.MustAssignments()
	s.untilReason("FROZEN", "node:"+off, "dovecot is debugged")
	s.untilReason("SERVICE_NEVER_STOPPED", "imap", never)
	s.unmoved(3*time.Second, "while "+off+" is frozen", stay)
	for id, pid := range pids {
		if now := pidOf(s.node(id), "imap"); now != pid {
			t.Errorf("imap of %s was process %d, is %d", id, pid, now)
		}
	}
	s.Watcher.Fault("imap crashes on a frozen node", off)
	if err := syscall.Kill(pids[off], syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	cluster.Until(t, site.Bound, "imap of "+off+" is started again", func() error {
		if now := pidOf(s.node(off), "imap"); now == 0 || now == pids[off] {
			return fmt.Errorf("process %d", now)
		}
		return nil
	})
	s.Watcher.Healed(off)
	s.CLI("unfreeze", "--scope", "node:"+off).OK(t)
	s.wanted(off, "imap", "")
	s.wanted(never, "imap", "serving")
	cluster.Until(t, site.Bound, "imap has left "+off, func() error {
		if now := pidOf(s.node(off), "imap"); now != 0 {
			return fmt.Errorf("process %d", now)
		}
		return nil
	})
	if now := pidOf(s.node(never), "imap"); now != pids[never] {
		t.Errorf("imap of %s, which its host never stops, was process %d, is %d", never, pids[never], now)
	}
	restart()
	s.wanted(never, "imap", "")
	s.settles("second")
}
