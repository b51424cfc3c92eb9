package bench

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"roster/integration/rig/await"
	"roster/integration/rig/cluster"
	"roster/integration/rig/load"
	"roster/integration/rig/require"
	"roster/proto/pause"
)

// usage is what a leader used in some time.
type usage struct {
	cpu time.Duration
	// memory is the sum of the samples of its resident size, in KiB.
	memory, samples float64
}

func (u *usage) mebibytes() float64 { return u.memory / u.samples / 1024 }

// observe adds the usage of a process in the next seconds.
func (u *usage) observe(t *testing.T, pid, seconds int) {
	t.Helper()
	before := processorTime(t, pid)
	for range seconds {
		pause.For(t.Context(), time.Second) // the time between two samples
		u.memory, u.samples = u.memory+kibibytes(t, pid, "VmRSS"), u.samples+1
	}
	u.cpu += processorTime(t, pid) - before
}

// processorTime returns what a process has used so far.
func processorTime(t *testing.T, pid int) (sum time.Duration) {
	t.Helper()
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		t.Fatal(err)
	}
	for _, field := range strings.Fields(string(text))[13:15] {
		ticks, _ := strconv.Atoi(field)
		sum += time.Duration(ticks) * 10 * time.Millisecond
	}
	return sum
}

// kibibytes returns a size from the status of a process.
func kibibytes(t *testing.T, pid int, key string) float64 {
	t.Helper()
	size, err := strconv.Atoi(strings.TrimSuffix(field(fmt.Sprintf("/proc/%d/status", pid), key), " kB"))
	if err != nil {
		t.Fatalf("%s of process %d: %v", key, pid, err)
	}
	return float64(size)
}

// Times without figures take turns with times in which both pools scale by them, so that other work
// on the machine disturbs both alike. Memory is compared with that before the first figure.
func TestBenchFiguresOf5000Agents(t *testing.T) {
	require.Long(t)
	if os.Getenv("ROSTER_BENCH") != "large" {
		t.Skip("needs the whole machine: run `make bench ROSTER_BENCH=large`")
	}
	const nodes, seconds = 5000, 30
	c := cluster.New(t, cluster.Options{Plain: true, Profile: "relaxed"})
	var addresses []string
	for _, m := range c.Members {
		addresses = append(addresses, m.Address)
	}
	fleet := load.NewFleet(addresses, nodes, load.Network{})
	defer fleet.Close()
	awaitSets(t, fleet, 0, nodes)
	t.Log("all agents are connected")
	settledIndex := func() (index uint64) {
		await.Within(t, 3*time.Minute, 2*time.Second, "the cluster is settled", func() error {
			s, err := getStatus(t, addresses, false)
			if index = s.GetIndex(); err == nil && !s.GetSettled() {
				err = fmt.Errorf("it is %s", s.GetState())
			}
			return err
		})
		return index
	}
	// Two services with 0 to 100 sessions each are at the target of 100.
	const fixed, scaled = "weight: 1", "scale: {metric: sessions, target: 100, min: 2000, max: 3000}"
	apply := func(size string) (index uint64) {
		c.CLI("topology", "apply", "--yes", "--timeout", "2m", "-f", c.File("two.yaml", fmt.Sprintf(`name: two
pools:
  - {name: mailbox, services: [imap, pop3], %[1]s}
  - {name: mx, services: [smtp-inbound, smtp-outbound], %[1]s}
policy: {max_moving: 100%%, down_after: 2m}
`, size))).OK(t)
		awaitSets(t, fleet, 2, nodes)
		fleet.Measures.Store(size == scaled)
		return settledIndex()
	}
	apply(fixed)
	pid := c.Leader(time.Minute).PID()
	var first, without, with usage
	var index uint64
	for round := range 2 {
		if round == 0 {
			new(usage).observe(t, pid, seconds) // the leader finishes the work of the rollout
			first.observe(t, pid, seconds)
		} else {
			apply(fixed)
			new(usage).observe(t, pid, 15) // the figures expire
			without.observe(t, pid, seconds)
		}
		index = apply(scaled)
		new(usage).observe(t, pid, 15)
		with.observe(t, pid, seconds)
	}
	without.cpu += first.cpu
	t.Logf("%s\nin %d s, the leader used %v and %.0f MiB without figures, and %v and %.0f MiB with them: %+.0f %% processor time, %+.0f %% memory",
		Machine(), 2*seconds, without.cpu, first.mebibytes(), with.cpu, with.mebibytes(),
		100*(with.cpu.Seconds()/without.cpu.Seconds()-1), 100*(with.mebibytes()/first.mebibytes()-1))

	var load struct {
		Services []struct{ Series []struct{ Nodes int } }
	}
	if err := c.JSON(&load, "top"); err != nil || len(load.Services) != 4 || len(load.Services[0].Series) != 3 || load.Services[0].Series[0].Nodes != nodes/2 {
		t.Errorf("the load is %+v: %v", load, err)
	}
	type event struct {
		Index uint64
		Kind  string
	}
	var events struct{ Events []event }
	if err := c.JSON(&events, "event", "list"); err != nil {
		t.Fatal(err)
	}
	// A busy machine may make nodes suspect, which has events. Comparing the members' states has none.
	entries := settledIndex() - index
	since := slices.DeleteFunc(events.Events, func(e event) bool { return e.Index <= index })
	if t.Logf("the log got %d entries, with these events: %v", entries, since); entries > 3 && len(since) == 0 {
		t.Error("figures cause entries")
	}
}
