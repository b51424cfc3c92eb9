package cluster

import (
	"errors"
	"os/exec"
	"path/filepath"
	"testing"
)

// Release builds the newest release, and returns the program and its source folder. root is
// the path of the repository. Release skips the test in a clone that lacks that commit.
func Release(t testing.TB, root string) (program, source string) {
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
