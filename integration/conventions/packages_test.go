package conventions

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// Packages are not built for every commit, so a renamed file would be noticed late.
func TestThePackagesAreMadeOfFilesThatExist(t *testing.T) {
	sources := regexp.MustCompile(`(?m)(?:src|postinstall|preremove|postremove): "?([^",}\n]+)`).FindAllStringSubmatch(page(t, "scripts/packages/nfpm.yaml"), -1)
	if len(sources) < 10 {
		t.Fatalf("only %d sources were found", len(sources))
	}
	for _, m := range sources {
		if strings.HasPrefix(m[1], "$") {
			continue // the build makes it
		}
		if found, _ := filepath.Glob(filepath.Join(root, m[1])); len(found) == 0 {
			t.Errorf("there is no file %s", m[1])
		}
	}
}
