package render

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"roster/integration/rig/require"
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

func TestEachFileOfTheOperatorIsKept(t *testing.T) {
	file := filepath.Join(t.TempDir(), "haproxy.cfg")
	for i, step := range []struct{ own, copy string }{
		{"first", ".before-roster"}, {"", ""}, {"second", ".before-roster-2"}, {"first", ".before-roster"},
	} {
		if step.own != "" {
			if err := os.WriteFile(file, []byte(step.own), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		done, err := Target{Path: file}.Install(t.Context(), fmt.Append(nil, firstLine, i))
		kept, _ := os.ReadFile(done.Copy)
		if err != nil || strings.TrimPrefix(done.Copy, file) != step.copy || string(kept) != step.own {
			t.Errorf("step %d: %q has %q: %v", i, done.Copy, kept, err)
		}
	}
}

func TestAContainerThatMountsTheFileSeesEachChange(t *testing.T) {
	require.Real(t)
	require.Network(t) // it has the rights for namespaces
	file, inside := filepath.Join(t.TempDir(), "mounted.cfg"), filepath.Join(t.TempDir(), "inside")
	if err := errors.Join(os.WriteFile(file, []byte("a long old text"), 0o600), os.WriteFile(inside, nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	container := exec.CommandContext(t.Context(), "unshare", "--mount", "sh", "-c", `mount --bind "$0" "$1" && echo && read -r _; cat "$1"`, file, inside)
	in, _ := container.StdinPipe()
	out, _ := container.StdoutPipe()
	if err := container.Start(); err != nil {
		t.Fatal(err)
	}
	_, err := out.Read(make([]byte, 1))
	if err == nil {
		_, err = Target{Path: file}.Install(t.Context(), []byte("new"))
	}
	err = errors.Join(err, in.Close())
	seen, _ := io.ReadAll(out)
	if err := errors.Join(err, container.Wait()); err != nil || string(seen) != "new" {
		t.Errorf("the container has %q: %v", seen, err)
	}
}
