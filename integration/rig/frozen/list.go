package frozen

import (
	"fmt"
	"go/ast"
	"go/constant"
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/reflect/protoreflect"

	storev1 "roster/proto/roster/store/v1"
)

// List has values by their names. Its file has a name and a value on each line.
type List map[string]string

// ReadList reads the file of a list.
func ReadList(t testing.TB, path string) List {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	list := List{}
	for line := range strings.Lines(string(text)) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), " ")
		list[name] = value
	}
	return list
}

// Names returns the names, sorted.
func (l List) Names() []string { return slices.Sorted(maps.Keys(l)) }

// String returns the content of the list's file.
func (l List) String() string {
	var text strings.Builder
	for _, name := range l.Names() {
		fmt.Fprintln(&text, name, l[name])
	}
	return text.String()
}

// StoredFields returns the number and type of every field and enum value that a log or a
// snapshot can hold. It does not look into the type of a field for which skip is true.
func StoredFields(skip func(protoreflect.FullName) bool) List {
	list, seen := List{}, map[protoreflect.FullName]bool{}
	var add func(protoreflect.MessageDescriptor)
	add = func(m protoreflect.MessageDescriptor) {
		if seen[m.FullName()] || m.ParentFile().Package() == "google.protobuf" {
			return
		}
		seen[m.FullName()] = true
		for i := range m.Fields().Len() {
			f := m.Fields().Get(i)
			list[string(f.FullName())] = fmt.Sprint(f.Number(), " ", typeOf(f))
			switch {
			case skip(f.FullName()):
			case f.Message() != nil:
				add(f.Message())
			case f.Enum() != nil:
				for j := range f.Enum().Values().Len() {
					value := f.Enum().Values().Get(j)
					list[string(value.FullName())] = fmt.Sprint(value.Number(), " of ", f.Enum().Name())
				}
			}
		}
	}
	add((&storev1.Entry{}).ProtoReflect().Descriptor())
	add((&storev1.Envelope{}).ProtoReflect().Descriptor())
	add((&storev1.SnapshotRecord{}).ProtoReflect().Descriptor())
	return list
}

func typeOf(f protoreflect.FieldDescriptor) string {
	name := f.Kind().String()
	if f.Message() != nil {
		name = string(f.Message().Name())
	} else if f.Enum() != nil {
		name = string(f.Enum().Name())
	}
	switch {
	case f.Cardinality() == protoreflect.Repeated:
		return "repeated " + name
	case f.ContainingOneof() != nil:
		return "optional " + name
	}
	return name
}

// applyPackages are the packages whose rules Apply uses.
var applyPackages = []string{
	"fsm", "fsm/effect", "fsm/floor", "fsm/freeze", "fsm/fence", "fsm/poolsize", "fsm/location", "fsm/schema", "fsm/topology",
	"internal/evidence", "internal/maintenance", "internal/node", "internal/users/usergroup", "proto/naming",
}

// Constants returns the numbers and durations that the packages of Apply declare. Many are
// limits that no log of a reasonable size reaches. root is the path of the repository.
func Constants(t testing.TB, root string) List {
	t.Helper()
	list, positions := List{}, token.NewFileSet()
	for _, dir := range applyPackages {
		var files []*ast.File
		paths, _ := filepath.Glob(filepath.Join(root, dir, "*.go")) // the pattern is valid
		for _, path := range slices.DeleteFunc(paths, func(p string) bool { return strings.HasSuffix(p, "_test.go") }) {
			file, err := parser.ParseFile(positions, path, nil, parser.SkipObjectResolution)
			if err != nil {
				t.Fatal(err)
			}
			files = append(files, file)
		}
		// The errors are about the imports that were left out.
		checked, _ := (&types.Config{Importer: onlyTime{positions}, IgnoreFuncBodies: true, Error: func(error) {}}).Check(dir, positions, files, nil)
		for _, name := range checked.Scope().Names() {
			c, ok := checked.Scope().Lookup(name).(*types.Const)
			if !ok || c.Val().Kind() != constant.Int {
				continue
			}
			if _, plain := c.Type().(*types.Basic); plain || c.Type().String() == "time.Duration" {
				list[dir+"."+name] = c.Val().ExactString()
			}
		}
	}
	return list
}

// durations is the part of the package time that constants use. The real one cannot be imported in a
// test that was built with -trimpath.
const durations = `package time
type Duration int64
const (
	Nanosecond Duration = 1
	Microsecond, Millisecond, Second = 1e3 * Nanosecond, 1e6 * Nanosecond, 1e9 * Nanosecond
	Minute, Hour = 60 * Second, 3600 * Second
)`

// onlyTime imports the package time and no other, which is much faster than all of them.
type onlyTime struct{ positions *token.FileSet }

// Import implements types.Importer.
func (i onlyTime) Import(path string) (*types.Package, error) {
	if path != "time" {
		return nil, os.ErrNotExist
	}
	file, err := parser.ParseFile(i.positions, "time.go", durations, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	return new(types.Config).Check(path, i.positions, []*ast.File{file}, nil)
}
