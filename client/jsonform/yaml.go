package jsonform

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"unicode"

	"google.golang.org/protobuf/proto"
)

// MarshalYAML writes the same form as YAML, with a line end. A string has no quotes
// only if every YAML reader, old or new, reads it as a string. Text with several lines,
// such as a topology file, becomes a literal block.
func MarshalYAML(m proto.Message) ([]byte, error) {
	t, err := treeOf(m)
	if err != nil {
		return nil, err
	}
	if nested(t) {
		return appendBlock(nil, t, "", false), nil
	}
	return append(appendInline(nil, t, ""), '\n'), nil
}

// appendBlock writes the lines of a nested value, each after the indent. started means that the
// indent of the first line is already written, for example after the dash of a list.
func appendBlock(b []byte, v any, indent string, started bool) []byte {
	switch v := v.(type) {
	case object:
		for i, f := range v {
			if i > 0 || !started {
				b = append(b, indent...)
			}
			b = append(appendText(b, f.key, ""), ':')
			b = appendUnder(b, f.value, indent)
		}
		return b
	case []any:
		for i, e := range v {
			if i > 0 || !started {
				b = append(b, indent...)
			}
			b = append(b, "- "...)
			if nested(e) {
				b = appendBlock(b, e, indent+"  ", true)
			} else {
				b = append(appendInline(b, e, indent), '\n')
			}
		}
		return b
	}
	panic(fmt.Sprintf("jsonform: %T is not a block", v))
}

// appendUnder writes a value after its key and the colon.
func appendUnder(b []byte, v any, indent string) []byte {
	if nested(v) {
		return appendBlock(append(b, '\n'), v, indent+"  ", false)
	}
	return append(appendInline(append(b, ' '), v, indent), '\n')
}

// nested reports whether a value needs lines of its own.
func nested(v any) bool {
	switch v := v.(type) {
	case object:
		return len(v) > 0
	case []any:
		return len(v) > 0
	}
	return false
}

// appendInline writes a value that begins on the line of its key or dash.
func appendInline(b []byte, v any, indent string) []byte {
	switch v := v.(type) {
	case string:
		return appendText(b, v, indent+"  ")
	case nil:
		return append(b, "null"...)
	case object:
		return append(b, "{}"...)
	case []any:
		return append(b, "[]"...)
	}
	return fmt.Append(b, v)
}

var (
	// bare matches strings that need no quotes. Their first character shows that they are
	// not a number, a date or a sign.
	bare = regexp.MustCompile(`^[A-Za-z_/]([A-Za-z0-9_./@%+=,()~ -]|:[A-Za-z0-9_./@+-])*$`)
	// amount matches a percentage, such as 25%, or a duration.
	amount = regexp.MustCompile(`^([0-9]+%|-?([0-9]+(\.[0-9]+)?(h|m|s|ms|µs|ns))+)$`)
	// word matches words that some YAML readers do not read as a string.
	word = regexp.MustCompile(`^(?i:y|n|yes|no|on|off|true|false|null|nan|inf)$`)
)

// appendText writes a string. The lines of a literal block go after the indent. If the
// indent is empty, the string never becomes a literal block.
func appendText(b []byte, s, indent string) []byte {
	switch {
	case amount.MatchString(s), bare.MatchString(s) && !word.MatchString(s) && !strings.HasSuffix(s, " "):
		return append(b, s...)
	case indent != "" && literal(s):
		b = append(b, '|')
		body, ended := strings.CutSuffix(s, "\n")
		if !ended {
			b = append(b, '-')
		}
		for line := range strings.SplitSeq(body, "\n") {
			b = append(b, '\n')
			if line != "" {
				b = append(append(b, indent...), line...)
			}
		}
		return b
	}
	return strconv.AppendQuote(b, s) // YAML has all of Go's escapes
}

// literal reports whether a string can be a literal block. It needs several lines and
// only printable characters. The first and the last line must not be empty. The text
// must not begin with a blank, and no line may end with one.
func literal(s string) bool {
	body := strings.TrimSuffix(s, "\n")
	if !strings.Contains(s, "\n") || body == "" || strings.HasSuffix(body, "\n") || strings.ContainsAny(body[:1], " \t\n") {
		return false
	}
	for line := range strings.SplitSeq(body, "\n") {
		if strings.HasSuffix(line, " ") || strings.HasSuffix(line, "\t") {
			return false // some readers remove the blank
		}
	}
	return !strings.ContainsFunc(body, func(r rune) bool { return r != '\n' && !unicode.IsPrint(r) })
}
