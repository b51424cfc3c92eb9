package strictyaml

import (
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"
	"google.golang.org/protobuf/reflect/protoreflect"

	"roster/proto/english"
)

// message reads a mapping whose keys are the fields of a message.
func (r *reader) message(n *yaml.Node, m protoreflect.Message, at *Place) {
	if list := listOf(m.Descriptor()); list != nil {
		r.field(n, m, list, at)
		return
	}
	fields := m.Descriptor().Fields()
	r.mapping(n, "a mapping of keys to values", at, func(key literal, value *yaml.Node, below *Place) {
		field := fields.ByName(protoreflect.Name(key.text))
		if field == nil {
			if !r.refuseTyped(key.at, r.commaAt) {
				r.unknownKey(m.Descriptor(), key, at)
			}
			return
		}
		// A key without any value is refused, since `check:` may mean `check: {}` or no check.
		if isNull(value) && !isBlank(value) {
			delete(at.Fields, key.text)
			return
		}
		if one := field.ContainingOneof(); one != nil && !one.IsSynthetic() {
			if other := m.WhichOneof(one); other != nil {
				fix := "keep one of " + strings.Join(fieldNames(one.Fields()), ", ")
				if isMerged := key.at.Line < n.Line; isMerged {
					fix = fmt.Sprintf("write `%s: null` in the %s in line %d, which gets this key through `<<`", key.text, r.partName(m.Descriptor()), n.Line)
				}
				r.refuse(RuleOneOf, key.at, fmt.Sprintf("%s and %s are both set, and a %s has exactly one %s", other.Name(), key.text, r.partName(m.Descriptor()), one.Name()), fix)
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
func (r *reader) mapping(n *yaml.Node, want string, at *Place, take func(key literal, value *yaml.Node, below *Place)) {
	if n.Kind != yaml.MappingNode {
		r.wrongKind(n, want)
		at.unread = true
		return
	}
	seen := make(map[string]Position)
	for entry := range slices.Chunk(n.Content, 2) {
		key, value := literalOf(entry[0]), entry[1]
		if entry[0].Kind != yaml.ScalarNode {
			r.refuse(RuleKind, key.at, "a key must be one word", fmt.Sprintf("see %s for the keys", r.Doc))
			continue
		}
		if name, rest, joined := strings.Cut(key.text, ":"); joined && !key.quoted && isBlank(value) {
			r.refuse(RuleSyntax, key.at, "YAML reads "+english.Quote(key.text)+" as one word", fmt.Sprintf("put a space after the colon: `%s: %s`", name, rest))
			continue
		}
		if first, dup := seen[key.text]; dup {
			r.refuse(RuleKeyOnce, key.at, fmt.Sprintf("the key %s is repeated; line %d has it first", english.Quote(key.text), first.Line), "keep one of them")
			continue
		}
		seen[key.text] = key.at
		below := &Place{Key: key.at, Value: nodePosition(value)}
		at.field(key.text, below)
		take(key, value, below)
	}
}

// list calls take for each entry of a list.
func (r *reader) list(n *yaml.Node, want string, at *Place, take func(entry *yaml.Node, below *Place)) {
	if n.Kind != yaml.SequenceNode {
		r.wrongKind(n, want)
		at.unread = true
		return
	}
	for _, entry := range n.Content {
		start := nodePosition(entry)
		below := &Place{Key: start, Value: start}
		at.Items = append(at.Items, below)
		take(entry, below)
	}
}

// field reads the value of a key into a field of the message.
func (r *reader) field(n *yaml.Node, m protoreflect.Message, field protoreflect.FieldDescriptor, at *Place) {
	switch {
	case field.IsMap():
		entries := m.Mutable(field).Map()
		r.mapping(n, "a mapping of names to values", at, func(key literal, value *yaml.Node, below *Place) {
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
		r.list(n, "a list: each entry begins with `- `", at, func(entry *yaml.Node, below *Place) {
			v := entries.NewElement()
			r.message(entry, v.Message(), below)
			entries.Append(v)
		})
	case field.IsList() && field.Kind() == protoreflect.StringKind && isValue(n):
		r.valueForList(n, m, field, at)
	case field.IsList():
		entries := m.Mutable(field).List()
		r.list(n, "a list, as [a, b]", at, func(entry *yaml.Node, below *Place) {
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
func (r *reader) oneOrMore(n *yaml.Node, m protoreflect.Message, at *Place) {
	list := listOf(m.Descriptor())
	if n.Kind == yaml.SequenceNode || list == nil || list.Kind() != protoreflect.StringKind {
		r.message(n, m, at)
		return
	}
	at.Items = []*Place{{Key: at.Key, Value: at.Value}}
	m.Mutable(list).List().Append(r.scalar(n, m, list, at))
}

func isValue(n *yaml.Node) bool { return n.Kind == yaml.ScalarNode && !isNull(n) }

// valueForList reports a single value in place of a list of texts.
func (r *reader) valueForList(n *yaml.Node, m protoreflect.Message, field protoreflect.FieldDescriptor, at *Place) {
	at.unread = true
	if r.refuseTyped(nodePosition(n), r.copiedAt) {
		return
	}
	text, meant := literalOf(n).text, m.NewField(field)
	for _, entry := range entriesOf(text) {
		meant.List().Append(protoreflect.ValueOfString(entry))
	}
	r.refuse(RuleKind, nodePosition(n), fmt.Sprintf("found %s, expected a list, as [a, b]", english.Quote(text)), "write "+FormatField(field, meant))
	r.keep(guess{at: at, in: m, field: field, meant: []protoreflect.Value{meant}})
}

// wrongKind reports a value of the wrong kind, such as a list in place of a
// number.
func (r *reader) wrongKind(n *yaml.Node, want string) {
	if want == "text" && r.refuseTyped(nodePosition(n), r.addressAt) {
		return
	}
	fix := fmt.Sprintf("see %s for the shape of the file", r.Doc)
	var have string
	switch {
	case isNull(n):
		have, fix = "nothing", "write the value, or remove this key or entry"
	case n.Kind == yaml.MappingNode:
		have = "a mapping"
	case n.Kind == yaml.SequenceNode:
		have = "a list"
	default:
		if r.refuseTyped(nodePosition(n), r.copiedAt) {
			return
		}
		have = english.Quote(literalOf(n).text)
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
