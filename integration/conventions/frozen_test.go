package conventions

import (
	"go/ast"
	"go/types"
	"path"
	"slices"
	"strings"
	"testing"
)

// frozenSentence is in the comment of each package that is frozen whole.
const frozenSentence = "The package is frozen: a change of its results needs a schema."

// frozenInPart are the packages that Apply uses, and that also have rules which may change. The messages
// in proto have rules of their own. Move a rule to a frozen package before you extend this list.
const frozenInPart = "proto/... fsm/topology internal/diagnosis internal/maintenance internal/users/usergroup"

// Members of two versions apply the same log. So a reader must see from a package's comment whether a
// change there needs a schema.
func TestApplyImportsOnlyFrozenPackages(t *testing.T) {
	frozen := declaring(t, frozenSentence)
	for _, s := range product(t) {
		if s.dir != "fsm" && !frozen[s.dir] {
			continue
		}
		for _, target := range s.ownImports() {
			if !frozen[target] && !matches(target, frozenInPart) {
				t.Errorf("%s/%s imports %s, which is not frozen; fix: move the rule to a package that says %q", s.dir, s.name, target, frozenSentence)
			}
		}
	}
}

// This includes imports through the packages that are frozen only in part.
func TestApplyKnowsNoRuleAboutANodeThatMayChange(t *testing.T) {
	for _, dir := range dependenciesOfApply(t) {
		if matches(dir, "internal/health/... fsm/record fsm/eligible") {
			t.Errorf("fsm depends on %s; fix: move the rule that Apply needs to internal/node", dir)
		}
	}
}

// Each question about a node has one name. The former names stay only for other programs.
func TestTheProductCallsNoDeprecatedNameOfPackageRecord(t *testing.T) {
	const dir, file = "fsm/record", "deprecated.go"
	deprecated := map[string]bool{}
	for _, s := range product(t) {
		if s.dir != dir {
			continue
		}
		for name, comment := range exportedNames(s.file) {
			isMarked := strings.Contains(comment, "\nDeprecated: ")
			if isMarked != (s.name == file) {
				t.Errorf("%s/%s has %s; fix: mark all names in %s as deprecated, and no others", dir, s.name, name, file)
			}
			deprecated[name] = isMarked
		}
	}
	for _, s := range product(t) {
		if s.dir == dir && s.name == file {
			continue
		}
		for _, name := range namesUsedFrom(dir, s) {
			if deprecated[name] {
				t.Errorf("%s/%s uses record.%s; fix: use the name that %s/%s forwards to", s.dir, s.name, name, dir, file)
			}
		}
	}
}

// exportedNames returns the comments of a file's exported functions, types and constants, by name.
func exportedNames(file *ast.File) map[string]string {
	comments := map[string]string{}
	add := func(name *ast.Ident, comment *ast.CommentGroup) {
		if name.IsExported() {
			comments[name.Name] = comment.Text()
		}
	}
	for _, declaration := range file.Decls {
		switch d := declaration.(type) {
		case *ast.FuncDecl:
			if d.Recv == nil {
				add(d.Name, d.Doc)
			}
		case *ast.GenDecl:
			for _, spec := range d.Specs {
				switch spec := spec.(type) {
				case *ast.TypeSpec:
					add(spec.Name, d.Doc)
				case *ast.ValueSpec:
					add(spec.Names[0], d.Doc)
				}
			}
		}
	}
	return comments
}

// namesUsedFrom returns the names that a file takes from the package in a folder. For a file of that
// package, these are the names that it does not declare itself.
func namesUsedFrom(dir string, s source) (names []string) {
	if s.dir == dir {
		for _, name := range s.file.Unresolved {
			names = append(names, name.Name)
		}
		return names
	}
	if !slices.Contains(s.ownImports(), dir) {
		return nil
	}
	for n := range ast.Preorder(s.file) {
		if use, is := n.(*ast.SelectorExpr); is && types.ExprString(use.X) == path.Base(dir) {
			names = append(names, use.Sel.Name)
		}
	}
	return names
}
