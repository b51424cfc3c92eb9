package main

import (
	"cmp"
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"slices"
)

var errOutsideBodies = errors.New("the patch changes more than imports and the bodies of functions")

// insertion is a text for an offset of a file without mutants.
type insertion struct {
	path   string
	offset int
	text   string
}

// source is a Go file, cut into the parts that a mutant may change, and the rest.
type source struct {
	// packageEnd is the offset after the package's name, where imports can be added.
	packageEnd int
	imports    []string
	functions  []function
	// rest has the signatures of the functions, and all other declarations.
	rest []string
}

type function struct {
	// start is the offset after the opening brace.
	start         int
	results, body string
}

// switchesFor returns the insertions that let each changed function run the mutant's body on request.
func switchesFor(mutant string, changes []change) (all []insertion, _ error) {
	for _, c := range changes {
		before, err := parse(c.before)
		if err != nil {
			return nil, err
		}
		after, err := parse(c.after)
		if err != nil {
			return nil, err
		}
		if !slices.Equal(before.rest, after.rest) {
			return nil, errOutsideBodies
		}
		for _, spec := range append(after.imports, `mutantos "os"`) {
			if !slices.Contains(before.imports, spec) {
				all = append(all, insertion{c.path, before.packageEnd, "\nimport " + spec})
			}
		}
		for i, f := range before.functions {
			if changed := after.functions[i]; changed.body != f.body {
				all = append(all, insertion{c.path, f.start, changed.behindSwitch(mutant)})
			}
		}
	}
	return all, nil
}

// behindSwitch returns a statement that runs the function's body and returns, if a mutant is on.
func (f function) behindSwitch(mutant string) string {
	run := fmt.Sprintf("return func() %s %s()", f.results, f.body)
	if f.results == "" {
		run = fmt.Sprintf("func() %s(); return", f.body)
	}
	return fmt.Sprintf("\nif mutantos.Getenv(\"ROSTER_MUTANT\") == %q { %s }\n", mutant, run)
}

func parse(text []byte) (source, error) {
	file, err := parser.ParseFile(token.NewFileSet(), "", text, parser.SkipObjectResolution)
	if err != nil {
		return source{}, err
	}
	offset := func(p token.Pos) int { return int(p - file.FileStart) }
	textOf := func(n ast.Node) string { return string(text[offset(n.Pos()):offset(n.End())]) }
	s := source{packageEnd: offset(file.Name.End())}
	for _, spec := range file.Imports {
		s.imports = append(s.imports, textOf(spec))
	}
	for _, declaration := range file.Decls {
		switch d := declaration.(type) {
		case *ast.GenDecl:
			if d.Tok != token.IMPORT {
				s.rest = append(s.rest, textOf(d))
			}
		case *ast.FuncDecl:
			f := function{start: offset(d.Body.Lbrace) + 1, body: textOf(d.Body)}
			if d.Type.Results != nil {
				f.results = textOf(d.Type.Results)
			}
			s.functions = append(s.functions, f)
			s.rest = append(s.rest, textOf(d.Type))
		}
	}
	return s, nil
}

// insert returns a text with insertions. An import that several mutants need is inserted once.
func insert(text []byte, insertions []insertion) []byte {
	lastFirst := slices.SortedFunc(slices.Values(insertions), func(a, b insertion) int {
		return cmp.Or(cmp.Compare(b.offset, a.offset), cmp.Compare(a.text, b.text))
	})
	for _, i := range slices.Compact(lastFirst) {
		text = slices.Insert(text, i.offset, []byte(i.text)...)
	}
	return text
}
