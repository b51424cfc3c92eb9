// Package readable makes text from another host safe to print, such as the output of a
// daemon or a message of an agent. Raw text could clear a terminal, print a false OK in
// green, reverse the order of letters, or fill a screen. The package has no state. Its
// functions are safe for concurrent use.
package readable

import (
	"strings"
	"unicode/utf8"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// unprintable lists the characters that control a terminal, change the order of
// letters, are invisible, or look like a plain space. The list is fixed: the tables of
// Go's unicode package grow, and members of different builds must store the same text.
var unprintable = [][2]rune{
	{0x00, 0x1F}, {0x7F, 0xA0}, {0xAD, 0xAD}, {0x61C, 0x61C}, {0x1680, 0x1680}, {0x180E, 0x180E},
	{0x2000, 0x200F}, {0x2028, 0x202F}, {0x205F, 0x206F}, {0x3000, 0x3000}, {0xFEFF, 0xFEFF}, {0xFFF9, 0xFFFB},
	{0xE0000, 0xE007F},
}

// Printable reports whether a character may be printed unchanged.
func Printable(r rune) bool {
	for _, span := range unprintable {
		if r <= span[1] {
			return r < span[0]
		}
	}
	return true
}

// Line returns a text as one line of at most most bytes. A space replaces each
// unprintable character.
func Line(text string, most int) string {
	return Clip(clean(text, ""), most)
}

// Text returns a text that keeps its line breaks and tabs. A space replaces each other
// unprintable character.
func Text(text string) string { return clean(text, "\n\t") }

func clean(text, keep string) string {
	return strings.Map(func(r rune) rune {
		if Printable(r) || strings.ContainsRune(keep, r) {
			return r
		}
		return ' '
	}, strings.ToValidUTF8(text, " "))
}

// Clip returns the beginning of a text, at most most bytes. It does not cut
// within a character.
func Clip(text string, most int) string {
	if len(text) <= most {
		return text
	}
	for most > 0 && !utf8.RuneStart(text[most]) {
		most--
	}
	return text[:most]
}

// Message applies Text to every string in a message.
func Message(m proto.Message) { message(m.ProtoReflect()) }

func message(m protoreflect.Message) {
	for f, v := range m.Range {
		switch {
		case f.IsMap():
			entries(f, v.Map())
		case f.IsList():
			for i := range v.List().Len() {
				if changed, ok := value(f, v.List().Get(i)); ok {
					v.List().Set(i, changed)
				}
			}
		default:
			if changed, ok := value(f, v); ok {
				m.Set(f, changed)
			}
		}
	}
}

func entries(f protoreflect.FieldDescriptor, m protoreflect.Map) {
	type entry struct {
		was, is protoreflect.MapKey
		value   protoreflect.Value
	}
	var changed []entry
	for k, v := range m.Range {
		v, other := value(f.MapValue(), v)
		key, renamed := value(f.MapKey(), k.Value())
		if other || renamed {
			changed = append(changed, entry{k, key.MapKey(), v})
		}
	}
	for _, e := range changed {
		m.Clear(e.was)
		m.Set(e.is, e.value)
	}
}

// value cleans one value, and reports whether that changed it.
func value(f protoreflect.FieldDescriptor, v protoreflect.Value) (clean protoreflect.Value, changed bool) {
	switch f.Kind() {
	case protoreflect.MessageKind, protoreflect.GroupKind:
		message(v.Message())
	case protoreflect.StringKind:
		if text := Text(v.String()); text != v.String() {
			return protoreflect.ValueOfString(text), true
		}
	}
	return v, false
}
