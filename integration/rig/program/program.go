// Package program gives tests a Stalwart process: the project's fake, or the real
// program that ROSTER_TEST_STALWART names. It owns the config files that an operator
// writes for Stalwart, and the PostgreSQL and Redis that the real program needs. It
// must not know Roster.
package program

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// Program is a Stalwart program.
type Program struct {
	Path string
	// Version is the version of the real program, such as 0.15.5. Empty: the fake, which
	// can run as any version.
	Version string
}

// Find returns the real program if the environment names one. Otherwise it builds the
// fake in a folder.
func Find(dir string) (Program, error) {
	if path := os.Getenv("ROSTER_TEST_STALWART"); path != "" {
		version, err := exec.Command(path, "--version").Output()
		if err != nil {
			return Program{}, fmt.Errorf("%s --version: %w", path, err)
		}
		return Program{path, strings.TrimSpace(string(version))}, nil
	}
	path := filepath.Join(dir, "stalwart")
	if out, err := exec.Command("go", "build", "-o", path, "roster/integration/rig/fakestalwart/cmd/stalwart").CombinedOutput(); err != nil {
		return Program{}, fmt.Errorf("build the fake Stalwart: %w\n%s", err, out)
	}
	return Program{Path: path}, nil
}

// Real reports whether this is the real program, which needs stores.
func (p Program) Real() bool { return p.Version != "" }

// Is reports whether it can be run as a version, such as 0.16.
func (p Program) Is(version string) bool {
	return !p.Real() || strings.HasPrefix(p.Version, version+".")
}

// Need skips a test if the program cannot run as a version.
func (p Program) Need(t testing.TB, version string) {
	t.Helper()
	if !p.Is(version) {
		t.Skipf("ROSTER_TEST_STALWART is %s, and this is about %s", p.Version, version)
	}
}
