// Package outage measures what the clients of a balancer notice of a fault, with Roster and
// without. It must not know the mail server. Begin reading at Bench.Run.
package outage

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"text/tabwriter"
	"time"

	"roster/integration/rig/cluster"
)

const (
	// every is the pause between the starts of two operations.
	every = time.Second / 20
	// patience is how long an operation may take before it has failed.
	patience = 5 * time.Second
	// window is how long operations begin after a fault.
	window = 16 * time.Second
	// idleWindow is how long an idle session waits for its end.
	idleWindow = 31 * time.Second
	nodes      = 3
)

// Require skips the test unless the benchmarks run.
func Require(t *testing.T) {
	t.Helper()
	if os.Getenv("ROSTER_BENCH") == "" {
		t.Skip("set ROSTER_BENCH, or run `make bench`")
	}
	cluster.UseDefaultProbes(t)
}

// Fault is one row of the table. Begin causes it on a node.
type Fault struct {
	Name  string
	Begin func(node int) (repair func())
}

// Side is a balancer.
type Side struct {
	// Await waits until it sends clients to all nodes.
	Await func()
	// Use does one operation.
	Use func() error
	// Idle returns a session on a node. It may be nil.
	Idle func(node int) net.Conn
	// Crowd opens sessions, and keeps those that are not on a node. It is nil unless the balancer counts sessions.
	Crowd func(node, sessions int) (leave func())
}

// Agent is the agent of a node.
type Agent interface {
	Start()
	Stop()
}

// Bench compares two balancers in front of the same three nodes.
type Bench struct {
	Roster, Baseline Side
	Agents           []Agent
}

// result has the times since the fault. freed is idleWindow or more if the session stayed.
type result struct {
	failed      int
	last, freed time.Duration
}

// Run causes each fault on each node, and prints the medians. For the baseline, the node's agent
// is stopped, so that no gate closes and no daemon is restarted. ROSTER_BENCH_FAULT selects the
// faults whose names have that text.
func (b Bench) Run(t *testing.T, faults ...Fault) {
	var text strings.Builder
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "FAULT\tFAILED\tLAST BEGAN\tIDLE FREED\tBASELINE: FAILED\tLAST BEGAN\tIDLE FREED")
	runs, node := nodes, 0
	if os.Getenv("ROSTER_BENCH") == "short" {
		runs = 1
	}
	for _, f := range faults {
		if !strings.Contains(f.Name, os.Getenv("ROSTER_BENCH_FAULT")) {
			continue
		}
		var with, without []result
		for run := range runs {
			node = (node + 1) % nodes // the last one has a low weight after its return
			agent := b.Agents[node]
			with = append(with, b.Roster.measure(t, f, node))
			b.Roster.Await()
			agent.Stop()
			without = append(without, b.Baseline.measure(t, f, node))
			agent.Start()
			t.Logf("%s, run %d: %s; baseline: %s", f.Name, run+1, b.Roster.medians(with[run:]), b.Baseline.medians(without[run:]))
		}
		fmt.Fprintf(table, "%s\t%s\t%s\n", f.Name, b.Roster.medians(with), b.Baseline.medians(without))
	}
	_ = table.Flush() // it writes to memory
	t.Logf("medians of %d runs, each with %d operations after the fault:\n%s", runs, window/every, &text)
}

func (s Side) measure(t *testing.T, f Fault, node int) (r result) {
	cluster.Until(t, 3*time.Minute, "no operation fails before the fault", func() error {
		s.Await()
		// The random time keeps the fault from coming at one phase of the checks.
		if failed := Repeat(t.Context(), 2*time.Second+rand.N(2*time.Second), every, s.Use); len(failed) > 0 {
			return fmt.Errorf("%d have failed", len(failed))
		}
		return nil
	})
	var idle net.Conn
	if s.Idle != nil {
		idle = s.Idle(node)
		defer idle.Close()
	}
	if s.Crowd != nil {
		// The faulty node must have the fewest sessions even if all operations hang there.
		// Otherwise `leastconn` avoids it, whatever the checks say.
		defer s.Crowd(node, nodes*int(window/every))()
	}
	defer f.Begin(node)()
	var waiting sync.WaitGroup
	if began := time.Now(); idle != nil {
		waiting.Go(func() {
			_ = idle.SetDeadline(began.Add(idleWindow))
			_, _ = io.Copy(io.Discard, idle) // any end frees the client
			r.freed = time.Since(began)
		})
	}
	failed := Repeat(t.Context(), window, every, s.Use)
	waiting.Wait()
	r.failed, r.last = len(failed), slices.Max(append(failed, 0))
	return r
}

// Repeat begins operations at an even pace for some time, however many hang. It returns when those
// that failed began.
func Repeat(ctx context.Context, long, every time.Duration, use func() error) (failed []time.Duration) {
	var mu sync.Mutex
	var running sync.WaitGroup
	for began, tick := time.Now(), time.Tick(every); time.Since(began) < long && ctx.Err() == nil; <-tick {
		at, ended := time.Since(began), make(chan error, 1)
		go func() { ended <- use() }() // it has a longer limit of its own
		running.Go(func() {
			select {
			case err := <-ended:
				if err == nil {
					return
				}
			case <-time.After(patience):
			}
			mu.Lock()
			defer mu.Unlock()
			failed = append(failed, at)
		})
	}
	running.Wait()
	return failed
}

// medians returns three cells of the table.
func (s Side) medians(all []result) string {
	seconds := func(d, window time.Duration, known bool) string {
		switch {
		case !known:
			return "-"
		case d > window-time.Second:
			return fmt.Sprintf("over %.0f s", (window - time.Second).Seconds())
		}
		return fmt.Sprintf("%.1f s", d.Seconds())
	}
	failed := median(all, func(r result) int { return r.failed })
	return fmt.Sprintf("%d\t%s\t%s", failed, seconds(median(all, func(r result) time.Duration { return r.last }), window, failed > 0),
		seconds(median(all, func(r result) time.Duration { return r.freed }), idleWindow, s.Idle != nil))
}

func median[T cmp.Ordered](all []result, of func(result) T) T {
	return of(slices.SortedFunc(slices.Values(all), func(a, b result) int { return cmp.Compare(of(a), of(b)) })[len(all)/2])
}
