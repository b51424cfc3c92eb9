package endtoend

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"roster/fsm/topology"
	"roster/integration/rig/cluster"
	"roster/integration/rig/require"
	"roster/integration/rig/site"
)

// model has the number of nodes for each service that one of the six example topologies
// must reach on the ten nodes.
type model struct {
	name   string
	counts map[string]int
	// floors are the floors that are not 1.
	floors map[string]int
}

func counts(imap, jmap, webdav, in, out int) map[string]int {
	return map[string]int{"imap": imap, "jmap": jmap, "webdav": webdav, "smtp-inbound": in, "smtp-outbound": out}
}

var models = map[string]model{
	"unified":          {"unified", counts(10, 10, 10, 10, 10), nil},
	"service-specific": {"service-specific", counts(2, 2, 2, 2, 2), nil},
	"weighted":         {"weighted", counts(4, 2, 2, 4, 4), nil},
	"paired":           {"paired", counts(4, 4, 2, 4, 4), nil},
	"geographic":       {"geographic", counts(2, 2, 2, 3, 3), nil},
	"mixed":            {"mixed", counts(8, 6, 6, 6, 8), map[string]int{"imap": 3, "smtp-outbound": 2}},
}

// floorsOf returns the floors of all services under a model.
func floorsOf(m model) map[string]int {
	floors := map[string]int{}
	for service := range m.counts {
		floors[service] = 1
	}
	maps.Copy(floors, m.floors)
	return floors
}

// lower returns the floors in force after `to` was applied, until its own floors are
// reached.
func lower(from, to map[string]int) map[string]int {
	out := map[string]int{}
	for service, floor := range to {
		out[service] = min(floor, from[service])
	}
	return out
}

// checkTour applies the models of a walk to one `roster dev`, while a checker watches,
// and fails the test unless the floors were kept.
func checkTour(t *testing.T, walk []string, args ...string) {
	t.Helper()
	// The servers take some time to start, as real daemons do. So the checker notices
	// if a server stops before its successor answers.
	c := cluster.Dev(t, append([]string{"--model", walk[0], "--start-delay", "250ms"}, args...)...)
	watcher := cluster.Watch(t, c.NodeTargets(slices.Sorted(maps.Keys(models[walk[0]].counts))...), 20*time.Millisecond, cluster.DevHeartbeat)
	in := models[walk[0]]
	watcher.Floors(floorsOf(in))
	watcher.Expect("first placement of "+in.name, in.counts)
	for i, name := range walk[1:] {
		to := models[name]
		text, ok := topology.Example(name)
		if !ok {
			t.Fatalf("no example %s", name)
		}
		file := c.File(fmt.Sprintf("%d-%s.yaml", i, name), withoutDrainDelay(string(text)))
		step := fmt.Sprintf("%d: %s to %s", i+1, in.name, to.name)
		watcher.Floors(lower(floorsOf(in), floorsOf(to)))
		watcher.Applied(step)
		began := time.Now()
		apply(t, c, file)
		c.Until(3*time.Minute, step, func(s *cluster.Status) error {
			switch got := s.Ready(); {
			case s.Topology.Name != to.name || !s.Settled:
				return fmt.Errorf("topology %s, settled %v", s.Topology.Name, s.Settled)
			case !maps.Equal(got, to.counts):
				return fmt.Errorf("settled with %v ready, wanted %v", got, to.counts)
			}
			return nil
		})
		t.Logf("%s: %.1f s", step, time.Since(began).Seconds())
		watcher.Floors(floorsOf(to))
		watcher.Expect(step, to.counts)
		in = to
	}
	watcher.Verdict()
}

// withoutDrainDelay returns a topology whose drains do not wait for a load balancer. If the
// file has a policy, it is at the end.
func withoutDrainDelay(text string) string {
	if strings.Contains(text, "\npolicy:\n") {
		return text + "  drain_delay: 0s\n"
	}
	return text + "policy: {drain_delay: 0s}\n"
}

