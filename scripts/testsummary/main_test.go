package main

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"roster/integration/rig/require"
)

// sample is a test file. TestFlaky logs a line, and does the given thing only in its first run.
// TestSteady fails in its second run.
const sample = `package p

import (
	"os"
	"testing"
)

func first(name string) bool { return os.Mkdir(name, 0o700) == nil }

func TestSteady(t *testing.T) {
	if !first("steady") {
		t.Error("it ran twice")
	}
}

func TestFlaky(t *testing.T) {
	t.Run("part", func(t *testing.T) {
		t.Log(%q)
		if first("flaky") {
			%s
		}
	})
}

func TestSkipped(t *testing.T) { t.Log("looking"); t.Skip("needs a moon") }
`

func TestOnlySingleTestsOfRealProcessesAreRepeatedAndEachIsNamed(t *testing.T) {
	require.Real(t)
	for name, c := range map[string]struct {
		logs, does string
		ok         bool
		ending     string
	}{
		"it passes alone":    {realProcesses, "t.Fail()", true, "REPEATED roster/p TestFlaky: it failed, and then passed alone\n3 passed, 0 failed, 1 skipped, 1 repeated"},
		"it fails again":     {realProcesses, `os.Remove("flaky"); t.Fail()`, false, "REPEATED roster/p TestFlaky: it failed twice\n1 passed, 2 failed, 1 skipped, 1 repeated"},
		"a unit test":        {"", "t.Fail()", false, "FAILED roster/p TestFlaky/part\n1 passed, 2 failed, 1 skipped, 0 repeated"},
		"a panic":            {realProcesses, "panic(1)", false, " 0 repeated"},
		"an exit":            {realProcesses, "os.Exit(3)", false, " 0 repeated"},
		"a race in a member": {realProcesses, `t.Error("m1 printed WARNING: DATA RACE")`, false, " 0 repeated"},
		"it does not build":  {realProcesses, "undefined()", false, "FAILED roster/p\n0 passed, 1 failed, 0 skipped, 0 repeated"},
		"nothing fails":      {"", "", true, "skipped 1: needs a moon\n3 passed, 0 failed, 1 skipped, 0 repeated"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			t.Setenv("GOFLAGS", "-trimpath")
			t.Setenv("ROSTER_RESULTS", "results")
			write(t, "go.mod", "module roster\ngo 1.24\n")
			write(t, "p/p_test.go", fmt.Sprintf(sample, c.logs, c.does))
			var out strings.Builder
			ok := summarize(&out, []string{"-vet=off", "./..."})
			if text := out.String(); ok != c.ok || !strings.HasSuffix(text[:strings.LastIndex(text, ", in ")], c.ending) {
				t.Errorf("passed: %v\n%s", ok, text)
			}
			kept, _ := os.ReadFile("results")
			passed := strings.Contains(string(kept), "pass roster/p\n")
			repeated := strings.Contains(string(kept), "REPEATED")
			if passed != c.ok || repeated != strings.HasPrefix(c.ending, "REPEATED") {
				t.Errorf("the file has %q", kept)
			}
		})
	}
}

func TestNothingIsRepeatedUnderTheRaceDetector(t *testing.T) {
	for goflags, args := range map[string][]string{"-trimpath": {"-race", "./..."}, "-p=1": {"--race=true"}, "-race": {"./..."}} {
		t.Setenv("GOFLAGS", goflags)
		results := map[key]*result{{"roster/p", ""}: {action: "fail"}, {"roster/p", "TestA"}: {action: "fail", output: []string{realProcesses}}}
		if lines := repeatFailed(io.Discard, args, results); len(lines) > 0 {
			t.Errorf("GOFLAGS=%s %v: %v", goflags, args, lines)
		}
	}
}

func TestAGoTestThatDoesNotBeginIsAFailure(t *testing.T) {
	t.Setenv("ROSTER_RESULTS", "")
	if summarize(io.Discard, []string{"-count=many"}) {
		t.Error("it passed")
	}
}

func write(t *testing.T, path, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}
