package main

import (
	"bufio"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"
)

// slow is how many seconds a test must take to get its own line.
const slow = 10

// event is a line of `go test -json`.
type event struct {
	Action, Package, Test, Output string
	Elapsed                       float64
}

// key names a test, or a package if test is empty.
type key struct{ pkg, test string }

func (k key) String() string { return strings.TrimSpace(k.pkg + " " + k.test) }

type result struct {
	// action is "pass", "skip" or "fail". It is empty if the process ended before the test.
	action string
	output []string
}

func (r *result) failed() bool { return r != nil && (r.action == "fail" || r.action == "") }

func sorted(results map[key]*result) []key {
	return slices.SortedFunc(maps.Keys(results), func(a, b key) int { return cmp.Or(cmp.Compare(a.pkg, b.pkg), cmp.Compare(a.test, b.test)) })
}

// failedTests returns the failed tests of a package, without their subtests.
func failedTests(results map[key]*result, pkg string) (failed []key) {
	for _, k := range sorted(results) {
		if k.pkg == pkg && k.test != "" && !strings.Contains(k.test, "/") && results[k].failed() {
			failed = append(failed, k)
		}
	}
	return failed
}

// goTest runs `go test`, and prints its progress and its failures. If onPass is not nil, it
// gets the results of each package that passes.
func goTest(out io.Writer, args []string, onPass func(map[key]*result)) map[key]*result {
	results := map[key]*result{}
	cmd := exec.Command("go", append([]string{"test", "-json"}, args...)...)
	cmd.Stderr = os.Stderr
	stdout, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err == nil {
		readEvents(out, bufio.NewReader(stdout), results, onPass)
		err = cmd.Wait()
	}
	// The exit code 1 needs a failed test that explains it. Any other end may have left
	// packages out.
	explained := cmd.ProcessState.ExitCode() == 1 && slices.ContainsFunc(slices.Collect(maps.Values(results)), (*result).failed)
	if err != nil && !explained {
		results[key{pkg: "go test: " + err.Error()}] = &result{action: "fail"}
	}
	return results
}

func readEvents(out io.Writer, in *bufio.Reader, results map[key]*result, onPass func(map[key]*result)) {
	began, told, ended := time.Now(), time.Now(), 0
	for {
		line, err := in.ReadBytes('\n')
		if err != nil {
			return
		}
		var e event
		switch {
		case json.Unmarshal(line, &e) != nil:
			fmt.Fprint(out, string(line))
		case e.Package == "": // a message of the compiler
			fmt.Fprint(out, e.Output)
		case record(out, e, results):
			if e.Test == "" && e.Action == "pass" && onPass != nil {
				own := maps.Clone(results)
				maps.DeleteFunc(own, func(k key, _ *result) bool { return k.pkg != e.Package })
				onPass(own)
			}
			if ended++; time.Since(told) >= time.Minute {
				told = time.Now()
				fmt.Fprintf(out, "...  %d tests in %s\n", ended, told.Sub(began).Round(time.Second))
			}
		}
	}
}

// record stores an event, and reports whether it is the end of a test or a package.
func record(out io.Writer, e event, results map[key]*result) bool {
	k := key{e.Package, e.Test}
	r := cmp.Or(results[k], &result{})
	results[k] = r
	switch e.Action {
	case "output":
		r.output = append(r.output, e.Output)
		return false
	case "pass", "skip", "fail":
		if r.action != "fail" { // with -count, a test has several results
			r.action = e.Action
		}
	default:
		return false
	}
	switch {
	case e.Action == "fail":
		fmt.Fprintf(out, "--- FAIL %s\n%s", k, strings.Join(r.output, ""))
		for _, other := range sorted(results) {
			if k.test == "" && other.pkg == k.pkg && results[other].action == "" {
				fmt.Fprintf(out, "--- UNFINISHED %s\n%s", other, strings.Join(results[other].output, ""))
			}
		}
	case e.Elapsed >= slow && e.Test != "" && !strings.Contains(e.Test, "/"):
		fmt.Fprintf(out, "slow %-44s %6.1fs\n", e.Test, e.Elapsed)
	case e.Test == "" && e.Action == "pass":
		fmt.Fprintf(out, "ok   %-44s %6.1fs\n", e.Package, e.Elapsed)
	}
	return true
}
