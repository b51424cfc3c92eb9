package require

import (
	"os"
	"sync"
	"testing"
)

// A test without a level is quick, and `make test` runs it with -short. Any other test calls
// Real, Long, Slow or Soak in its own function, where scripts/list-tests.sh finds the call.

// Real is the level of a test that takes seconds, but needs more than Go: root, an installed
// program, or a cluster in real time. .ci/run and `make full` run it.
func Real(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skip("needs root, other programs or real processes; .ci/run runs it")
	}
}

// Long is the level of a test that takes more than about ten seconds. `make full` runs it, and
// .ci/run does if .ci/promises.txt names it.
func Long(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skip("takes long; `make full` runs it")
	}
}

// Slow is the level of a test that takes minutes. `make full` runs it.
func Slow(t testing.TB) {
	t.Helper()
	const reason = "takes minutes; `make full` runs it, with ROSTER_TEST_SLOW=1"
	if testing.Short() {
		t.Skip(reason)
	}
	if os.Getenv("ROSTER_TEST_SLOW") == "" {
		skipOrFail(t, WordSlow, reason)
	}
}

// Soak is the level of a test that repeats for a long time what another test shows once.
// `make hunt` runs it, with a new ROSTER_SEED.
func Soak(t testing.TB) {
	t.Helper()
	if testing.Short() || os.Getenv("ROSTER_TEST_SOAK") == "" {
		t.Skip("is a soak or a whole tour; `make hunt` runs it, with ROSTER_TEST_SOAK=1")
	}
}

// SlowPart skips a part of a long test, unless the slow tests run too.
func SlowPart(t testing.TB) {
	t.Helper()
	mustHaveLevel(t)
	Slow(t)
}

// announced has the tests for which Processes has written its line.
var announced sync.Map

// Processes notes that a test runs real daemons or Roster's own program. Their time limits can
// pass on a busy machine, so scripts/testsummary gives a test with this line a second try.
func Processes(t testing.TB) {
	t.Helper()
	mustHaveLevel(t)
	if _, done := announced.LoadOrStore(t, true); !done {
		t.Log("this test runs real processes")
	}
}

// mustHaveLevel fails a quick test. A skip would leave the test out of every gate.
func mustHaveLevel(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Fatal("`make test` cannot run this test with only Go; fix: begin its Test function with require.Real(t)")
	}
}
