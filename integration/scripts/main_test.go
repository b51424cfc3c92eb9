// Package scripts tests the scripts that users run: a dev cluster of real processes,
// and the examples that call its API. The tests know only what the scripts print and
// which processes they start.
package scripts

import (
	"bytes"
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"roster/integration/rig/cluster"
)

func TestMain(m *testing.M) { cluster.Main(m) }

// bound is the longest time for one script.
const bound = 6 * time.Minute

// systemPython is Debian's Python. Scripts that follow the guide of 0.4.0 load the package with it.
const systemPython = "/usr/bin/python3"

// result is the result of a script.
type result struct {
	code           int
	stdout, stderr string
}

// run runs a script of the repository with additional environment variables.
func run(t testing.TB, env []string, script string, args ...string) result {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), bound)
	defer cancel()
	path, err := filepath.Abs(filepath.Join("../../scripts", script))
	if err != nil {
		t.Fatal(err)
	}
	program := "bash"
	if strings.HasSuffix(script, ".py") {
		program = systemPython
	}
	cmd := exec.CommandContext(ctx, program, append([]string{path}, args...)...)
	cmd.Env = environment(env)
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	// The test must not wait for the output of processes that the script leaves
	// running.
	cmd.WaitDelay = 10 * time.Second
	err = cmd.Run()
	r := result{stdout: stdout.String(), stderr: stderr.String()}
	var exited *exec.ExitError
	switch {
	case errors.As(err, &exited):
		r.code = exited.ExitCode()
	case err != nil:
		t.Fatalf("run %s %v: %v\n%s%s", script, args, err, r.stdout, r.stderr)
	}
	return r
}

// environment returns the test's variables without those of Roster, and then the added ones.
func environment(added []string) (env []string) {
	for _, e := range os.Environ() {
		if !strings.HasPrefix(e, "ROSTER_") {
			env = append(env, e)
		}
	}
	env = append(env, "PYTHONDONTWRITEBYTECODE=1") // a test adds no file to the tree
	return append(env, added...)
}

func (r result) ok(t testing.TB) result {
	t.Helper()
	if r.code != 0 {
		t.Fatalf("exit code %d\n%s%s", r.code, r.stdout, r.stderr)
	}
	return r
}
