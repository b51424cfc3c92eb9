package conventions

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// mostEntries is how many folders a reader can take in at once.
const mostEntries = 20

func TestTheArchitecturePageNamesEachEntryOfTheTwoLargestInternalFolders(t *testing.T) {
	text := page(t, "docs/develop/architecture.md")
	for _, folder := range []string{"internal", "agent/internal"} {
		_, section, _ := strings.Cut(text, "\n### In `"+folder+"`\n")
		section, _, _ = strings.Cut(section, "\n#")
		var listed []string
		for _, row := range regexp.MustCompile("(?m)^\\| `(\\w+)` \\|").FindAllStringSubmatch(section, -1) {
			listed = append(listed, row[1])
		}
		slices.Sort(listed)
		entries, err := os.ReadDir(filepath.Join(root, folder))
		if err != nil {
			t.Fatal(err)
		}
		var existing []string
		for _, entry := range entries {
			existing = append(existing, entry.Name())
		}
		if !slices.Equal(listed, existing) {
			t.Errorf("the page has rows for %v, but %s has %v; fix: give each entry one row", listed, folder, existing)
		}
		if len(existing) > mostEntries {
			t.Errorf("%s has %d entries; fix: put a new package below the entry for its job", folder, len(existing))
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
		isInternal := slices.Contains(strings.Split(s.dir, "/"), "internal") && !within(s.dir, "integration")
		isProgram := s.file.Name.Name == "main" // such as a generator; Go lets nothing import it
		if isInternal && !isProgram && !slices.Contains(imported, s.dir) {
			t.Errorf("no product code imports %s; fix: move it to %s, or delete it", s.dir, rig)
		}
	}
}
