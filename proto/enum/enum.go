// Package enum converts the values of protobuf enums to the words that files,
// the command line and JSON use. For example, NODE_STATE_UP is `up`.
// Its functions have no side effects.
package enum

import (
	"strconv"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"
)

// Word returns the word for a value: its name in lower case, without the prefix
// of the enum.
func Word(value protoreflect.Enum) string {
	return WordOf(value.Descriptor(), value.Number())
}

// WordOf is like Word, for a number. The result for the unknown number 7 is
// `unknown_7`.
func WordOf(d protoreflect.EnumDescriptor, n protoreflect.EnumNumber) string {
	value := d.Values().ByNumber(n)
	if value == nil {
		return "unknown_" + strconv.Itoa(int(n))
	}
	return strings.ToLower(strings.TrimPrefix(string(value.Name()), prefix(d)))
}

// Words returns the words of an enum in order. It omits the first one, which
// means that the value is not set.
func Words(d protoreflect.EnumDescriptor) []string {
	words := make([]string, 0, d.Values().Len()-1)
	for i := 1; i < d.Values().Len(); i++ {
		words = append(words, WordOf(d, d.Values().Get(i).Number()))
	}
	return words
}

// prefix returns the prefix of all values of an enum, such as NODE_STATE_. The
// first value is always the prefix and UNSPECIFIED.
func prefix(d protoreflect.EnumDescriptor) string {
	return strings.TrimSuffix(string(d.Values().Get(0).Name()), "UNSPECIFIED")
}
