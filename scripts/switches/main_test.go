package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"roster/integration/rig/require"
)

const program = `package main

import "fmt"

const factor = 2

func times(n int) (product int) {
	product = factor * n
	return
}

func main() { fmt.Print(times(5)) }
`

// patchOf returns a patch that replaces the whole program.
func patchOf(changed string) string {
	marked := func(mark, text string) string {
		return mark + strings.Join(slices.Collect(strings.Lines(text)), mark)
	}
	header := fmt.Sprintf("--- a/main.go\n+++ b/main.go\n@@ -1,%d +1,%d @@\n", strings.Count(program, "\n"), strings.Count(changed, "\n"))
	return header + marked("-", program) + marked("+", changed)
}

func TestOneProgramRunsAsEachMutantAndAsTheOriginal(t *testing.T) {
	require.Real(t)
	tree := t.TempDir()
	write := func(name, text string) string {
		path := filepath.Join(tree, name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	mutant := func(name string, oldAndNew ...string) string {
		return write(name+".patch", patchOf(strings.NewReplacer(oldAndNew...).Replace(program)))
	}
	file := write("main.go", program)
	names, err := addMutants(tree, []string{
		mutant("sum", "factor * n", "factor + n"),
		mutant("constant", "factor = 2", "factor = 3"),
		mutant("import", `"fmt"`, `("fmt"; "cmp")`, "factor * n", "cmp.Or(n)"),
		mutant("no-result", "times(5)", "times(6)"),
	})
	if want := []string{"sum", "import", "no-result"}; err != nil || !slices.Equal(names, want) {
		t.Fatalf("the mutants are %v, want %v: %v", names, want, err)
	}
	for name, want := range map[string]string{"": "10", "sum": "7", "import": "5", "no-result": "12", "constant": "10"} {
		t.Setenv("ROSTER_MUTANT", name)
		if out, err := exec.Command("go", "run", file).CombinedOutput(); err != nil || string(out) != want {
			t.Errorf("mutant %q prints %q, want %s: %v", name, out, want, err)
		}
	}
}
