package main

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"roster/integration/require"
)

// sample is a test file. TestFlaky does the given thing in its first run, and then passes.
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
		if first("flaky") {
			%s
		}
	})
}

func TestSkipped(t *testing.T) { t.Log("looking"); t.Skip("needs a moon") }
`

func TestOnlySingleTestsOfIntegrationAreRepeatedAndEachIsNamed(t *testing.T) {
	require.Long(t)
	for name, c := range map[string]struct {
		dir, does string
		ok        bool
		ending    string
	}{
		"it passes alone":    {"integration/p", "t.Fail()", true, "REPEATED roster/integration/p TestFlaky: it failed, and then passed alone\n3 passed, 0 failed, 1 skipped, 1 repeated"},
		"it fails again":     {"integration/p", `os.Remove("flaky"); t.Fail()`, false, "REPEATED roster/integration/p TestFlaky: it failed twice\n1 passed, 2 failed, 1 skipped, 1 repeated"},
		"a unit test":        {"server", "t.Fail()", false, "FAILED roster/server TestFlaky/part\n1 passed, 2 failed, 1 skipped, 0 repeated"},
		"a panic":            {"integration/p", "panic(1)", false, " 0 repeated"},
		"an exit":            {"integration/p", "os.Exit(3)", false, " 0 repeated"},
		"a race in a member": {"integration/p", `t.Error("m1 printed WARNING: DATA RACE")`, false, " 0 repeated"},
		"it does not build":  {"integration/p", "undefined()", false, "FAILED roster/integration/p\n0 passed, 1 failed, 0 skipped, 0 repeated"},
		"nothing fails":      {"server", "", true, "skipped 1: needs a moon (TestSkipped)\n3 passed, 0 failed, 1 skipped, 0 repeated"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			t.Setenv("GOFLAGS", "-trimpath")
			t.Setenv("ROSTER_REPEATED", "repeated")
			write(t, "go.mod", "module roster\ngo 1.24\n")
			write(t, filepath.Join(c.dir, "p_test.go"), fmt.Sprintf(sample, c.does))
			var out strings.Builder
			ok := summarize(&out, []string{"-vet=off", "./..."})
			if text := out.String(); ok != c.ok || !strings.HasSuffix(text[:strings.LastIndex(text, ", in ")], c.ending) {
				t.Errorf("passed: %v\n%s", ok, text)
			}
			if kept, _ := os.ReadFile("repeated"); (len(kept) > 0) != strings.HasPrefix(c.ending, "REPEATED") {
				t.Errorf("the file has %q", kept)
			}
		})
	}
}

func TestNothingIsRepeatedUnderTheRaceDetector(t *testing.T) {
	for goflags, args := range map[string][]string{"-trimpath": {"-race", "./..."}, "-p=1": {"--race=true"}, "-race": {"./..."}} {
		t.Setenv("GOFLAGS", goflags)
		results := map[key]*result{{"roster/integration/p", ""}: {action: "fail"}, {"roster/integration/p", "TestA"}: {action: "fail"}}
		if lines := repeatFailed(io.Discard, args, results); len(lines) > 0 {
			t.Errorf("GOFLAGS=%s %v: %v", goflags, args, lines)
		}
	}
}

func TestAGoTestThatDoesNotBeginIsAFailure(t *testing.T) {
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
