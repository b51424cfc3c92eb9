package bench

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"roster/integration/rig/loopback"
	"roster/integration/rig/require"
)

// Both systems do the same work in turns, since the speed of a machine drifts. Only
// ROSTER_BENCH selects this test: it downloads and builds etcd.
func TestBenchBesideEtcd(t *testing.T) {
	require.Long(t)
	size := sizeOf(os.Getenv("ROSTER_BENCH"))
	if size.name == "tiny" {
		t.Skip("the comparison downloads and builds etcd: run `make bench`")
	}
	size.nodes = setting(t, "ROSTER_BENCH_AGENTS", size.nodes)
	size.length, size.kills = 3*time.Second, min(size.kills, 5)
	runs := setting(t, "ROSTER_BENCH_RUNS", size.runs)
	program, driver := buildEtcd(t)

	var rows []Figure
	ours, theirs := map[string][]float64{}, map[string][]float64{}
	for run := range runs {
		sides := []func(){
			func() {
				t.Run("roster", func(t *testing.T) {
					rows = measure(t, size, "lan")
					for _, f := range rows {
						ours[f.key] = append(ours[f.key], f.number)
					}
				})
			},
			func() {
				t.Run("etcd", func(t *testing.T) {
					for key, number := range measureEtcd(t, size, program, driver) {
						theirs[key] = append(theirs[key], number)
					}
				})
			},
		}
		sides[run%2]()
		sides[1-run%2]()
		if t.Failed() {
			return
		}
	}
	t.Logf("\n%s\nthree members of each and %d agents on this machine, without TLS, fsync on; medians of %d runs\n\n%s",
		Machine(), size.nodes, runs, comparison(rows, ours, theirs))
}

// setting returns the number in an environment variable, or else the usual one.
func setting(t *testing.T, name string, usual int) int {
	t.Helper()
	text := os.Getenv(name)
	if text == "" {
		return usual
	}
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 {
		t.Fatalf("%s is %q\n  fix: give a number of at least 1, or leave it out for %d", name, text, usual)
	}
	return n
}

// buildEtcd builds etcd, and the program that gives it the work. Both belong to the module
// in the folder etcd.
func buildEtcd(t *testing.T) (program, driver string) {
	t.Helper()
	dir := t.TempDir()
	program, driver = filepath.Join(dir, "etcd"), filepath.Join(dir, "driver")
	for to, pkg := range map[string]string{program: "go.etcd.io/etcd/server/v3", driver: "."} {
		if out, err := exec.CommandContext(t.Context(), "go", "-C", "etcd", "build", "-trimpath", "-o", to, pkg).CombinedOutput(); err != nil {
			t.Fatalf("etcd cannot be built, so there is no comparison: %v\n%s  fix: run `go -C integration/bench/etcd mod download` with access to a Go module proxy", err, out)
		}
	}
	return program, driver
}

// work is the input of the program in the folder etcd.
type work struct {
	Program, Dir          string
	Addresses             []string
	Agents, Rounds, Kills int
	Clients               []int
	BatchClients, Batch   int
	Length, Rest, Idle    time.Duration
}

// measureEtcd returns the numbers of etcd, by the keys of the figures.
func measureEtcd(t *testing.T, size size, program, driver string) (numbers map[string]float64) {
	t.Helper()
	w := work{
		Program: program, Dir: loopback.Dir(t), Agents: size.nodes, Rounds: size.rounds, Kills: size.kills,
		Clients: size.clients, BatchClients: size.batchClients, Batch: size.changesPerBatch, Length: size.length, Rest: size.rest(), Idle: size.idle,
	}
	for _, port := range loopback.Ports(t, 6) {
		w.Addresses = append(w.Addresses, loopback.Address(port))
	}
	input, err := json.Marshal(w)
	if err != nil {
		t.Fatal(err)
	}
	var problems bytes.Buffer
	cmd := exec.CommandContext(t.Context(), driver)
	cmd.Stdin, cmd.Stderr, cmd.SysProcAttr = bytes.NewReader(input), &problems, &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	out, err := cmd.Output()
	if err == nil {
		err = json.Unmarshal(out, &numbers)
	}
	if err != nil {
		log, _ := os.ReadFile(filepath.Join(w.Dir, "etcd-1.log")) // it only adds to the error
		t.Fatalf("measure etcd: %v\n%s\nend of the first member's log:\n%s", err, &problems, log[max(0, len(log)-2000):])
	}
	return numbers
}

// comparison returns a table of the figures that both systems have.
func comparison(rows []Figure, ours, theirs map[string][]float64) string {
	median := func(numbers []float64) float64 { return slices.Sorted(slices.Values(numbers))[(len(numbers)-1)/2] }
	const line = "%-82s %12s %12s %14s\n"
	var out strings.Builder
	fmt.Fprintf(&out, line, "", "Roster", "etcd", "Roster / etcd")
	for _, f := range rows {
		if len(theirs[f.key]) == 0 {
			continue
		}
		a, b := median(ours[f.key]), median(theirs[f.key])
		ratio := "-"
		if b > 0 {
			ratio = fmt.Sprintf("%.2f", a/b)
		}
		fmt.Fprintf(&out, line, f.What, fmt.Sprintf(f.format, a), fmt.Sprintf(f.format, b), ratio)
	}
	return out.String() + "\nRoster is faster if the ratio of times is below 1, or the ratio of rates is above 1.\n"
}

func TestTheComparisonHasMediansAndRatiosOfCommonFigures(t *testing.T) {
	rows := []Figure{timeFigure("kill", "both", 0, ""), timeFigure("other", "only Roster", 0, "")}
	got := comparison(rows, map[string][]float64{"kill": {9, 1, 3}, "other": {1}}, map[string][]float64{"kill": {2, 8, 1}})
	if row := strings.Join(strings.Fields(strings.Split(got, "\n")[1]), " "); row != "both 3.0 ms 2.0 ms 1.50" || strings.Contains(got, "only") {
		t.Errorf("got\n%s", got)
	}
}
