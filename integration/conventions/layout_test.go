package conventions

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

// mostEntries is how many folders a reader can take in at once.
const mostEntries = 20

// A name in a row of the table is below that row's package.
func TestTheArchitecturePageNamesEachFolderBelowTheTopLevel(t *testing.T) {
	_, table, _ := strings.Cut(page(t, "docs/develop/architecture.md"), "\n| package | owns |\n")
	table, _, _ = strings.Cut(table, "\n\n")
	named, parent := map[string]bool{}, ""
	for row := range strings.Lines(table) {
		for i, name := range regexp.MustCompile("`([a-z0-9/]+)`").FindAllStringSubmatch(row, -1) {
			if i == 0 {
				parent = name[1]
			}
			named[name[1]], named[parent+"/"+name[1]] = true, true
		}
	}
	entries := map[string]map[string]bool{}
	for _, s := range product(t) {
		parts := strings.Split(s.dir, "/")
		if len(parts) < 2 || parts[0] == "integration" || parts[0] == "scripts" {
			continue
		}
		if entries[parts[0]] == nil {
			entries[parts[0]] = map[string]bool{}
		}
		entries[parts[0]][parts[0]+"/"+parts[1]] = true
	}
	for top, folders := range entries {
		for folder := range folders {
			if !named[folder] {
				t.Errorf("the table of packages lacks %s; fix: name it in the row for its job", folder)
			}
		}
		if len(folders) > mostEntries {
			t.Errorf("%s has %d folders; fix: put a new package below the entry for its job", top, len(folders))
		}
	}
}

// Only the documented packages are promised, so no other one needs to hide.
func TestNoFolderHidesPackagesByTheirAge(t *testing.T) {
	for _, s := range product(t) {
		if matches(s.dir, "agent/... server/... fsm/...") && slices.Contains(strings.Split(s.dir, "/"), "internal") {
			t.Errorf("%s is below a folder internal; fix: put it below the entry for its job", s.dir)
		}
	}
}

func TestHelpersOfTestsAreInTheRig(t *testing.T) {
	all := product(t)
	var imported []string
	for _, s := range all {
		if !within(s.dir, "integration") {
			imported = append(imported, s.ownImports()...)
		}
	}
	for _, s := range all {
		isForOthers := matches(s.dir, "integration/... scripts/... agent/daemon/conformance")
		isProgram := s.file.Name.Name == "main" // such as a generator; Go lets nothing import it
		if !isForOthers && !isProgram && !slices.Contains(imported, s.dir) {
			t.Errorf("no product code imports %s; fix: move it to %s, or delete it", s.dir, rig)
		}
	}
}
