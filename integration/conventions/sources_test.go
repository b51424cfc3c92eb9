// Package conventions checks the project's own rules: which packages may import which, what
// pure packages may use, that every package has a comment about what it owns, and that
// the module files are tidy. It imports no other package except generated messages.
package conventions

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"roster/integration/rig/require"
)

const root = "../.."

var topLevel = []string{"proto", "server", "fsm", "agent", "client", "scripts", "integration", "cmd", "internal", "docs", "testdata"}

type source struct {
	dir  string // path from the root, with slashes
	name string
	file *ast.File
}

// parsed reads the source files once for all tests.
var parsed = sync.OnceValues(func() ([]source, error) {
	var out []source
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		rel, _ := filepath.Rel(root, path)
		if d.IsDir() {
			if rel != "." && strings.HasPrefix(d.Name(), ".") || d.Name() == "testdata" {
				return filepath.SkipDir
			}
			return nil
		}
		if !strings.HasSuffix(path, ".go") {
			return nil
		}
		f, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.ParseComments)
		if err != nil {
			return err
		}
		out = append(out, source{filepath.ToSlash(filepath.Dir(rel)), d.Name(), f})
		return nil
	})
	return out, err
})

func sources(t *testing.T) []source {
	t.Helper()
	out, err := parsed()
	if err != nil {
		t.Fatal(err)
	}
	if len(out) < 20 {
		t.Fatalf("found only %d Go files: the walk looks in the wrong place", len(out))
	}
	return out
}

// product returns the source files that are not tests.
func product(t *testing.T) []source {
	t.Helper()
	return slices.DeleteFunc(slices.Clone(sources(t)), func(s source) bool { return strings.HasSuffix(s.name, "_test.go") })
}

// imports returns the paths that a file imports.
func (s source) imports() (paths []string) {
	for _, spec := range s.file.Imports {
		path, _ := strconv.Unquote(spec.Path.Value) // the file was parsed
		paths = append(paths, path)
	}
	return paths
}

// ownImports returns the folders of Roster's packages that a file imports.
func (s source) ownImports() (dirs []string) {
	for _, path := range s.imports() {
		if dir, ours := strings.CutPrefix(path, "roster/"); ours {
			dirs = append(dirs, dir)
		}
	}
	return dirs
}

// declaring returns the folders of the packages whose comment has one of some phrases.
func declaring(t *testing.T, phrases ...string) map[string]bool {
	t.Helper()
	dirs := map[string]bool{}
	for _, s := range product(t) {
		comment := strings.Join(strings.Fields(s.file.Doc.Text()), " ")
		if slices.ContainsFunc(phrases, func(phrase string) bool { return strings.Contains(comment, phrase) }) {
			dirs[s.dir] = true
		}
	}
	return dirs
}

func within(dir, folder string) bool { return dir == folder || strings.HasPrefix(dir, folder+"/") }

func TestEveryPackageSaysWhatItOwns(t *testing.T) {
	said := map[string]string{}
	dirs := map[string]bool{}
	for _, s := range sources(t) {
		if strings.HasSuffix(s.name, ".pb.go") {
			continue
		}
		onlyTests := strings.HasSuffix(s.name, "_test.go") && s.dir != "integration/conventions"
		if !onlyTests {
			dirs[s.dir] = true
		}
		if s.file.Doc != nil {
			said[s.dir] += s.file.Doc.Text()
		}
	}
	for dir := range dirs {
		if len(strings.Fields(said[dir])) < 8 {
			t.Errorf("%s has no package comment of at least a sentence", dir)
		}
	}
}

func TestCodeIsOnlyInTheKnownTopLevelFolders(t *testing.T) {
	require.Real(t)
	out, err := exec.Command("git", "-C", root, "ls-files").Output()
	if err != nil {
		t.Skip("not a git checkout")
	}
	for f := range strings.SplitSeq(strings.TrimSpace(string(out)), "\n") {
		top, _, nested := strings.Cut(f, "/")
		if !nested || strings.HasPrefix(top, ".") {
			continue
		}
		ok := false
		for _, d := range topLevel {
			ok = ok || top == d
		}
		if !ok {
			t.Errorf("%s: %s is not a known top-level folder", f, top)
		}
	}
}
