package bench

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"roster/integration/cluster"
	"roster/integration/require"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

// usage is what a leader used in some time.
type usage struct {
	cpu time.Duration
	// memory is the sum of the samples of its resident size, in KiB.
	memory, samples float64
}

// observe adds the usage of a process in the next seconds.
func (u *usage) observe(t *testing.T, pid, seconds int) {
	t.Helper()
	cpu := func() (sum time.Duration) {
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
	before := cpu()
	for range seconds {
		pause.For(t.Context(), time.Second)
		size, _ := strconv.Atoi(strings.TrimSuffix(field(fmt.Sprintf("/proc/%d/status", pid), "VmRSS"), " kB"))
		u.memory, u.samples = u.memory+float64(size), u.samples+1
	}
	u.cpu += cpu() - before
}

// Two equal clusters run at the same time, so that other work on the machine disturbs both alike.
// Only the agents of the second one send figures.
func TestFiguresOf5000AgentsNeedNoEntry(t *testing.T) {
	require.Slow(t)
	const nodes, seconds = 5000, 60
	var clusters [2]*cluster.Cluster
	var fleets [2]*Fleet
	var addresses [2][]string
	for i := range clusters {
		c := cluster.New(t, cluster.Options{Plain: true, Profile: "relaxed"})
		for _, m := range c.Members {
			addresses[i] = append(addresses[i], m.Address)
		}
		clusters[i], fleets[i] = c, NewFleet(addresses[i], nodes, Network{})
		defer fleets[i].Close()
		awaitSets(t, fleets[i], 0, nodes)
		c.CLI("topology", "apply", "--yes", "--timeout", "2m", "-f", c.File("two.yaml", `name: two
pools:
  - {name: mailbox, services: [imap, pop3], weight: 1}
  - {name: mx, services: [smtp-inbound, smtp-outbound], weight: 1}
policy: {max_moving: 100%, down_after: 2m}
`)).OK(t)
		awaitSets(t, fleets[i], 2, nodes)
	}
	status := func(i int) (s *v1.Status) {
		cluster.Until(t, 5*time.Minute, "the cluster is settled", func() (err error) {
			if s, err = getStatus(t, addresses[i], false); err == nil && (!s.GetSettled() || s.GetState() != v1.StatusState_STATUS_STATE_OK) {
				err = fmt.Errorf("it is %s", s.GetState())
			}
			return err
		})
		return s
	}
	status(0)
	status(1)
	pids := [2]int{clusters[0].Leader(time.Minute).PID(), clusters[1].Leader(time.Minute).PID()}
	measure := func(seconds int) (used [2]usage) {
		done := make(chan struct{})
		go func() { defer close(done); used[0].observe(t, pids[0], seconds) }()
		used[1].observe(t, pids[1], seconds)
		<-done
		return used
	}
	index := status(1).GetIndex()
	status(0)
	before := measure(seconds)
	fleets[1].Measures.Store(true)
	measure(15)
	after := measure(seconds)

	var load struct {
		Services []struct{ Series []struct{ Nodes int } }
	}
	if err := clusters[1].JSON(&load, "top"); err != nil || len(load.Services) != 4 || len(load.Services[0].Series) != 3 || load.Services[0].Series[0].Nodes != nodes/2 {
		t.Errorf("the load is %+v: %v", load, err)
	}
	var events struct{ Events []struct{ Index uint64 } }
	if err := clusters[1].JSON(&events, "event", "list"); err != nil {
		t.Fatal(err)
	}
	// A busy machine may make nodes suspect, which has events. Comparing the members' states has none.
	if entries := status(1).GetIndex() - index; entries > 3 && events.Events[0].Index <= index {
		t.Errorf("the log got %d entries", entries)
	} else {
		t.Logf("the log got %d entries for other reasons", entries)
	}
	t.Log(Machine())
	for i, name := range []string{"never figures", "figures in the second part"} {
		t.Logf("%s: the leader used %v and %.0f MiB, then %v and %.0f MiB, in %d s each", name,
			before[i].cpu, before[i].memory/before[i].samples/1024, after[i].cpu, after[i].memory/after[i].samples/1024, seconds)
	}
	growth := func(of func(usage) float64) float64 {
		return 100 * (of(after[1])/of(before[1])/(of(after[0])/of(before[0])) - 1)
	}
	t.Logf("figures add %.0f %% processor time and %.0f %% memory",
		growth(func(u usage) float64 { return u.cpu.Seconds() }), growth(func(u usage) float64 { return u.memory }))
}
