// Switches puts many mutants into one copy of the tree, so that each test program is built only once.
// The variable ROSTER_MUTANT then names the mutant that is switched on.
//
//	go run ./scripts/switches TREE PATCH…
//
// It changes the files in TREE, and prints the names of the mutants that it has put in. It leaves
// out a patch that changes more than imports and the bodies of functions.
package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
)

var patchedFile = regexp.MustCompile(`(?m)^\+\+\+ b/(\S+)`)

func main() {
	if len(os.Args) < 2 {
		fmt.Fprintln(os.Stderr, "usage: switches TREE PATCH…")
		os.Exit(2)
	}
	names, err := addMutants(os.Args[1], os.Args[2:])
	if err != nil {
		fmt.Fprintln(os.Stderr, "switches:", err)
		os.Exit(1)
	}
	fmt.Println(strings.Join(names, "\n"))
}

// addMutants returns the names of the mutants that it has put into a tree.
func addMutants(tree string, patches []string) (names []string, _ error) {
	byFile := map[string][]insertion{}
	for _, patch := range patches {
		name := strings.TrimSuffix(filepath.Base(patch), ".patch")
		changes, err := tryPatch(tree, patch)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		insertions, err := switchesFor(name, changes)
		if err != nil {
			continue // scripts/mutants.sh builds it alone
		}
		names = append(names, name)
		for _, i := range insertions {
			byFile[i.path] = append(byFile[i.path], i)
		}
	}
	for path, insertions := range byFile {
		text, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}
		if err := os.WriteFile(path, insert(text, insertions), 0o600); err != nil {
			return nil, err
		}
	}
	return names, nil
}

// change is a file before and after a patch.
type change struct {
	path          string
	before, after []byte
}

// tryPatch returns what a patch changes, and leaves the tree as it was.
func tryPatch(tree, patch string) (changes []change, _ error) {
	text, err := os.ReadFile(patch)
	if err != nil {
		return nil, err
	}
	for _, match := range patchedFile.FindAllStringSubmatch(string(text), -1) {
		c := change{path: filepath.Join(tree, match[1])}
		if c.before, err = os.ReadFile(c.path); err != nil {
			return nil, err
		}
		changes = append(changes, c)
	}
	apply := exec.Command("git", "-C", tree, "apply")
	apply.Stdin, apply.Stderr = strings.NewReader(string(text)), os.Stderr
	if err := apply.Run(); err != nil {
		return nil, err
	}
	var faults []error
	for i, c := range changes {
		changes[i].after, err = os.ReadFile(c.path)
		faults = append(faults, err, os.WriteFile(c.path, c.before, 0o600))
	}
	return changes, errors.Join(faults...)
}
