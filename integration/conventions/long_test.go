package conventions

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// scripts/parts.sh finds a long test by the call in its own function. If a helper made the
// call, `make test` would skip the test, and the part `long` would not run it.
func TestOnlyTestsThemselvesSayThatTheyAreLong(t *testing.T) {
	const call = "require." + "Long("
	files, err := exec.Command("git", "-C", root, "grep", "-lF", call, "--", "*.go", ":!integration/virtual").Output()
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

// Otherwise a test that gets another name would leave CI without notice.
func TestEachPromiseOfCINamesALongTest(t *testing.T) {
	list := exec.Command("bash", "-c", ". scripts/parts.sh && long_tests")
	list.Dir = root
	long, err := list.Output()
	if err != nil || len(long) == 0 {
		t.Skip("not a git checkout")
	}
	for line := range strings.Lines(page(t, ".ci/promises.txt")) {
		line = strings.TrimSpace(line)
		if line != "" && line[0] != '#' && !regexp.MustCompile("(?m)^"+line+"$").Match(long) {
			t.Errorf(".ci/promises.txt: no long test matches %s", line)
		}
	}
}
