// Command testsummary runs `go test` with its own arguments. It prints failures with their
// output, the time of each package and of each slow test, how many tests were skipped for each
// reason, each test that it repeated, and the counts. It exits with 1 if a test failed.
//
// Packages must begin with "./". With the only argument "-", it reads the output of
// `go test -json` instead, and repeats nothing. If ROSTER_RESULTS names a file, the results are
// also appended to it, for scripts/gate.sh.
package main

import (
	"bufio"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
	"time"
)

func main() {
	if !summarize(os.Stdout, os.Args[1:]) {
		os.Exit(1)
	}
}

// summarize runs the tests, and reports whether all passed.
func summarize(out io.Writer, args []string) bool {
	began := time.Now()
	all := map[key]*result{}
	var repeated []string
	if slices.Equal(args, []string{"-"}) {
		readEvents(out, bufio.NewReader(os.Stdin), all, nil)
	} else {
		// A package is saved as soon as it passes, so that an interrupted gate can leave it out.
		all = goTest(out, args, func(passed map[key]*result) { save(out, resultLines(passed)) })
		repeated = repeatFailed(out, args, all)
	}
	save(out, append(resultLines(all), repeated...))
	printSkips(out, all)
	counts, ok := map[string]int{}, true
	for _, k := range sorted(all) {
		if all[k].failed() {
			ok = false
			fmt.Fprintln(out, "FAILED", k)
		}
		if k.test != "" || all[k].failed() && len(failedTests(all, k.pkg)) == 0 {
			counts[all[k].action]++
		}
	}
	for _, line := range repeated {
		fmt.Fprintln(out, line)
	}
	fmt.Fprintf(out, "%d passed, %d failed, %d skipped, %d repeated, in %s\n",
		counts["pass"], counts["fail"]+counts[""], counts["skip"], len(repeated), time.Since(began).Round(time.Second))
	return ok
}

func printSkips(out io.Writer, results map[key]*result) {
	skipped := map[string]int{}
	for _, k := range sorted(results) {
		if r := results[k]; r.action == "skip" && k.test != "" {
			skipped[skipReason(r.output)]++
		}
	}
	for _, reason := range slices.Sorted(maps.Keys(skipped)) {
		fmt.Fprintf(out, "skipped %d: %s\n", skipped[reason], reason)
	}
}

// skipReason returns the last thing that the test logged, which is the text of its Skip.
func skipReason(lines []string) string {
	for _, line := range slices.Backward(lines) {
		if _, after, ok := strings.Cut(line, ".go:"); ok {
			if _, text, ok := strings.Cut(after, ": "); ok {
				return strings.TrimSpace(text)
			}
		}
	}
	return "no reason given"
}
