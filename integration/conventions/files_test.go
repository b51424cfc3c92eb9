package conventions

import (
	"go/ast"
	"go/types"
	"slices"
	"strings"
	"testing"
)

// waysToReplaceAFile are the functions with which code could write a whole file by itself.
var waysToReplaceAFile = []string{"os.WriteFile", "os.Create", "os.CreateTemp", "os.Rename", "os.Link"}

// replacesNoFile has the uses of those functions for something else.
var replacesNoFile = []string{
	"agent/link/set_accept.go os.Rename",                    // puts a damaged file aside
	"agent/mailserver/stalwart/control/extras.go os.Rename", // moves a folder
	"client/identity/folder.go os.CreateTemp",               // tests a folder
	"internal/render/install.go os.CreateTemp",              // takes the output of a command
}

func TestOnlyOnePackageWritesWholeFiles(t *testing.T) {
	for _, s := range product(t) {
		if matches(s.dir, "proto/atomicfile integration/... scripts/... agent/daemon/conformance") {
			continue
		}
		file := s.dir + "/" + s.name
		for node := range ast.Preorder(s.file) {
			call, is := node.(*ast.CallExpr)
			if !is {
				continue
			}
			name := types.ExprString(call.Fun)
			writes := slices.Contains(waysToReplaceAFile, name) || strings.HasPrefix(name, "renameio.") && name != "renameio.Symlink"
			isEmptyFile := name == "os.WriteFile" && types.ExprString(call.Args[1]) == "nil"
			if writes && !isEmptyFile && !slices.Contains(replacesNoFile, file+" "+name) {
				t.Errorf("%s calls %s; fix: use proto/atomicfile", file, name)
			}
		}
	}
}

func TestOnlyOnePackageDecodesText(t *testing.T) {
	for _, s := range product(t) {
		if matches(s.dir, "proto/textfile integration/...") {
			continue
		}
		for _, path := range s.imports() {
			if within(path, "golang.org/x/text/encoding") || path == "unicode/utf16" {
				t.Errorf("%s/%s imports %s; fix: use proto/textfile", s.dir, s.name, path)
			}
		}
	}
}
