package conventions

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// scripts/full.sh finds a long test by the call in its own function. If a helper made the
// call, `make test` would skip the test, and .ci/run would not run it.
func TestOnlyTestsThemselvesSayThatTheyAreLong(t *testing.T) {
	const call = "require." + "Long("
	files, err := exec.Command("git", "-C", root, "grep", "-lF", call, "--", "*.go").Output()
	if err != nil {
		t.Skip("not a git checkout")
	}
	for file := range strings.FieldsSeq(string(files)) {
		text, err := os.ReadFile(filepath.Join(root, file))
		if err != nil {
			t.Fatal(err)
		}
		var function string
		for line := range strings.Lines(string(text)) {
			if strings.HasPrefix(line, "func ") {
				function = line
			}
			if strings.Contains(line, call) && !strings.HasPrefix(function, "func Test") {
				t.Errorf("%s: move %st) from this helper into its tests: %s", file, call, function)
			}
		}
	}
}
