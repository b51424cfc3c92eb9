package main

import (
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
)

// mostAgain is how many packages are tested again. If more fail, the machine's load is not
// the cause.
const mostAgain = 3

// rerun tests each failed package a second time, alone, and returns what is still failed.
// Tests of whole clusters run beside many others, and time limits of the cluster can pass
// on an overloaded machine. A package that passes alone is reported, so that somebody looks
// at it.
func rerun(failed []key) (left []key) {
	var packages []string
	for _, k := range failed {
		if !slices.Contains(packages, k.pkg) {
			packages = append(packages, k.pkg)
		}
	}
	if len(packages) > mostAgain {
		return failed
	}
	flags := os.Args[1:]
	if i := slices.IndexFunc(flags, func(a string) bool { return strings.HasPrefix(a, "./") }); i >= 0 {
		flags = flags[:i]
	}
	for _, pkg := range packages {
		fmt.Printf("=== again, alone: %s\n", pkg)
		cmd := exec.Command("go", slices.Concat([]string{"test"}, flags, []string{pkg})...) //nolint:gosec // the caller's own flags
		cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
		if err := cmd.Run(); err == nil {
			fmt.Printf("UNSTABLE %s: it failed beside other packages, and passed alone\n", pkg)
			continue
		}
		for _, k := range failed {
			if k.pkg == pkg {
				left = append(left, k)
			}
		}
	}
	return left
}

// topLevel counts the failed tests without their subtests.
func topLevel(failed []key) (n int) {
	for _, k := range failed {
		if k.test != "" && !strings.Contains(k.test, "/") {
			n++
		}
	}
	return n
}
