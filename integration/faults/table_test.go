package faults

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"roster/integration/rig/load"
)

// rowsDir names the folder where scenarios write their rows, since each scenario is a
// process.
const rowsDir = "ROSTER_FAULTS_ROWS"

// row is the result of a scenario.
type row struct {
	Scenario string
	// Gaps and Equals have one value per run. A gap is the longest wait of a writer.
	// Equals is how long the last member needed to catch up after the fault.
	Gaps, Equals []time.Duration
	Total        load.Verdict
	// Elections is the sum over all runs.
	Elections int
	// Times are further figures of this scenario, by name.
	Times  map[string][]time.Duration
	Notes  []string
	Failed bool
}

func (r *row) add(v load.Verdict, equal time.Duration) {
	r.Total, r.Gaps, r.Equals = r.Total.And(v), append(r.Gaps, v.Gap), append(r.Equals, equal)
}

func (r *row) write(t *testing.T) {
	r.Failed = t.Failed()
	text, err := json.Marshal(r)
	if err == nil {
		err = os.WriteFile(filepath.Join(os.Getenv(rowsDir), t.Name()+".json"), text, 0o600)
	}
	if err != nil {
		t.Errorf("write the row of the table: %v", err)
	}
}

// printTable prints the rows of all scenarios that ran, as a Markdown table.
func printTable(dir string) {
	files, err := filepath.Glob(filepath.Join(dir, "*.json"))
	if err != nil || len(files) == 0 {
		return
	}
	table := [][]string{{"scenario", "runs", "longest gap: p50, p99", "equal after", "elections", "writes", "lost", "twice", "stale", "verdict", "notes; times: p50, p99"}}
	for _, file := range files {
		var r row
		text, err := os.ReadFile(file)
		if err == nil {
			err = json.Unmarshal(text, &r)
		}
		if err != nil {
			fmt.Fprintln(os.Stderr, err)
			continue
		}
		table = append(table, r.cells())
	}
	fmt.Printf("\n%s\nThe same choices again: %s=%s\n", aligned(table), seed, os.Getenv(seed))
}

func (r *row) cells() []string {
	verdict := "held"
	if r.Failed || r.Total.Err() != nil {
		verdict = "FAILED"
	}
	notes := r.Notes
	for _, what := range slices.Sorted(maps.Keys(r.Times)) {
		notes = append(notes, fmt.Sprintf("%s %s, %s", what, seconds(percentile(r.Times[what], 50)), seconds(percentile(r.Times[what], 99))))
	}
	return []string{
		"`" + r.Scenario + "`", fmt.Sprint(len(r.Gaps)), seconds(percentile(r.Gaps, 50)) + ", " + seconds(percentile(r.Gaps, 99)),
		seconds(percentile(r.Equals, 100)), fmt.Sprint(r.Elections), fmt.Sprint(r.Total.Writes), fmt.Sprint(r.Total.Lost),
		fmt.Sprint(r.Total.Twice), fmt.Sprint(r.Total.Stale + r.Total.Disorder), verdict, strings.Join(notes, "; "),
	}
}

func aligned(table [][]string) string {
	var out strings.Builder
	for i, cells := range table {
		for j, cell := range cells {
			width := 0
			for _, other := range table {
				width = max(width, len(other[j]))
			}
			fmt.Fprintf(&out, "| %-*s ", width, cell)
		}
		out.WriteString("|\n")
		if i == 0 {
			out.WriteString(strings.Repeat("|---", len(cells)) + "|\n")
		}
	}
	return out.String()
}

// percentile returns the smallest time that is at least as long as this percentage of
// all times.
func percentile(times []time.Duration, percent int) time.Duration {
	if len(times) == 0 {
		return 0
	}
	sorted := slices.Sorted(slices.Values(times))
	return sorted[(len(sorted)*percent+99)/100-1]
}

func seconds(d time.Duration) string { return fmt.Sprintf("%.2f s", d.Seconds()) }
