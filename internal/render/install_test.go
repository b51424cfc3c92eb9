package render

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestOnlyANewFileThatPassesItsCheckIsInstalledAndReloaded(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "it's a folder")
	file, link := filepath.Join(dir, "real.cfg"), filepath.Join(dir, "link.cfg")
	if err := errors.Join(os.Mkdir(dir, 0o700), os.WriteFile(file, []byte("good 0"), 0o600), os.Symlink(file, link)); err != nil {
		t.Fatal(err)
	}
	log := filepath.Join(t.TempDir(), "reloads")
	reload := "echo >>" + log
	for i, step := range []struct {
		text, check, reload string
		err                 error
		holds               string
		reloads             int
	}{
		{"good 0", "false", reload, nil, "good 0", 0},
		{"bad", "grep -q good", reload, ErrCheck, "good 0", 0},
		{"good 1", "grep -q good", reload, nil, "good 1", 1},
		{"good 2", `grep -q 2 "{file}" && test -s {file}`, "false", ErrReload, "good 2", 1},
		{"good 2", "false", reload, nil, "good 2", 2}, // the reload that failed
		{"good 2", "false", reload, nil, "good 2", 2},
	} {
		_, err := Target{Path: link, Check: step.check, Reload: step.reload}.Install(t.Context(), []byte(step.text))
		holds, _ := os.ReadFile(file)
		reloads, _ := os.ReadFile(log)
		if !errors.Is(err, step.err) || string(holds) != step.holds || strings.Count(string(reloads), "\n") != step.reloads {
			t.Fatalf("step %d: %v; the file has %q after %d reloads", i, err, holds, len(reloads))
		}
	}
	left, _ := os.ReadDir(dir)
	if info, err := os.Stat(file); err != nil || info.Mode().Perm() != 0o600 || len(left) != 2 {
		t.Errorf("the file is %v (%v), and the folder has %v", info.Mode(), err, left)
	}
}
