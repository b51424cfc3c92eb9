// Command testsummary runs `go test` with its own arguments. It prints failures with their
// output, the time of each package and of each slow test, and each skipped test with its
// reason. It exits with 1 if a test failed.
package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"sort"
	"strings"
	"time"
)

// slow is how many seconds a test must take to get its own line.
const slow = 10

type event struct {
	Action  string
	Package string
	Test    string
	Output  string
	Elapsed float64
}

type key struct{ pkg, test string }

func main() {
	output := map[key][]string{}
	skipped := map[string][]string{}
	var failed []key
	passed, nFailed, began, told := 0, 0, time.Now(), time.Now()

	cmd := exec.Command("go", append([]string{"test", "-json"}, os.Args[1:]...)...)
	cmd.Stderr = os.Stderr
	stdout, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		fmt.Println("run go test:", err)
		os.Exit(1)
	}
	in := bufio.NewScanner(stdout)
	in.Buffer(make([]byte, 1<<20), 1<<26)
	for in.Scan() {
		var e event
		if err := json.Unmarshal(in.Bytes(), &e); err != nil {
			fmt.Println(in.Text())
			continue
		}
		k := key{e.Package, e.Test}
		switch e.Action {
		case "output", "build-output":
			output[k] = append(output[k], e.Output)
		case "pass", "skip", "fail":
			report(e, k, output, skipped, &failed)
			if e.Test != "" {
				switch e.Action {
				case "pass":
					passed++
				case "fail":
					nFailed++
				}
			}
			delete(output, k)
			if time.Since(told) >= time.Minute {
				told = time.Now()
				fmt.Printf("...  %d tests passed, %d failed in %s\n", passed, nFailed, told.Sub(began).Round(time.Second))
			}
		}
	}
	for k, lines := range output {
		if k.test == "" && k.pkg == "" {
			fmt.Print(strings.Join(lines, ""))
		}
	}
	if err := cmd.Wait(); err != nil && len(failed) == 0 {
		fmt.Println("go test:", err) // it failed before it ran a test
		os.Exit(1)
	}
	nSkipped := printSkips(skipped)
	if len(failed) > 0 {
		before := topLevel(failed)
		failed = rerun(failed)
		passed, nFailed = passed+before-topLevel(failed), topLevel(failed)
	}
	for _, k := range failed {
		fmt.Printf("FAILED %s %s\n", k.pkg, k.test)
	}
	fmt.Printf("%d passed, %d failed, %d skipped\n", passed, nFailed, nSkipped)
	if len(failed) > 0 {
		os.Exit(1)
	}
}

func report(e event, k key, output map[key][]string, skipped map[string][]string, failed *[]key) {
	switch {
	case e.Action == "skip" && e.Test != "":
		reason := skipReason(output[k])
		skipped[reason] = append(skipped[reason], k.test)
	case e.Action == "fail":
		*failed = append(*failed, k)
		fmt.Printf("--- FAIL %s %s\n%s", k.pkg, k.test, strings.Join(output[k], ""))
		if e.Test == "" {
			unfinished(k.pkg, output)
		}
	case e.Elapsed >= slow && e.Test != "" && !strings.Contains(e.Test, "/"):
		fmt.Printf("slow %-44s %6.1fs\n", e.Test, e.Elapsed)
	case e.Test == "" && e.Action == "pass":
		fmt.Printf("ok   %-44s %6.1fs\n", e.Package, e.Elapsed)
	}
}

// unfinished prints the output of tests that had no result when their package ended.
// One of them ended the process.
func unfinished(pkg string, output map[key][]string) {
	var left []key
	for k := range output {
		if k.pkg == pkg && k.test != "" {
			left = append(left, k)
		}
	}
	sort.Slice(left, func(i, j int) bool { return left[i].test < left[j].test })
	for _, k := range left {
		fmt.Printf("--- UNFINISHED %s %s\n%s", k.pkg, k.test, strings.Join(output[k], ""))
		delete(output, k)
	}
}

// skipReason returns what the test printed before it was skipped.
func skipReason(lines []string) string {
	for _, l := range lines {
		l = strings.TrimSpace(l)
		if l == "" || strings.HasPrefix(l, "===") || strings.HasPrefix(l, "---") {
			continue
		}
		if _, after, ok := strings.Cut(l, ".go:"); ok {
			if _, text, ok := strings.Cut(after, ": "); ok {
				return text
			}
		}
		return l
	}
	return "no reason given"
}

func printSkips(skipped map[string][]string) int {
	reasons := make([]string, 0, len(skipped))
	for r := range skipped {
		reasons = append(reasons, r)
	}
	sort.Strings(reasons)
	n := 0
	for _, r := range reasons {
		n += len(skipped[r])
		fmt.Printf("skipped %d: %s (%s)\n", len(skipped[r]), r, strings.Join(skipped[r], ", "))
	}
	return n
}
