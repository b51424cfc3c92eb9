package strictyaml

import (
	"fmt"
	"strings"

	"github.com/goccy/go-yaml/ast"
	"google.golang.org/protobuf/reflect/protoreflect"

	"roster/proto/english"
)

// message reads a mapping whose keys are the fields of a message.
func (r *reader) message(n ast.Node, m protoreflect.Message, at *Place) {
	if list := listOf(m.Descriptor()); list != nil {
		r.field(n, m, list, at)
		return
	}
	fields := m.Descriptor().Fields()
	r.mapping(n, "a mapping of keys to values", at, func(key literal, value ast.Node, below *Place) {
		field := fields.ByName(protoreflect.Name(key.text))
		if field == nil {
			if !r.refuseTyped(key.at, r.commaAt) {
				r.unknownKey(m.Descriptor(), key, at)
			}
			return
		}
		if one := field.ContainingOneof(); one != nil && !one.IsSynthetic() {
			if other := m.WhichOneof(one); other != nil {
				r.refuse(RuleOneOf, key.at, fmt.Sprintf("%s and %s are both set, and a %s has exactly one %s", other.Name(), key.text, r.partName(m.Descriptor()), one.Name()),
					fmt.Sprintf("keep one of %s", strings.Join(fieldNames(one.Fields()), ", ")))
				return
			}
		}
		r.field(value, m, field, below)
	})
}

// listOf returns the only field of a message if it is a list, or nil. Such a
// message is written as a list.
func listOf(d protoreflect.MessageDescriptor) protoreflect.FieldDescriptor {
	if d.Fields().Len() == 1 && d.Fields().Get(0).IsList() {
		return d.Fields().Get(0)
	}
	return nil
}

// mapping calls take for each key of a mapping. It reports keys that are not
// plain text or that are repeated.
func (r *reader) mapping(n ast.Node, want string, at *Place, take func(key literal, value ast.Node, below *Place)) {
	var values []*ast.MappingValueNode
	switch m := n.(type) {
	case *ast.MappingNode:
		values = m.Values
	case *ast.MappingValueNode:
		values = []*ast.MappingValueNode{m}
	default:
		r.wrongKind(n, want)
		at.unread = true
		return
	}
	seen := make(map[string]Position, len(values))
	for _, v := range values {
		tk := v.Key.GetToken()
		if _, ok := v.Key.(ast.ScalarNode); !ok || tk == nil {
			r.refuse(RuleKind, nodePosition(v.Key), "a key must be one word", fmt.Sprintf("see %s for the keys", r.Doc))
			continue
		}
		key := literalOf(v.Key, tk)
		if first, dup := seen[key.text]; dup {
			r.refuse(RuleKeyOnce, key.at, fmt.Sprintf("the key %s is repeated; line %d has it first", english.Quote(key.text), first.Line), "keep one of them")
			continue
		}
		seen[key.text] = key.at
		below := &Place{Key: key.at, Value: nodePosition(v.Value)}
		at.field(key.text, below)
		take(key, v.Value, below)
	}
}

// list calls take for each entry of a list.
func (r *reader) list(n ast.Node, want string, at *Place, take func(entry ast.Node, below *Place)) {
	seq, ok := n.(*ast.SequenceNode)
	if !ok {
		r.wrongKind(n, want)
		at.unread = true
		return
	}
	for _, entry := range seq.Values {
		start := nodePosition(entry)
		below := &Place{Key: start, Value: start}
		at.Items = append(at.Items, below)
		take(entry, below)
	}
}

// field reads the value of a key into a field of the message.
func (r *reader) field(n ast.Node, m protoreflect.Message, field protoreflect.FieldDescriptor, at *Place) {
	switch {
	case field.IsMap():
		entries := m.Mutable(field).Map()
		r.mapping(n, "a mapping of names to values", at, func(key literal, value ast.Node, below *Place) {
			if !r.asText(key) {
				return
			}
			v := entries.NewValue()
			if field.MapValue().Message() != nil {
				r.oneOrMore(value, v.Message(), below)
			} else {
				v = r.scalar(value, m, field.MapValue(), below)
			}
			entries.Set(protoreflect.ValueOfString(key.text).MapKey(), v)
		})
	case field.IsList() && field.Message() != nil:
		entries := m.Mutable(field).List()
		r.list(n, "a list: each entry begins with `- `", at, func(entry ast.Node, below *Place) {
			v := entries.NewElement()
			r.message(entry, v.Message(), below)
			entries.Append(v)
		})
	case field.IsList() && field.Kind() == protoreflect.StringKind && isValue(n):
		r.valueForList(n, m, field, at)
	case field.IsList():
		entries := m.Mutable(field).List()
		r.list(n, "a list, as [a, b]", at, func(entry ast.Node, below *Place) {
			entries.Append(r.scalar(entry, m, field, below))
		})
	case field.Message() != nil && !IsScalar(field.Message()):
		r.message(n, m.Mutable(field).Message(), at)
	default:
		if v := r.scalar(n, m, field, at); !at.unread {
			m.Set(field, v)
		}
	}
}

// oneOrMore reads a list of words. A single word may be written without the
// list.
func (r *reader) oneOrMore(n ast.Node, m protoreflect.Message, at *Place) {
	list := listOf(m.Descriptor())
	if _, isList := n.(*ast.SequenceNode); isList || list == nil || list.Kind() != protoreflect.StringKind {
		r.message(n, m, at)
		return
	}
	at.Items = []*Place{{Key: at.Key, Value: at.Value}}
	m.Mutable(list).List().Append(r.scalar(n, m, list, at))
}

func isValue(n ast.Node) bool {
	_, scalar := n.(ast.ScalarNode)
	return scalar && n.Type() != ast.NullType
}

// valueForList reports a single value in place of a list of texts.
func (r *reader) valueForList(n ast.Node, m protoreflect.Message, field protoreflect.FieldDescriptor, at *Place) {
	at.unread = true
	if r.refuseTyped(nodePosition(n), r.copiedAt) {
		return
	}
	text, meant := n.GetToken().Value, m.NewField(field)
	for _, entry := range entriesOf(text) {
		meant.List().Append(protoreflect.ValueOfString(entry))
	}
	r.refuse(RuleKind, nodePosition(n), fmt.Sprintf("found %s, expected a list, as [a, b]", english.Quote(text)), "write "+FormatField(field, meant))
	r.keep(guess{at: at, in: m, field: field, meant: []protoreflect.Value{meant}})
}

// wrongKind reports a value of the wrong kind, such as a list in place of a
// number.
func (r *reader) wrongKind(n ast.Node, want string) {
	if want == "text" && r.refuseTyped(nodePosition(n), r.addressAt) {
		return
	}
	fix := fmt.Sprintf("see %s for the shape of the file", r.Doc)
	var have string
	switch n := n.(type) {
	case *ast.NullNode:
		have, fix = "nothing", "write the value, or remove the key"
	case *ast.MappingNode, *ast.MappingValueNode:
		have = "a mapping"
	case *ast.SequenceNode:
		have = "a list"
	default:
		if r.refuseTyped(nodePosition(n), r.copiedAt) {
			return
		}
		have = english.Quote(n.GetToken().Value)
	}
	r.refuse(RuleKind, nodePosition(n), fmt.Sprintf("found %s, expected %s", have, want), fix)
}

// IsScalar reports whether a message is written as a single value, such as
// `10s` or `25%`.
func IsScalar(d protoreflect.MessageDescriptor) bool {
	return d.FullName() == durationName || d.FullName() == percentName
}

const (
	durationName = "google.protobuf.Duration"
	percentName  = "roster.v1.Percent"
)
