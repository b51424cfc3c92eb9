package conventions

import (
	"go/ast"
	"go/types"
	"slices"
	"strings"
	"testing"
)

// levelOf returns the level that a statement sets, or "".
func levelOf(node ast.Node) string {
	statement, ok := node.(*ast.ExprStmt)
	if !ok {
		return ""
	}
	for _, level := range []string{"Real", "Long", "Slow", "Soak"} {
		if strings.HasPrefix(types.ExprString(statement.X), "require."+level+"(") {
			return level
		}
	}
	return ""
}

// scripts/list-tests.sh finds a level only in the test's own function. With a level in a helper,
// no gate would run the test. With two levels, `make full` would run it twice.
func TestATestSetsAtMostOneLevelInItsOwnFunction(t *testing.T) {
	for _, s := range sources(t) {
		if s.dir == "integration/virtual" { // the gates run this package as a whole
			continue
		}
		for _, declaration := range s.file.Decls {
			var allowed ast.Node
			if f, ok := declaration.(*ast.FuncDecl); ok && strings.HasPrefix(f.Name.Name, "Test") {
				if i := slices.IndexFunc(f.Body.List, func(s ast.Stmt) bool { return levelOf(s) != "" }); i >= 0 {
					allowed = f.Body.List[i]
				}
			}
			for node := range ast.Preorder(declaration) {
				if level := levelOf(node); level != "" && node != allowed {
					t.Errorf("%s/%s: require.%s is misplaced; fix: set one level at the start of the Test function", s.dir, s.name, level)
				}
			}
		}
	}
}
