// Command testsummary runs `go test` with its own arguments. It prints failures with their
// output, the time of each package and of each slow test, each skipped test with its
// reason, each test that it repeated, and the counts. It exits with 1 if a test failed.
//
// The argument "then" separates the arguments of several runs, which have one summary.
// Packages must begin with "./". If ROSTER_REPEATED names a file, the lines about repeated
// tests are also appended to it.
package main

import (
	"errors"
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
	for more := true; more; {
		own := args
		i := slices.Index(args, "then")
		if more = i >= 0; more {
			own, args = args[:i], args[i+1:]
		}
		results := goTest(out, own)
		repeated = append(repeated, repeatFailed(out, own, results)...)
		for k, r := range results {
			if !all[k].failed() { // a later run of the same package must not hide a failure
				all[k] = r
			}
		}
	}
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
		if err := appendLine(os.Getenv("ROSTER_REPEATED"), line); err != nil {
			fmt.Fprintln(out, err)
		}
	}
	fmt.Fprintf(out, "%d passed, %d failed, %d skipped, %d repeated, in %s\n",
		counts["pass"], counts["fail"]+counts[""], counts["skip"], len(repeated), time.Since(began).Round(time.Second))
	return ok
}

func printSkips(out io.Writer, results map[key]*result) {
	skipped := map[string][]string{}
	for _, k := range sorted(results) {
		if r := results[k]; r.action == "skip" && k.test != "" {
			reason := skipReason(r.output)
			skipped[reason] = append(skipped[reason], k.test)
		}
	}
	for _, reason := range slices.Sorted(maps.Keys(skipped)) {
		fmt.Fprintf(out, "skipped %d: %s (%s)\n", len(skipped[reason]), reason, strings.Join(skipped[reason], ", "))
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

func appendLine(path, line string) error {
	if path == "" {
		return nil
	}
	file, err := os.OpenFile(path, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintln(file, line)
	return errors.Join(err, file.Close())
}
