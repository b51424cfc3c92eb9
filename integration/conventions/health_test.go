package conventions

import (
	"go/ast"
	"slices"
	"testing"
)

// healthFlags are the names through which code reads the health in a report without its grade.
var healthFlags = []string{
	"CheckFailed", "GetCheckFailed", "CheckFailedLong", "GetCheckFailedLong", "GetGone", "PortClosed", "GetPortClosed",
	"Unchecked", "GetUnchecked", "Observed_OBSERVED_HEALTH",
	"node.Fails", "node.CountsUnproven",
}

// frozenByApply are the packages whose rules belong to a released schema, so that they cannot follow
// the table of signals.
var frozenByApply = []string{"fsm", "fsm/effect"}

func TestDecidersAskPackageHealth(t *testing.T) {
	for _, s := range product(t) {
		decides := within(s.dir, "fsm") || within(s.dir, "server") || within(s.dir, "cmd")
		if !decides || slices.Contains(frozenByApply, s.dir) {
			continue
		}
		for node := range ast.Preorder(s.file) {
			if use, is := node.(*ast.SelectorExpr); is && readsFlag(use) {
				t.Errorf("%s/%s reads %s; fix: ask health.Of, so that it follows every signal", s.dir, s.name, use.Sel.Name)
			}
		}
	}
}

func readsFlag(use *ast.SelectorExpr) bool {
	if from, is := use.X.(*ast.Ident); is && slices.Contains(healthFlags, from.Name+"."+use.Sel.Name) {
		return true
	}
	return slices.Contains(healthFlags, use.Sel.Name)
}
