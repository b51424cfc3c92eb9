package virtual

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"text/tabwriter"

	"roster/integration/virtual/judge"
)

// losses returns a table of the failed client-seconds, by cause and by path.
func losses(m judge.Measure) string {
	var text strings.Builder
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	fmt.Fprint(table, "CLIENT-SECONDS\tMEAN")
	for _, path := range judge.Paths {
		fmt.Fprint(table, "\t", strings.ToUpper(string(path)))
	}
	row := func(name string, l judge.Loss) {
		fmt.Fprintf(table, "\n%s\t%.1f", name, l.Seconds)
		for _, path := range judge.Paths {
			fmt.Fprintf(table, "\t%.1f", l.ByPath[path])
		}
	}
	row("failed", m.Sum(judge.Classes...))
	for _, class := range judge.Classes {
		row(string(class), m.Sum(class))
		for _, l := range m.Losses {
			if l.Class == class {
				row("  "+l.Cause, l)
			}
		}
	}
	fmt.Fprintln(table)
	must(table.Flush())
	f := figuresOf(m)
	fmt.Fprintf(&text, "%.1f of %.1f failed client-seconds were avoidable, and %.1f were late\n", f.Avoidable, f.Failed, f.Late)
	fmt.Fprintf(&text, "%d cut sessions, %d given up, %d moves; %d of %d stand-ins served no client\n",
		m.CutSessions, m.GivenUp, m.Moves, m.UnusedStandIns, m.StandIns)
	return text.String()
}

// figures is a measure with its sums, in client-seconds.
type figures struct {
	Failed     float64 `json:"failed"`
	Avoidable  float64 `json:"avoidable"`
	InTime     float64 `json:"in_time"`
	Late       float64 `json:"late"`
	OutOfReach float64 `json:"out_of_reach"`
	judge.Measure
}

func figuresOf(m judge.Measure) figures {
	f := figures{Measure: m, Failed: m.Sum(judge.Classes...).Seconds}
	f.InTime, f.Late, f.OutOfReach = m.Sum(judge.InTime).Seconds, m.Sum(judge.Late).Seconds, m.Sum(judge.OutOfReach).Seconds
	f.Avoidable = f.InTime + f.Late + f.OutOfReach
	return f
}

// byChance is the share by which any change of the code can move a family's figure, since the seeds then
// give other runs.
const byChance = 0.1

// compareAvoidable returns an error if the avoidable client-seconds have risen. They must not fall unrecorded
// either, or a later rise would pass.
func compareAvoidable(measured, recorded float64) error {
	switch {
	case measured > recorded*(1+byChance):
		return fmt.Errorf("the avoidable client-seconds rose from %.0f to %.0f; fix: find the schedules that got worse, with ROSTER_FIGURES", recorded, measured)
	case measured < recorded*(1-byChance):
		return fmt.Errorf("the avoidable client-seconds fell from %.0f to %.0f; fix: record that as `avoidable` of this family", recorded, measured)
	}
	return nil
}

// seedFigures are the figures of one schedule.
type seedFigures struct {
	Seed uint64 `json:"seed"`
	// Breaks has the signatures of its violations.
	Breaks []string `json:"breaks"`
	figures
}

func seedFiguresOf(seed uint64, r result) seedFigures {
	row := seedFigures{Seed: seed, figures: figuresOf(r.Tally.Measure)}
	for _, v := range r.Broken {
		row.Breaks = append(row.Breaks, v.Signature)
	}
	return row
}

func worstFirst(a, b seedFigures) int {
	return cmp.Or(cmp.Compare(b.Avoidable, a.Avoidable), cmp.Compare(b.Late, a.Late), cmp.Compare(a.Seed, b.Seed))
}

// worstSeeds returns a table of the schedules with the most avoidable client-seconds.
func worstSeeds(rows []seedFigures) string {
	const shown = 5
	var text strings.Builder
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "WORST SEED\tLATE\tAVOIDABLE\tFAILED")
	for _, row := range slices.SortedFunc(slices.Values(rows), worstFirst)[:min(shown, len(rows))] {
		fmt.Fprintf(table, "%d\t%.1f\t%.1f\t%.1f\n", row.Seed, row.Late, row.Avoidable, row.Failed)
	}
	must(table.Flush())
	return text.String()
}

// saveFigures writes the figures of a campaign as JSON, with its worst seeds first.
func saveFigures(path string, total judge.Measure, rows []seedFigures) error {
	text, err := json.MarshalIndent(struct {
		Total figures       `json:"total"`
		Seeds []seedFigures `json:"seeds"`
	}{figuresOf(total), slices.SortedFunc(slices.Values(rows), worstFirst)}, "", " ")
	if err != nil {
		return err
	}
	return os.WriteFile(path, append(text, '\n'), 0o644)
}