// apply applies a topology file. On a busy machine, a node may be suspect for a moment,
// and then it gets no new slot. So apply retries if the cluster refuses the file for
// that reason.
func apply(t *testing.T, c *cluster.Cluster, file string) {
	t.Helper()
	cluster.Until(t, time.Minute, "apply "+file, func() error {
		result := c.ApplyAccepting(file)
		if result.Code == 0 {
			return nil
		}
		if !strings.Contains(result.Stderr, "not up") {
			t.Fatal(result.String())
		}
		return fmt.Errorf("%s", result)
	})
}

func names() []string {
	return []string{"service-specific", "unified", "weighted", "paired", "geographic", "mixed"}
}

func TestNoCommandTakesAServiceBelowItsFloorBetweenAnyTwoModels(t *testing.T) {
	require.Soak(t)
	checkTour(t, site.Tour(names()...))
}

func TestSharedDaemonsKeepTheFloorsToo(t *testing.T) {
	require.Long(t)
	checkTour(t, []string{"service-specific", "paired", "service-specific"}, "--daemon", "shared")
}

func TestDevOnceGivesTheCountsOfEveryModel(t *testing.T) {
	require.Real(t)
	for _, name := range names() {
		t.Run(name, func(t *testing.T) {
			text, _ := topology.Example(name)
			file := t.TempDir() + "/" + name + ".yaml"
			writeFile(t, file, string(text))
			status := decodeStatus(t, cluster.Run(t, "dev", "--once", "-f", file, "-o", "json").OK(t).Stdout)
			if !status.Settled || status.State != "ok" {
				t.Errorf("settled %v, state %s: %v", status.Settled, status.State, status.Sentences)
			}
			if got := status.Ready(); !maps.Equal(got, models[name].counts) {
				t.Errorf("ready %v, wanted %v", got, models[name].counts)
			}
		})
	}
}

func TestDevCutsOffAndBringsBackANodeAndTheLeader(t *testing.T) {
	require.Real(t)
	c := cluster.Dev(t, "--model", "service-specific")
	watcher := cluster.Watch(t, c.NodeTargets(slices.Sorted(maps.Keys(models["unified"].counts))...), 20*time.Millisecond, cluster.DevHeartbeat)
	watcher.Floors(floorsOf(models["service-specific"]))
	status := c.Settled(time.Minute, "service-specific")
	node := status.Services["imap"].Nodes[0]

	watcher.Fault("killed by dev", node)
	c.Cut("kill", node)
	c.Until(time.Minute, node+" is down", func(s *cluster.Status) error {
		for _, n := range s.Nodes {
			if n.ID == node && n.State != "down" {
				return fmt.Errorf("it is %s", n.State)
			}
		}
		if s.State != "degraded" {
			return fmt.Errorf("state is %s", s.State)
		}
		return nil
	})
	c.Cut("revive", node)
	healthy := func(s *cluster.Status) error {
		if s.State != "ok" || !maps.Equal(s.Ready(), models["service-specific"].counts) {
			return fmt.Errorf("state %s, ready %v", s.State, s.Ready())
		}
		return nil
	}
	c.Until(time.Minute, node+" is back", healthy)
	watcher.Healed(node)

	i := slices.IndexFunc(status.Members, func(m cluster.StatusMember) bool { return m.Leader })
	leader := status.Members[i].Name
	c.Cut("kill", leader)
	c.Until(time.Minute, "another member leads", func(s *cluster.Status) error {
		for _, m := range s.Members {
			if m.Leader && m.Name != leader {
				return nil
			}
		}
		return fmt.Errorf("members %+v", s.Members)
	})
	c.Cut("revive", leader)
	c.Until(time.Minute, "the cluster is whole", healthy)
	watcher.Expect("after everything", models["service-specific"].counts)
	watcher.Verdict()
}
