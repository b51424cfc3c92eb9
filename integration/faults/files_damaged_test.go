package faults

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"roster/integration/rig/cluster"
)

// While a member is down, one of its files is truncated, or one bit of it changes. The
// member then either catches up, or stops with an instruction and joins again.
func TestAFileOfAMemberIsDamaged(t *testing.T) {
	rejoined := 0
	runScenario(t, scenario{runs: 54, slice: 2, fault: func(s *testbed) {
		m := s.any()
		m.Kill()
		what := s.damage(m)
		m.Start()
		if !s.endsWithin(m, 5*time.Second) {
			return
		}
		if said := m.Output(); !strings.Contains(said, "fix:") && !strings.Contains(said, "roster join") {
			s.t.Errorf("%s: the member ended without an instruction:\n%s", what, said)
		}
		rejoined++
		s.rejoin(m)
	}})
	t.Logf("%d members had to join anew", rejoined)
}

// damage changes one file and returns its name.
func (s *testbed) damage(m *cluster.Member) string {
	s.t.Helper()
	var files []string
	if err := filepath.WalkDir(m.Data, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return err
		}
		if info, err := entry.Info(); err != nil || info.Size() == 0 {
			return err
		}
		files = append(files, path)
		return nil
	}); err != nil {
		s.t.Fatal(err)
	}
	file := files[s.random.IntN(len(files))]
	text, err := os.ReadFile(file)
	if err != nil {
		s.t.Fatal(err)
	}
	at, what := s.random.IntN(len(text)), "cut"
	if s.random.IntN(2) == 0 {
		text = text[:at]
	} else {
		what = "flipped"
		text[at] ^= 1 << s.random.IntN(8)
	}
	if err := os.WriteFile(file, text, 0o600); err != nil {
		s.t.Fatal(err)
	}
	s.t.Logf("%s: %s is %s at byte %d of %d", m.Name, filepath.Base(file), what, at, len(text))
	return filepath.Base(file) + " " + what
}
