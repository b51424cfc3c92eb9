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

// Tests in integration/ run clusters of real processes, whose time limits can pass on an
// overloaded machine. So such a test gets one more try, alone. No other test does.

// mostRepeated is how many tests are repeated. If more fail, the load is not the cause.
const mostRepeated = 5

var (
	raceFlag = regexp.MustCompile(`(^|\s)--?race(\s|$|=[1tT])`)
	// crash matches output that shows a fault of the program, also if the test passes next time.
	crash = regexp.MustCompile(`panic: |fatal error: |DATA RACE`)
)

// repeatFailed runs the failed tests again that may be repeated, and replaces their
// results. It returns a line about each.
func repeatFailed(out io.Writer, args []string, results map[key]*result) (lines []string) {
	failed := repeatable(results)
	if len(failed) == 0 || len(failed) > mostRepeated || underRace(args) {
		return nil
	}
	flags := slices.DeleteFunc(slices.Clone(args), func(a string) bool { return strings.HasPrefix(a, "./") })
	for _, k := range failed {
		fmt.Fprintln(out, "=== again, alone:", k)
		again := goTest(out, slices.Concat(flags, []string{"-count=1", "-run", "^" + k.test + "$", k.pkg}))
		if again[k] == nil || again[k].action != "pass" || slices.ContainsFunc(slices.Collect(maps.Values(again)), (*result).failed) {
			lines = append(lines, fmt.Sprintf("REPEATED %s: it failed twice", k))
			continue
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

// repeatable returns the failed tests of the packages in integration/ that ran to their
// end without a crash.
func repeatable(results map[key]*result) (failed []key) {
	crashed := map[string]bool{}
	for k, r := range results {
		if r.action == "" || r.failed() && slices.ContainsFunc(r.output, crash.MatchString) {
			crashed[k.pkg] = true
		}
	}
	for _, k := range sorted(results) {
		if k.test == "" && results[k].failed() && strings.HasPrefix(k.pkg+"/", "roster/integration/") && !crashed[k.pkg] {
			failed = append(failed, failedTests(results, k.pkg)...)
		}
	}
	return failed
}

// underRace reports whether the arguments or GOFLAGS ask for the race detector.
func underRace(args []string) bool {
	goflags, err := exec.Command("go", "env", "GOFLAGS").Output()
	return err != nil || raceFlag.MatchString(strings.Join(args, " ")+" "+string(goflags))
}
