package view_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/prototext"

	"roster/cmd/internal/golden"
	"roster/cmd/internal/table"
	"roster/cmd/internal/view"
	v1 "roster/proto/roster/v1"
)

func TestEachIncidentFitsOneScreen(t *testing.T) {
	files, err := filepath.Glob("../../../server/status/testdata/incidents/*.txtpb")
	if err != nil || len(files) <= 10 {
		t.Fatalf("%d incidents: %v", len(files), err)
	}
	var all []*v1.Finding
	s := &v1.Status{}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err == nil {
			err = prototext.Unmarshal(text, s)
		}
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, s.GetFindings()...)
		golden.Compare(t, "testdata/incidents/"+strings.TrimSuffix(filepath.Base(file), "pb"), oneScreen(t, s))
	}
	s.Findings = all
	oneScreen(t, s)
	if shown := strings.Count(view.Status(view.Look{}, s, true), "\nCause: "); shown != len(all) {
		t.Errorf("--all shows %d of %d findings", shown, len(all))
	}
}

func oneScreen(t *testing.T, s *v1.Status) string {
	t.Helper()
	screen := view.Status(view.Look{}, s, false)
	if strings.Count(screen, "\n") > 24 || slices.ContainsFunc(strings.Split(screen, "\n"), func(line string) bool { return table.Width(line) > 100 }) {
		t.Errorf("this does not fit 24 lines of 100 columns:\n%s", screen)
	}
	return screen
}
