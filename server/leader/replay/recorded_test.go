package replay

import (
	"os"
	"path/filepath"
	"testing"

	"roster/internal/load/loadfile"
)

// ROSTER_TRACES is a pattern for files with one series each. Each is scaled to a mean of 3 and of 10 nodes.
func TestRecordedLoadBesideKubernetes(t *testing.T) {
	const pool = "name: t\npools: [{name: a, services: [imap], scale: {metric: sessions, target: 1, min: 2, max: 40}}]"
	paths, _ := filepath.Glob(os.Getenv("ROSTER_TRACES"))
	for _, path := range paths {
		for _, mean := range []float64{3, 10} {
			rows, b := recorded(t, path, mean), baseline{service: "imap", target: 1, least: 2, most: 40}
			r, theirs, ideal := mustReplay(t, pool, 40, rows), play(rows, (*baseline).kubernetes, b), play(rows, (*baseline).ideal, b)
			t.Logf("| %s | %.0f | %d, %d | %.0f, %.0f | %.2f, %.2f |", filepath.Base(path), mean, r.GetSizeChanges(), theirs.changes,
				r.GetMinutesOverloaded(), theirs.overloaded, r.GetNodeMinutes()/ideal.nodeMinutes, theirs.nodeMinutes/ideal.nodeMinutes)
		}
	}
}

func recorded(t *testing.T, path string, mean float64) (rows []row) {
	t.Helper()
	source, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	load, err := loadfile.Parse(source, t.Context().Err)
	if err != nil {
		t.Fatal(err)
	}
	samples, sum := load.Series[0].Samples, 0.0
	for _, s := range samples {
		sum += s.Value
	}
	for _, s := range samples {
		rows = append(rows, row{monday.Add(s.Time().Sub(load.Start)), "imap", "sessions", s.Value * mean * float64(len(samples)) / sum})
	}
	return rows
}
