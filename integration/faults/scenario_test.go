package faults

import (
	"hash/fnv"
	"math"
	"math/rand/v2"
	"os"
	"strconv"
	"testing"
	"time"

	"roster/integration/rig/netns"
	v1 "roster/proto/roster/v1"
)

// scenario describes a fault. The cluster is healthy before each run, and must be
// healthy again after it.
type scenario struct {
	// runs is how often `make faults` runs the scenario. slice is how often it does with
	// ROSTER_FAULTS=slice; 0 leaves it out.
	runs, slice int
	// nodes is how many nodes can serve; 0 means four. All but one of them serve.
	nodes int
	// mode is the change mode of the nodes' daemons, which are then Stalwarts. Zero: the
	// agents use their builtin servers.
	mode v1.ChangeMode
	// disk makes the disk of each member. Nil: a normal folder.
	disk disk
	// agentDisk makes the disk of each agent. Nil: a normal folder.
	agentDisk disk
	// agents is how many more agents have a session but run no service.
	agents int
	// wired sends all traffic from members and agents to members through proxies.
	wired bool
	// fault breaks something and repairs it while the load continues.
	fault func(*testbed)
}

// These environment variables control the scenarios.
const (
	// size multiplies the number of runs, or is "slice".
	size = "ROSTER_FAULTS"
	seed = "ROSTER_SEED"
)

// count returns how often the scenario runs. Without a size, it skips the test.
func (sc scenario) count(t *testing.T) int {
	t.Helper()
	text := os.Getenv(size)
	if text == "slice" && sc.slice > 0 {
		return sc.slice
	}
	factor, err := strconv.ParseFloat(text, 64)
	switch {
	case text == "" || text == "slice":
		t.Skip("breaks a real cluster; `make full` and `make faults` run it")
	case err != nil || factor <= 0:
		t.Fatalf("%s=%s: it must be a factor such as 0.1, or slice", size, text)
	}
	return max(1, int(math.Round(float64(sc.runs)*factor)))
}

// isShortened reports whether the scenarios have fewer runs than in `make faults`.
func isShortened() bool {
	factor, err := strconv.ParseFloat(os.Getenv(size), 64)
	return err != nil || factor < 1
}

// randomOf returns the random numbers of a scenario. The same seed gives the same
// choices.
func randomOf(t *testing.T) *rand.Rand {
	t.Helper()
	number, err := strconv.ParseUint(os.Getenv(seed), 10, 64)
	if err != nil {
		t.Fatalf("%s: %v", seed, err)
	}
	name := fnv.New64()
	_, _ = name.Write([]byte(t.Name())) // it never fails
	return rand.New(rand.NewPCG(number, name.Sum64()))
}

// runScenario runs a scenario and writes its row of the table.
func runScenario(t *testing.T, sc scenario) {
	t.Helper()
	runs := sc.count(t)
	// Most scenarios wait most of the time. A full run measures times, and thousands of agents need all processors.
	if isShortened() && sc.agents == 0 {
		t.Parallel()
	}
	network, inside := netns.Enter(t)
	if !inside {
		return
	}
	r := &row{Scenario: t.Name()}
	t.Cleanup(func() { r.write(t) }) // after all other cleanups
	s := newTestbed(t, network, sc)
	s.random, s.row = randomOf(t), r
	for run := range runs {
		s.part = float64(run) / float64(max(1, runs-1))
		if runs == 1 && os.Getenv(size) != "slice" {
			s.part = 1 // the only run has the longest fault
		}
		term := s.now().GetTerm()
		s.begin()
		sc.fault(s)
		healed := time.Now()
		s.equal()
		equal := time.Since(healed)
		s.load.Reaches(5)
		verdict := s.load.End()
		r.add(verdict, equal)
		r.Elections += int(s.now().GetTerm() - term)
		t.Logf("run %d of %d: longest gap %s, equal after %s, %d writes, %d reads",
			run+1, runs, seconds(verdict.Gap), seconds(equal), verdict.Writes, verdict.Reads)
		if err := verdict.Err(); err != nil {
			t.Errorf("run %d: %v", run+1, err)
		}
	}
	s.Verdict()
}

// keepFault lets a fault last for some time.
func keepFault(length time.Duration) {
	time.Sleep(length) // the time is the point, so there is no state to wait for
}
