// Command etcd makes three members of etcd do the work that package bench gives to Roster,
// and prints the results as JSON. It is a module of its own, so that Roster does not depend
// on etcd. Package bench builds and runs it, and says how much work to do.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"runtime"
	"slices"
	"time"
)

// work is what standard input asks for. Package bench has the same type.
type work struct {
	// Program is etcd, and Dir an empty folder for its data and logs.
	Program, Dir string
	// Addresses are free addresses: three for clients, then three for peers.
	Addresses []string

	Agents, Rounds, Kills int
	Clients               []int
	BatchClients, Batch   int
	Length, Rest, Idle    time.Duration
}

// patience is how long any one step may take.
const patience = 2 * time.Minute

func main() {
	runtime.LockOSThread() // the members end with the thread that started them
	var w work
	var results map[string]float64
	err := json.NewDecoder(os.Stdin).Decode(&w)
	if err == nil {
		results, err = measure(w)
	}
	if err == nil {
		err = json.NewEncoder(os.Stdout).Encode(results)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// measure returns times in milliseconds and rates per second, by the keys of package bench.
func measure(w work) (map[string]float64, error) {
	c, err := startCluster(w)
	defer c.stop()
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	firstTerm := c.term
	began := time.Now()
	f := startFleet(ctx, c.addresses, w.Agents)
	_, last, err := f.await(0)
	if err != nil {
		return nil, fmt.Errorf("connect the agents: %w", err)
	}
	results := map[string]float64{"connect": median(last.Sub(began))}

	var toFirst, toLast, spread []time.Duration
	for round := 1; round <= 1+w.Rounds; round++ {
		time.Sleep(w.Rest)
		began, first, last, err := f.change(c, round, w.Batch)
		if err != nil {
			return nil, fmt.Errorf("change all sets: %w", err)
		}
		if round > 1 { // Roster's first round is not measured either
			toFirst, toLast, spread = append(toFirst, first.Sub(began)), append(toLast, last.Sub(began)), append(spread, last.Sub(first))
		}
	}
	results["first"], results["last"], results["spread"] = median(toFirst...), median(toLast...), median(spread...)

	time.Sleep(w.Rest)
	before, _ := c.usage()
	time.Sleep(w.Idle)
	after, kib := c.usage()
	results["idle"], results["memory"] = 100*(after-before).Seconds()/w.Idle.Seconds(), float64(kib)/1024
	leader, err := c.leader()
	if err != nil {
		return nil, err
	}
	if results["elections"] = float64(c.term - firstTerm); len(w.Clients) == 0 {
		return results, nil
	}
	for _, clients := range w.Clients {
		if results[fmt.Sprint("writes-", clients)], err = load(c.addresses[leader], clients, 1, w); err != nil {
			return nil, fmt.Errorf("write with %d clients: %w", clients, err)
		}
	}
	if results["batches"], err = load(c.addresses[leader], w.BatchClients, w.Batch, w); err != nil {
		return nil, fmt.Errorf("write batches: %w", err)
	}

	var gaps []time.Duration
	for range w.Kills {
		gap, err := killLeader(c)
		if err != nil {
			return nil, fmt.Errorf("kill the leader: %w", err)
		}
		gaps = append(gaps, gap)
	}
	results["kill"], results["kill-worst"] = median(gaps...), median(slices.Max(gaps))
	return results, nil
}

// median returns the middle time in milliseconds. Of two, it takes the shorter one.
func median(times ...time.Duration) float64 {
	slices.Sort(times)
	return float64(times[(len(times)-1)/2]) / float64(time.Millisecond)
}

// until calls try until it succeeds, or returns its last error.
func until(try func(ctx context.Context) error) error {
	for end := time.Now().Add(patience); ; time.Sleep(20 * time.Millisecond) {
		ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
		err := try(ctx)
		cancel()
		if err == nil || time.Now().After(end) {
			return err
		}
	}
}
