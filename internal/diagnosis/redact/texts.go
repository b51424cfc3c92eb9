package redact

import (
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// IsSentence reports whether a string of a message is a text for people. Members decide by names, codes
// and keys, so those must stay as they are. Only the name of a store may have a space.
func IsSentence(field, text string) bool { return field != "store" && strings.Contains(text, " ") }

// Strings returns a message with each string changed. change also gets the name of the field, or the key
// in a map. Strings does not change m, and returns m itself if no string changes.
func Strings[M proto.Message](m M, change func(field, text string) string) M {
	changes := false
	walk(m.ProtoReflect(), func(field, text string) string {
		changes = changes || change(field, text) != text
		return text
	})
	if changes {
		m = proto.CloneOf(m)
		walk(m.ProtoReflect(), change)
	}
	return m
}

// Each calls see for each string of a message, with the arguments of the function in Strings.
func Each(m proto.Message, see func(field, text string)) {
	walk(m.ProtoReflect(), func(field, text string) string {
		see(field, text)
		return text
	})
}

// walk writes only the strings that change, so it can read a message that others share.
func walk(m protoreflect.Message, change func(field, text string) string) {
	visit := func(field string, v protoreflect.Value, set func(protoreflect.Value)) {
		switch was := v.Interface().(type) {
		case protoreflect.Message:
			walk(was, change)
		case string:
			if is := change(field, was); is != was {
				set(protoreflect.ValueOfString(is))
			}
		}
	}
	for f, v := range m.Range {
		switch {
		case f.IsMap():
			for key, entry := range v.Map().Range {
				visit(key.String(), entry, func(is protoreflect.Value) { v.Map().Set(key, is) })
			}
		case f.IsList():
			for i := range v.List().Len() {
				visit(f.TextName(), v.List().Get(i), func(is protoreflect.Value) { v.List().Set(i, is) })
			}
		default:
			visit(f.TextName(), v, func(is protoreflect.Value) { m.Set(f, is) })
		}
	}
}
