package conventions

import (
	"go/ast"
	"go/types"
	"strings"
	"testing"
)

func TestErrorsOfAgentsKeepTheirFixApart(t *testing.T) {
	for _, s := range sources(t) {
		if !within(s.dir, "agent") || strings.HasSuffix(s.name, "_test.go") {
			continue
		}
		for node := range ast.Preorder(s.file) {
			call, is := node.(*ast.CallExpr)
			if !is {
				continue
			}
			name := types.ExprString(call.Fun)
			if name != "fmt.Errorf" && name != "errors.New" {
				continue
			}
			if text := strings.ReplaceAll(types.ExprString(call.Args[0]), `" + "`, ""); strings.Contains(text, "; fix: ") {
				t.Errorf("%s/%s: status would show all of %s as the cause; fix: use diagnosis.Errorf", s.dir, s.name, text)
			}
		}
	}
}
