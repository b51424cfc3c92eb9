package conventions

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestEachMutantHasAClaimAndNamesAnExistingTest(t *testing.T) {
	files, err := filepath.Glob(filepath.Join(root, "testdata", "mutants", "*.patch"))
	if err != nil || len(files) == 0 {
		t.Fatalf("%d mutants, %v", len(files), err)
	}
	tests := map[string][]string{}
	for key := range testsOf(t) {
		dir, name, _ := strings.Cut(key, " ")
		tests[dir] = append(tests[dir], name)
	}
	head := regexp.MustCompile(`^# claim: \S.*\n# test: \./([a-z/]+) -run ('[^']+'|\S+)\n`)
	for _, file := range files {
		name := filepath.Base(file)
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		m := head.FindSubmatch(text)
		if m == nil {
			t.Errorf("%s does not begin with `# claim: …` and `# test: ./pkg -run 'TestName'`", name)
			continue
		}
		words := regexp.MustCompile(`Test\w+`).FindAllString(string(m[2]), -1)
		if len(words) == 0 {
			t.Errorf("%s names no test: %s", name, m[2])
		}
		for _, word := range words {
			if !slices.ContainsFunc(tests[string(m[1])], func(test string) bool { return strings.HasPrefix(test, word) }) {
				t.Errorf("%s: there is no test %s in %s", name, word, m[1])
			}
		}
	}
}
