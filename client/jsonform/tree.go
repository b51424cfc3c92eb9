package jsonform

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"google.golang.org/protobuf/reflect/protoreflect"
)

// ErrUnprintable means that a value has no JSON form.
var ErrUnprintable = errors.New("value has no JSON form")

// object is a message or a map, in the order of its output. A tree is made of
// object, []any, string, bool, number and nil.
type object []field

type field struct {
	key   string
	value any
}

// number is the text of a number.
type number string

// tree converts a message to a tree.
func tree(m protoreflect.Message) (any, error) {
	if !m.IsValid() {
		return nil, nil
	}
	if f := messageForms[m.Descriptor().FullName()]; f != nil {
		return f.print(protoreflect.ValueOfMessage(m))
	}
	fields := m.Descriptor().Fields()
	out := make(object, 0, fields.Len())
	for i := range fields.Len() {
		fd := fields.Get(i)
		v, err := fieldTree(m, fd)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", fd.Name(), err)
		}
		out = append(out, field{string(fd.Name()), v})
	}
	return out, nil
}

func fieldTree(m protoreflect.Message, fd protoreflect.FieldDescriptor) (any, error) {
	switch {
	case fd.IsMap():
		return mapTree(m.Get(fd).Map(), fd.MapValue())
	case fd.IsList():
		return listTree(m.Get(fd).List(), func(v protoreflect.Value) (any, error) { return valueTree(v, fd) })
	case fd.HasPresence() && !m.Has(fd):
		return nil, nil
	}
	return valueTree(m.Get(fd), fd)
}

func listTree(list protoreflect.List, itemTree func(protoreflect.Value) (any, error)) (any, error) {
	out := make([]any, list.Len())
	for i := range out {
		v, err := itemTree(list.Get(i))
		if err != nil {
			return nil, fmt.Errorf("[%d]: %w", i, err)
		}
		out[i] = v
	}
	return out, nil
}

func mapTree(m protoreflect.Map, value protoreflect.FieldDescriptor) (any, error) {
	out := make(object, 0, m.Len())
	for _, k := range sortedKeys(m) {
		v, err := valueTree(m.Get(k), value)
		if err != nil {
			return nil, fmt.Errorf("[%s]: %w", k, err)
		}
		if !utf8.ValidString(k.String()) {
			return nil, fmt.Errorf("[%q]: %w: key is not UTF-8", k.String(), ErrUnprintable)
		}
		out = append(out, field{k.String(), v})
	}
	return out, nil
}

func sortedKeys(m protoreflect.Map) []protoreflect.MapKey {
	keys := make([]protoreflect.MapKey, 0, m.Len())
	for k := range m.Range {
		keys = append(keys, k)
	}
	slices.SortFunc(keys, func(a, b protoreflect.MapKey) int { return strings.Compare(a.String(), b.String()) })
	return keys
}

func valueTree(v protoreflect.Value, fd protoreflect.FieldDescriptor) (any, error) {
	if fd.Message() != nil {
		return tree(v.Message())
	}
	return formOf(fd).print(v)
}
