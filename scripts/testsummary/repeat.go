package main

import (
	"fmt"
	"io"
	"maps"
	"os/exec"
	"regexp"
	"slices"
	"strings"
)

// The time limits of real processes can pass on an overloaded machine. So a test of real
// processes gets one more try, alone. No other test does.

// realProcesses is the line that require.Processes logs. `make test` has no such test.
const realProcesses = "this test runs real processes"

var (
	raceFlag = regexp.MustCompile(`(^|\s)--?race(\s|$|=[1tT])`)
	// crash matches output that shows a fault of the program, also if the test passes next time.
	crash = regexp.MustCompile(`panic: |fatal error: |DATA RACE`)
)

// repeatFailed runs the failed tests again that may be repeated, and replaces their
// results. It returns a line about each.
func repeatFailed(out io.Writer, args []string, results map[key]*result) (lines []string) {
	failed := repeatable(results)
	if len(failed) == 0 || underRace(args) {
		return nil
	}
	flags := slices.DeleteFunc(slices.Clone(args), func(a string) bool { return strings.HasPrefix(a, "./") })
	for _, k := range failed {
		fmt.Fprintln(out, "=== again, alone:", k)
		again := goTest(out, slices.Concat(flags, []string{"-count=1", "-run", "^" + k.test + "$", k.pkg}), nil)
		if again[k] == nil || again[k].action != "pass" || slices.ContainsFunc(slices.Collect(maps.Values(again)), (*result).failed) {
			return append(lines, fmt.Sprintf("REPEATED %s: it failed twice", k)) // the run fails, whatever the others do
		}
		lines = append(lines, fmt.Sprintf("REPEATED %s: it failed, and then passed alone", k))
		maps.DeleteFunc(results, func(old key, _ *result) bool { return old.pkg == k.pkg && strings.HasPrefix(old.test, k.test+"/") })
		maps.Copy(results, again)
		if len(failedTests(results, k.pkg)) > 0 {
			results[key{pkg: k.pkg}].action = "fail"
		}
	}
	return lines
}

// repeatable returns the failed tests of real processes, in packages that ran to their
// end without a crash.
func repeatable(results map[key]*result) (failed []key) {
	crashed := map[string]bool{}
	hasProcesses := map[key]bool{}
	for k, r := range results {
		if strings.Contains(strings.Join(r.output, ""), realProcesses) {
			test, _, _ := strings.Cut(k.test, "/")
			hasProcesses[key{k.pkg, test}] = true
		}
		if r.action == "" || r.failed() && slices.ContainsFunc(r.output, crash.MatchString) {
			crashed[k.pkg] = true
		}
	}
	for _, k := range sorted(results) {
		if hasProcesses[k] && results[k].failed() && !crashed[k.pkg] {
			failed = append(failed, k)
		}
	}
	return failed
}

// underRace reports whether the arguments or GOFLAGS ask for the race detector.
func underRace(args []string) bool {
	goflags, err := exec.Command("go", "env", "GOFLAGS").Output()
	return err != nil || raceFlag.MatchString(strings.Join(args, " ")+" "+string(goflags))
}
