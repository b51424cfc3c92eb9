package cluster

import (
	"errors"
	"os/exec"
	"path/filepath"
	"testing"
)

// Release builds the release with a version, and returns the program and its source folder.
// root is the path of the repository. Release skips the test in a clone that lacks that commit.
func Release(t testing.TB, root, version string) (program, source string) {
	t.Helper()
	source = t.TempDir()
	out, err := exec.Command(root+"/scripts/release-tree.sh", version, source).CombinedOutput()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.ExitCode() == 3 {
		t.Skipf("%s", out)
	}
	program = filepath.Join(source, "roster")
	if err == nil {
		// With -trimpath, a build in another folder finds its packages in the build cache.
		build := exec.Command("go", "build", "-trimpath", "-buildvcs=false", "-ldflags", "-s -w -X main.version="+version, "-o", program, "./cmd/roster")
		build.Dir = source
		out, err = build.CombinedOutput()
	}
	if err != nil {
		t.Fatalf("build release %s: %v\n%s", version, err, out)
	}
	return program, source
}
