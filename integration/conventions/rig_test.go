package conventions

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const rig = "integration/rig"

// suiteOf returns the folder directly below integration that contains a folder, or "".
func suiteOf(dir string) string {
	below, ok := strings.CutPrefix(dir, "integration/")
	if !ok {
		return ""
	}
	name, _, _ := strings.Cut(below, "/")
	return "integration/" + name
}

func TestNoPackageImportsASuite(t *testing.T) {
	for _, s := range sources(t) {
		for _, imp := range s.file.Imports {
			target := strings.TrimPrefix(strings.Trim(imp.Path.Value, `"`), "roster/")
			if suite := suiteOf(target); suite != "" && suite != rig && suite != suiteOf(s.dir) {
				t.Errorf("%s/%s imports %s; fix: move what it needs to %s", s.dir, s.name, target, rig)
			}
		}
	}
}

// A test could not notice a mistake that its client shares with the product.
func TestTheMailClientsOfTheTestsUseNoCodeOfTheProduct(t *testing.T) {
	for _, s := range sources(t) {
		if s.dir != rig+"/testmail" && s.dir != rig+"/accounts" {
			continue
		}
		for _, imp := range s.file.Imports {
			if target, ours := strings.CutPrefix(strings.Trim(imp.Path.Value, `"`), "roster/"); ours && target != rig+"/accounts" {
				t.Errorf("%s/%s imports %s", s.dir, s.name, target)
			}
		}
	}
}

func TestThePageOnTestingNamesEachFolderOfIntegration(t *testing.T) {
	text := page(t, "docs/develop/testing.md")
	for _, folder := range []string{"integration", rig} {
		entries, err := os.ReadDir(filepath.Join(root, folder))
		if err != nil {
			t.Fatal(err)
		}
		for _, entry := range entries {
			row := regexp.MustCompile("(?m)^\\|[^|]*`" + entry.Name() + "`")
			if path := folder + "/" + entry.Name(); path != rig && !row.MatchString(text) {
				t.Errorf("%s is in no table of docs/develop/testing.md; fix: add a row that says what it is for", path)
			}
		}
	}
}

var (
	sleep = regexp.MustCompile(`time\.Sleep\(|(\t|; )<-time\.After\(|\tpause\.For\(`)
	// maySleep are the loop that waits, what runs in virtual time, and a module that has only its own code.
	maySleep = []string{rig + "/await", rig + "/fakestalwart", "integration/virtual", "integration/bench/etcd"}
)

// A sleep that should be a wait makes a test slow on a fast machine, and fail on a busy one.
func TestEachSleepInRealTimeSaysWhy(t *testing.T) {
	for _, s := range sources(t) {
		if suiteOf(s.dir) == "" || slices.ContainsFunc(maySleep, func(folder string) bool { return within(s.dir, folder) }) {
			continue
		}
		text := page(t, s.dir+"/"+s.name)
		if strings.Contains(text, `"testing/synctest"`) {
			continue
		}
		for line := range strings.Lines(text) {
			if sleep.MatchString(line) && !strings.Contains(line, "// ") {
				t.Errorf("%s/%s has %s; fix: wait for a state with %s/await, or say in this line why none can be seen", s.dir, s.name, strings.TrimSpace(line), rig)
			}
		}
	}
}
