package strictyaml

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/durationpb"

	"roster/proto/duration"
	"roster/proto/enum"
)

// Format writes a message as a file. Read turns the file back into an equal
// message. The file has only the fields that are set, in the order of the
// message.
func Format(m proto.Message) []byte {
	var b strings.Builder
	r := m.ProtoReflect()
	if list := listOf(r.Descriptor()); list != nil && list.Message() != nil {
		writeList(&b, r.Get(list).List(), "")
	} else if r.IsValid() {
		writeBlock(&b, r, "")
	}
	return []byte(b.String())
}

// writeBlock writes a message as a mapping with one key per line.
func writeBlock(b *strings.Builder, m protoreflect.Message, indent string) {
	for i, field := range setFields(m) {
		if i > 0 {
			b.WriteString(indent)
		}
		v := m.Get(field)
		switch {
		case field.IsList() && field.Kind() == protoreflect.MessageKind:
			fmt.Fprintf(b, "%s:\n", field.Name())
			writeList(b, v.List(), indent+"  ")
		case field.Message() != nil && !field.IsMap() && !IsScalar(field.Message()) && !isEmpty(v.Message()):
			fmt.Fprintf(b, "%s:\n%s  ", field.Name(), indent)
			writeBlock(b, v.Message(), indent+"  ")
		default:
			fmt.Fprintf(b, "%s: %s\n", field.Name(), FormatField(field, v))
		}
	}
}

// writeList writes messages as a list. Each entry begins on a new line.
func writeList(b *strings.Builder, entries protoreflect.List, indent string) {
	for i := range entries.Len() {
		b.WriteString(indent + "- ")
		switch m := entries.Get(i).Message(); {
		case listOf(m.Descriptor()) != nil:
			b.WriteString(FormatField(listOf(m.Descriptor()), m.Get(listOf(m.Descriptor()))) + "\n")
		case isEmpty(m):
			b.WriteString("{}\n")
		default:
			writeBlock(b, m, indent+"  ")
		}
	}
}

// setFields returns the fields of a message that are set, in the order of the
// schema.
func setFields(m protoreflect.Message) (set []protoreflect.FieldDescriptor) {
	fields := m.Descriptor().Fields()
	for i := range fields.Len() {
		if field := fields.Get(i); m.Has(field) {
			set = append(set, field)
		}
	}
	return set
}

func isEmpty(m protoreflect.Message) bool { return len(setFields(m)) == 0 }

// FormatField writes a field's value on one line.
func FormatField(field protoreflect.FieldDescriptor, v protoreflect.Value) string {
	switch {
	case field.IsMap():
		entries := make(map[string]string)
		for key, value := range v.Map().Range {
			entries[key.String()] = FormatValue(field.MapValue(), value)
		}
		parts := make([]string, 0, len(entries))
		for _, key := range slices.Sorted(maps.Keys(entries)) {
			parts = append(parts, Quote(key)+": "+entries[key])
		}
		return "{" + strings.Join(parts, ", ") + "}"
	case field.IsList():
		parts := make([]string, v.List().Len())
		for i := range parts {
			parts[i] = FormatValue(field, v.List().Get(i))
		}
		return "[" + strings.Join(parts, ", ") + "]"
	}
	return FormatValue(field, v)
}

// FormatValue writes a single value: that of a field, or one entry of a list or
// mapping.
func FormatValue(field protoreflect.FieldDescriptor, v protoreflect.Value) string {
	switch field.Kind() {
	case protoreflect.StringKind:
		return Quote(v.String())
	case protoreflect.DoubleKind:
		return strconv.FormatFloat(v.Float(), 'f', -1, 64)
	case protoreflect.EnumKind:
		if field.Enum().Values().ByNumber(v.Enum()) == nil {
			return strconv.Itoa(int(v.Enum()))
		}
		return Quote(hyphens(enum.WordOf(field.Enum(), v.Enum())))
	case protoreflect.MessageKind:
		return formatMessage(field, v.Message())
	}
	return v.String()
}

func formatMessage(field protoreflect.FieldDescriptor, m protoreflect.Message) string {
	if d, ok := m.Interface().(*durationpb.Duration); ok {
		return duration.Text(d.AsDuration())
	}
	if m.Descriptor().FullName() == percentName {
		return m.Get(m.Descriptor().Fields().ByName("value")).String() + "%"
	}
	list := listOf(m.Descriptor())
	if list == nil {
		return FormatInline(m)
	}
	values := m.Get(list).List()
	if field.ContainingMessage().IsMapEntry() && list.Kind() == protoreflect.StringKind && values.Len() == 1 {
		return Quote(values.Get(0).String()) // a single word may be written without the list
	}
	return FormatField(list, m.Get(list))
}

// FormatInline writes a message on one line, for lists of differences.
func FormatInline(m protoreflect.Message) string {
	var parts []string
	for _, field := range setFields(m) {
		parts = append(parts, string(field.Name())+": "+FormatField(field, m.Get(field)))
	}
	return "{" + strings.Join(parts, ", ") + "}"
}

// bareWord matches text that needs no quotes in any place of a file.
var bareWord = regexp.MustCompile(`^[A-Za-z0-9_./][A-Za-z0-9_./-]*$`)

// Quote writes text. It adds quotes if YAML could read the text as another
// type.
func Quote(text string) string {
	if bareWord.MatchString(text) && ambiguousType(text) == "" && text != "." && text != ".." && text != "..." {
		return text
	}
	var b strings.Builder
	b.WriteByte('"')
	for _, r := range text {
		switch {
		case r == '"' || r == '\\':
			b.WriteByte('\\')
			b.WriteRune(r)
		case r < ' ' || forbidden(r):
			fmt.Fprintf(&b, `\u%04x`, r)
		default:
			b.WriteRune(r)
		}
	}
	b.WriteByte('"')
	return b.String()
}
