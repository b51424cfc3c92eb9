// Package upgrade runs the newest release beside this build, and runs this build on what
// each release stored.
package upgrade

import (
	"errors"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"roster/integration/cluster"
)

const (
	root  = "../../.."
	bound = 2 * time.Minute
)

func TestMain(m *testing.M) { cluster.Main(m) }

// release builds the newest release, and returns the program and its source folder. It skips
// the test in a clone that lacks that commit.
func release(t *testing.T) (program, source string) {
	t.Helper()
	source = t.TempDir()
	out, err := exec.Command(root+"/scripts/release-tree.sh", source).CombinedOutput()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.ExitCode() == 3 {
		t.Skipf("%s", out)
	}
	program = filepath.Join(source, "roster")
	if err == nil {
		build := exec.Command("go", "build", "-buildvcs=false", "-ldflags", "-X main.version=released", "-o", program, "./cmd/roster")
		build.Dir = source
		out, err = build.CombinedOutput()
	}
	if err != nil {
		t.Fatalf("build the release: %v\n%s", err, out)
	}
	return program, source
}
