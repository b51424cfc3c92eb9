package reasons

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	v1 "roster/proto/roster/v1"
)

func TestNoTextShowsThatAnArgumentIsAbsent(t *testing.T) {
	for code := range templates() {
		bare := New(code)
		if text := Text(bare); strings.Contains(text, noValue) || strings.Contains(text, "<nil>") || strings.Contains(text, "%!") {
			t.Errorf("without arguments, %s reads %q", code, text)
		}
		if always, _ := arguments(code); len(always) > 0 && Lacking(With(New(NoMaintenance), bare)) != bare {
			t.Errorf("%s needs %v, and nothing says that it lacks them", code, always)
		}
	}
	if text := Text(&v1.Reason{Code: NodeDown, Text: "it stood in for pool <no value>"}); text != "it stood in for pool (unknown)" {
		t.Errorf("the text of an older member reads %q", text)
	}
}

// plainBuilders take a code, and then exactly the arguments of the reason.
var plainBuilders = []string{"New", "refused"}

// A call that spells out its arguments must have all that the text needs. For other calls, the
// package must at least name them. An argument that is empty at run time shows only in Lacking.
func TestEveryCallHasTheArgumentsOfItsText(t *testing.T) {
	files := token.NewFileSet()
	packages := productPackages(t, files)
	codes, exact, others := constantsOf(packages[filepath.Join("..", "..", "proto", "reasons")]), 0, 0
	for _, sources := range packages {
		named := textsIn(sources)
		eachNode(sources, func(call *ast.CallExpr) {
			at := slices.IndexFunc(call.Args, func(arg ast.Expr) bool { return templates()[codes[reasonsName(arg)]] != nil })
			if at < 0 || comparesCodes(call) {
				return
			}
			given, spelt := keysOf(call, at)
			if spelt {
				exact++
			} else {
				given, others = named, others+1
			}
			code := codes[reasonsName(call.Args[at])]
			if lacks := absent(code, given); len(lacks) > 0 {
				t.Errorf("%s: %s lacks %v", files.Position(call.Pos()), code, lacks)
			}
		})
	}
	if t.Logf("%d calls spell out their arguments, and %d do not", exact, others); exact < 100 {
		t.Error("the calls were not found")
	}
}

func comparesCodes(call *ast.CallExpr) bool {
	callee, isSelector := call.Fun.(*ast.SelectorExpr)
	return slices.Contains([]string{"is", "Is", "Has", "Among", "Advise", "onItsNode", "messagesAre", "Rank", "Find", "Contains", "Only", "Says", "HasPrefix"}, lastName(call.Fun)) || isSelector && lastName(callee.X) == "rpcerror"
}

// absent returns the arguments that the text of a code needs, and that are not given.
func absent(code string, given []string) []string {
	always, _ := arguments(code)
	return slices.DeleteFunc(always, func(name string) bool {
		return slices.Contains(given, name) || name == "node" && Lacking(filledWith(code, given)) == nil // `nodes` or `count` may do
	})
}

func filledWith(code string, names []string) *v1.Reason {
	r := &v1.Reason{Code: code, Args: map[string]string{}}
	for _, name := range names {
		r.Args[name] = sample(code, name)
	}
	return r
}

// keysOf returns the names of the arguments that follow the code, and false if the call hides some.
// It leaves out those whose value is empty on purpose.
func keysOf(call *ast.CallExpr, code int) (keys []string, spelt bool) {
	if call.Ellipsis.IsValid() || !slices.Contains(plainBuilders, lastName(call.Fun)) {
		return nil, false
	}
	for pair := range slices.Chunk(call.Args[code+1:], 2) {
		key, is := textOf(pair[0])
		if !is || len(pair) < 2 {
			return nil, false
		}
		if value, is := pair[1].(*ast.CallExpr); !is || !slices.Contains([]string{"NumberOrEmpty", "Flag"}, lastName(value.Fun)) {
			keys = append(keys, key)
		}
	}
	return keys, true
}

// productPackages returns the files of the repository without its tests, by folder.
func productPackages(t *testing.T, files *token.FileSet) map[string][]*ast.File {
	packages := map[string][]*ast.File{}
	err := filepath.WalkDir(filepath.Join("..", ".."), func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") || strings.Contains(path, ".pb.") || strings.Contains(path, "testdata") {
			return err
		}
		file, err := parser.ParseFile(files, path, nil, parser.SkipObjectResolution)
		packages[filepath.Dir(path)] = append(packages[filepath.Dir(path)], file)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return packages
}

func eachNode[N ast.Node](sources []*ast.File, visit func(N)) {
	for _, file := range sources {
		for node := range ast.Preorder(file) {
			if n, is := node.(N); is {
				visit(n)
			}
		}
	}
}

func constantsOf(sources []*ast.File) map[string]string {
	values := map[string]string{}
	eachNode(sources, func(spec *ast.ValueSpec) {
		if len(spec.Values) == 1 {
			values[spec.Names[0].Name], _ = textOf(spec.Values[0])
		}
	})
	return values
}

func textsIn(sources []*ast.File) (texts []string) {
	eachNode(sources, func(literal *ast.BasicLit) {
		if text, is := textOf(literal); is {
			texts = append(texts, text)
		}
	})
	return texts
}

func textOf(e ast.Expr) (string, bool) {
	literal, is := e.(*ast.BasicLit)
	if !is || literal.Kind != token.STRING {
		return "", false
	}
	text, err := strconv.Unquote(literal.Value)
	return text, err == nil
}

// reasonsName returns X for the expression reasons.X, and otherwise "".
func reasonsName(e ast.Expr) string {
	if selector, is := e.(*ast.SelectorExpr); is && lastName(selector.X) == "reasons" {
		return selector.Sel.Name
	}
	return ""
}

func lastName(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.Ident:
		return e.Name
	case *ast.SelectorExpr:
		return e.Sel.Name
	}
	return ""
}
