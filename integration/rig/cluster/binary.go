// Package cluster runs Roster as its operators do: the built binary, members and agents
// as separate processes on loopback, mutual TLS, and the command line for everything
// else. It owns these processes, their folders and their logs. It ends them with the
// test, and also the daemons that agents started, by their pid files. It must not use
// the inside of a member or an agent: it reads the state of a cluster from `roster
// status -o json`.
//
// Begin with New and StartAgents. A Cluster belongs to one test, whose goroutines may
// all call its methods.
package cluster

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"

	"roster/integration/rig/require"
)

var (
	buildOnce sync.Once
	buildDir  string
	buildErr  error
)

// Main runs the tests of a package, then the functions in after, and deletes the
// binaries that Binary built. Every package that uses a Cluster calls it from TestMain.
func Main(m *testing.M, after ...func()) {
	code := m.Run()
	for _, do := range after {
		do()
	}
	if buildDir != "" {
		_ = os.RemoveAll(buildDir) // a folder of the system's temporary ones
	}
	os.Exit(code)
}

// Binary builds roster once per test process and returns its path. If the test runs
// under the race detector, so does roster. If ROSTER_BINARY names a program, Binary
// returns that one.
func Binary(t testing.TB) string {
	t.Helper()
	require.Processes(t)
	if path := os.Getenv("ROSTER_BINARY"); path != "" {
		return path
	}
	buildOnce.Do(func() {
		if buildDir, buildErr = os.MkdirTemp("", "roster-bin"); buildErr != nil {
			return
		}
		buildErr = build("./cmd/roster", filepath.Join(buildDir, "roster"))
		if buildErr == nil {
			buildErr = build("./integration/rig/checker", filepath.Join(buildDir, "checker"))
		}
	})
	if buildErr != nil {
		t.Fatal(buildErr)
	}
	return filepath.Join(buildDir, "roster")
}

// Checker builds the checker in the same folder as roster and returns its path.
func Checker(t testing.TB) string {
	t.Helper()
	if path := os.Getenv("ROSTER_BINARY"); path != "" {
		return filepath.Join(filepath.Dir(path), "checker")
	}
	return filepath.Join(filepath.Dir(Binary(t)), "checker")
}

func build(pkg, to string) error {
	root, err := moduleRoot()
	if err != nil {
		return err
	}
	args := []string{"build", "-o", to}
	if require.UnderRace() {
		args = append(args, "-race")
	}
	cmd := exec.Command("go", append(args, pkg)...)
	cmd.Dir = root
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("build %s: %w\n%s", pkg, err, out)
	}
	return nil
}

func moduleRoot() (string, error) {
	dir, err := os.Getwd()
	if err != nil {
		return "", fmt.Errorf("find the module: %w", err)
	}
	for {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return dir, nil
		}
		parent := filepath.Dir(dir)
		if parent == dir {
			return "", fmt.Errorf("find the module: no go.mod above the working folder")
		}
		dir = parent
	}
}
