package conventions

import (
	"cmp"
	"go/ast"
	"go/types"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/go/packages"
)

// The files of a package can be read in an order in which functions call only the same
// file or later ones. Run the test with -v to print that order.
//
// If a function must call an earlier file, its doc comment gives the reason:
// "It calls back into hub.go because …".
func TestFilesHaveAReadingOrder(t *testing.T) {
	config := &packages.Config{Dir: root, Mode: packages.NeedName | packages.NeedSyntax | packages.NeedTypes | packages.NeedTypesInfo}
	all, err := packages.Load(config, "./fsm/...", "./server/...", "./agent/...")
	if err != nil || len(all) == 0 || packages.PrintErrors(all) > 0 {
		t.Fatalf("loading %d packages: %v", len(all), err)
	}
	for _, p := range all {
		calls, explained := callsBetweenFiles(p)
		graph, back := withoutCycles(calls)
		for _, e := range back {
			t.Errorf("%s: %s calls back into %s (%s); move the function, or give the reason in the caller's comment",
				p.PkgPath, e.from, e.to, strings.Join(calls[e], ", "))
		}
		for e := range explained {
			if !graph.reachable(e.to)[e.from] {
				t.Errorf("%s: a comment in %s explains a call back into %s, but that file can come later", p.PkgPath, e.from, e.to)
			}
		}
		if len(graph) > 0 {
			t.Logf("%s: %s", p.PkgPath, strings.Join(graph.order(), " "))
		}
	}
}

// fileEdge means that one file calls functions of another.
type fileEdge struct{ from, to string }

// callsBetweenFiles returns the functions that each file uses from other files of its
// package. Calls that a comment explains are returned separately.
func callsBetweenFiles(p *packages.Package) (calls map[fileEdge][]string, explained map[fileEdge]bool) {
	calls, explained = map[fileEdge][]string{}, map[fileEdge]bool{}
	for _, file := range p.Syntax {
		for _, decl := range file.Decls {
			comment := ""
			if f, ok := decl.(*ast.FuncDecl); ok {
				comment = strings.Join(strings.Fields(f.Doc.Text()), " ")
			}
			for node := range ast.Preorder(decl) {
				name, _ := node.(*ast.Ident)
				f, ok := p.TypesInfo.Uses[name].(*types.Func)
				if !ok || f.Pkg() != p.Types || isInterfaceMethod(f) {
					continue
				}
				e := fileEdge{filepath.Base(p.Fset.File(file.Pos()).Name()), filepath.Base(p.Fset.File(f.Pos()).Name())}
				switch {
				case strings.Contains(comment, "calls back into "+e.to+" because "):
					explained[e] = true
				case e.from != e.to && !slices.Contains(calls[e], f.Name()):
					calls[e] = append(calls[e], f.Name())
				}
			}
		}
	}
	return calls, explained
}

func isInterfaceMethod(f *types.Func) bool {
	receiver := f.Signature().Recv()
	return receiver != nil && types.IsInterface(receiver.Type())
}

// fileGraph lists the files that each file calls.
type fileGraph map[string][]string

// withoutCycles returns the graph of calls, and the edges that it left out because they
// close a cycle. It prefers to leave out edges with few functions.
func withoutCycles(calls map[fileEdge][]string) (graph fileGraph, back []fileEdge) {
	graph = fileGraph{}
	for _, e := range slices.SortedFunc(maps.Keys(calls), func(a, b fileEdge) int {
		return cmp.Or(len(calls[b])-len(calls[a]), cmp.Compare(a.from, b.from), cmp.Compare(a.to, b.to))
	}) {
		if graph.reachable(e.to)[e.from] {
			back = append(back, e)
		} else {
			graph[e.from] = append(graph[e.from], e.to)
		}
	}
	return graph, back
}

// reachable returns the given files and all files that they call, directly or not.
func (g fileGraph) reachable(files ...string) map[string]bool {
	seen := map[string]bool{}
	for ; len(files) > 0; files = files[1:] {
		if !seen[files[0]] {
			seen[files[0]] = true
			files = append(files, g[files[0]]...)
		}
	}
	return seen
}

// order returns the files, callers first. A caller reaches more files than any that it calls.
func (g fileGraph) order() []string {
	files := g.reachable(slices.Collect(maps.Keys(g))...)
	return slices.SortedFunc(maps.Keys(files), func(a, b string) int {
		return cmp.Or(len(g.reachable(b))-len(g.reachable(a)), cmp.Compare(a, b))
	})
}
