package conventions

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"roster/integration/rig/require"
)

func TestLintRefusesNewExportedNamesOnlyInRosterItself(t *testing.T) {
	require.Real(t) // it builds apidiff
	const released = "package p\ntype T struct{}\n"
	const function = released + "func New() {}"
	cases := []struct {
		folder, before, after string
		refused               bool
	}{
		{"fsm", released, function, true},
		{"fsm/method", released, released + "func (*T) New() {}", true},
		{"server/field", released, "package p\ntype T struct{ New int }", true},
		{"proto/constant", released, released + "const New = 1", true},
		{"agent/daemon/fresh", "", function, true},
		{"server/unexported", released, released + "func hidden() {}", false},
		{"agent/daemon", released, function, false},
		{"client", released, function, false},
		{"proto/reasons", released, function, false},
		{"proto/roster/store/v1", released, function, false},
		{"server/leader", released, function, false},
		{"internal/fresh", "", function, false},
		{"integration/rig/cluster", released, function, false},
		{"scripts/fresh", "", function, false},
	}
	before, after := fstest.MapFS{}, fstest.MapFS{}
	for _, c := range cases {
		if c.before != "" {
			before[c.folder+"/p.go"] = &fstest.MapFile{Data: []byte(c.before)}
		}
		after[c.folder+"/p.go"] = &fstest.MapFile{Data: []byte(c.after)}
	}

	lint := exec.Command(root + "/scripts/new-names.sh")
	lint.Stdin = bytes.NewReader(apiChanges(t, before, after))
	out, err := lint.CombinedOutput()
	if err == nil {
		t.Error("lint passed")
	}
	for _, c := range cases {
		named := strings.Contains(string(out), "./"+c.folder+".") || strings.Contains(string(out), "roster/"+c.folder+":")
		if named != c.refused {
			t.Errorf("%s is refused: %v, want %v\n%s", c.folder, named, c.refused, out)
		}
	}
}

// apiChanges returns the report of apidiff about two versions of a module.
func apiChanges(t *testing.T, before, after fstest.MapFS) []byte {
	t.Helper()
	run := func(dir, program string, args ...string) []byte {
		cmd := exec.Command(program, args...)
		cmd.Dir, cmd.Stderr = dir, t.Output()
		out, err := cmd.Output()
		if err != nil {
			t.Fatalf("%s: %v", cmd, err)
		}
		return out
	}
	apidiff := strings.TrimSpace(string(run(root, "go", "tool", "-modfile=tools.mod", "-n", "apidiff")))
	export := func(files fstest.MapFS) string {
		dir := t.TempDir()
		files["go.mod"] = &fstest.MapFile{Data: []byte("module roster\ngo 1.24\n")}
		if err := os.CopyFS(dir, files); err != nil {
			t.Fatal(err)
		}
		run(dir, apidiff, "-m", "-w", "api", "roster")
		return filepath.Join(dir, "api")
	}
	return run(root, apidiff, "-m", export(before), export(after))
}
