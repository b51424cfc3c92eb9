package jsonform

import (
	"encoding/base64"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf8"

	"google.golang.org/protobuf/reflect/protoreflect"

	"roster/proto/english"
	"roster/proto/enum"
)

type boolForm struct{ asInProtobuf }

func (boolForm) print(v protoreflect.Value) (any, error) { return v.Bool(), nil }

func (boolForm) expected(string) (kind, fix string) {
	return "a boolean", "write true or false, without quotes"
}

func (boolForm) schema() map[string]any { return map[string]any{"type": "boolean"} }

type stringForm struct{ asInProtobuf }

func (stringForm) print(v protoreflect.Value) (any, error) {
	if !utf8.ValidString(v.String()) {
		return nil, fmt.Errorf("%w: string %q is not UTF-8", ErrUnprintable, v.String())
	}
	return v.String(), nil
}

func (stringForm) expected(string) (kind, fix string) {
	return "a valid string", "write one text in double quotes"
}

func (stringForm) schema() map[string]any { return map[string]any{"type": "string"} }

// integerForm is a JSON number, also with 64 bits.
type integerForm struct {
	asInProtobuf
	bits   int
	signed bool
}

func (integerForm) print(v protoreflect.Value) (any, error) { return number(v.String()), nil }

func (f integerForm) expected(string) (kind, fix string) {
	kind = "a whole number in the range of this key"
	if f.signed {
		return kind, "write a number such as 3, without a fraction or a unit"
	}
	return kind, "write a number such as 3, without a sign, a fraction or a unit"
}

// schema gives unsigned numbers the format int64, since generators choose 32 bits for a format
// that they do not know. Roster's counters and indexes stay far below its limit.
func (f integerForm) schema() map[string]any {
	if f.signed {
		return map[string]any{"type": "integer", "format": "int" + strconv.Itoa(f.bits)}
	}
	return map[string]any{"type": "integer", "format": "int64", "minimum": 0}
}

type floatForm struct {
	asInProtobuf
	bits int
}

func (f floatForm) print(v protoreflect.Value) (any, error) {
	x := v.Float()
	if math.IsNaN(x) || math.IsInf(x, 0) {
		return nil, fmt.Errorf("%w: %v is not a number of JSON", ErrUnprintable, x)
	}
	format := byte('f')
	if a := math.Abs(x); a != 0 && (a < 1e-6 || a >= 1e21) {
		format = 'e'
	}
	return number(strconv.FormatFloat(x, format, -1, f.bits)), nil
}

func (floatForm) expected(string) (kind, fix string) {
	return "a number", "write a number such as 1.5"
}

func (floatForm) schema() map[string]any {
	return map[string]any{"type": "number", "format": "double"}
}

// enumForm is a word such as up, or unknown_7 for a number that this build does not know.
type enumForm struct{ enum protoreflect.EnumDescriptor }

func (f enumForm) print(v protoreflect.Value) (any, error) {
	return enum.WordOf(f.enum, v.Enum()), nil
}

func (f enumForm) read(printed []byte) (any, bool) {
	word, _ := stringIn(printed)
	for i := range f.enum.Values().Len() {
		if n := f.enum.Values().Get(i).Number(); word == enum.WordOf(f.enum, n) {
			return n, true
		}
	}
	// A newer build may know the number that an older one has printed as unknown.
	digits, unknown := strings.CutPrefix(word, "unknown_")
	n, err := strconv.ParseInt(digits, 10, 32)
	return n, unknown && err == nil
}

func (f enumForm) expected(text string) (kind, fix string) {
	var words []string
	for i := 1; i < f.enum.Values().Len(); i++ { // the first one means "not set"
		value := f.enum.Values().Get(i)
		word := enum.WordOf(f.enum, value.Number())
		if strings.EqualFold(text, word) || strings.EqualFold(text, string(value.Name())) {
			return "a known name", "write " + strconv.Quote(word)
		}
		words = append(words, strconv.Quote(word))
	}
	return "a known name", "write " + english.Or(words)
}

// schema leaves out unknown_7. With it, generators would make a union type of each enum.
func (f enumForm) schema() map[string]any {
	words := append([]string{enum.WordOf(f.enum, 0)}, enum.Words(f.enum)...)
	return map[string]any{"type": "string", "enum": words}
}

// bytesForm is the text itself if it is UTF-8, and otherwise base64 after a prefix.
type bytesForm struct{}

const base64Prefix = "base64:"

// likeBase64 matches text that has only the characters of base64, and blanks.
var likeBase64 = regexp.MustCompile(`^[A-Za-z0-9+/_=\s-]*$`)

func (bytesForm) print(v protoreflect.Value) (any, error) {
	if utf8.Valid(v.Bytes()) {
		return string(v.Bytes()), nil
	}
	return base64Prefix + base64.StdEncoding.EncodeToString(v.Bytes()), nil
}

// read refuses text that looks like base64. Protobuf has refused it too, so it is probably
// base64 that a script has cut or wrapped.
func (bytesForm) read(printed []byte) (any, bool) {
	text, ok := stringIn(printed)
	if !ok || likeBase64.MatchString(text) {
		return nil, false
	}
	if encoded, found := strings.CutPrefix(text, base64Prefix); found {
		decoded, err := base64.StdEncoding.DecodeString(encoded)
		return decoded, err == nil
	}
	return []byte(text), true
}

func (bytesForm) expected(text string) (kind, fix string) {
	if likeBase64.MatchString(strings.TrimPrefix(text, base64Prefix)) {
		return "valid base64", "send the text of the file itself, or the whole output of base64 -w0 in double quotes"
	}
	return "a text or base64", `send the text of the file as one string, or "base64:" and the output of base64 -w0`
}

func (bytesForm) schema() map[string]any {
	return map[string]any{
		"type": "string",
		"description": "Bytes: the text itself if it is UTF-8, otherwise `base64:` and their base64. " +
			"In a request, a text with only the characters of base64 is read as base64.",
	}
}
