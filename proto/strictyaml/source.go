package strictyaml

import (
	"encoding/binary"
	"strings"
	"unicode/utf16"
)

// UTF8 returns a file's text as UTF-8. Some editors on Windows save files as
// UTF-16 with a byte order mark. All other text is returned unchanged.
func UTF8(text []byte) []byte {
	var order binary.ByteOrder
	switch {
	case len(text) < 2 || len(text)%2 != 0:
		return text
	case text[0] == 0xff && text[1] == 0xfe:
		order = binary.LittleEndian
	case text[0] == 0xfe && text[1] == 0xff:
		order = binary.BigEndian
	default:
		return text
	}
	units := make([]uint16, 0, len(text)/2-1)
	for i := 2; i < len(text); i += 2 {
		units = append(units, order.Uint16(text[i:]))
	}
	return []byte(string(utf16.Decode(units)))
}

// source is the name and the text of a file. Excerpts come from it.
type source struct {
	name string
	text string
}

func newSource(name string, text []byte) source {
	// Some editors write a byte order mark at the beginning. It is removed.
	return source{name: name, text: strings.TrimPrefix(string(UTF8(text)), "\ufeff")}
}

// line returns a line without its line break. Lines count from 1.
func (s source) line(number int) string {
	rest := s.text
	for range number - 1 {
		_, after, found := strings.Cut(rest, "\n")
		if !found {
			return ""
		}
		rest = after
	}
	text, _, _ := strings.Cut(rest, "\n")
	return strings.TrimSuffix(text, "\r")
}

// copied has characters that often come with text from a web page or a word
// processor. YAML takes them for parts of a word, so its own error message
// would name a wrong cause.
var copied = []struct{ text, what, fix string }{
	{"\u00a0", "a space (U+00A0) that YAML reads as a letter", "write an ordinary space"},
	{"\u3000", "a wide space (U+3000) that YAML reads as a letter", "write an ordinary space"},
	{"\uff1a", "a wide colon (U+FF1A) that YAML reads as a letter", "write an ordinary colon and a space"},
	{"```", "a code block mark, which is not part of the file", "remove the line"},
}

// copiedAt returns a fault if a line has such a character, or nil.
func (s source) copiedAt(at Position) *Error {
	text := s.line(at.Line)
	for _, c := range copied {
		if before, _, found := strings.Cut(text, c.text); found {
			return s.fault(RuleSyntax, Position{at.Line, len([]rune(before)) + 1}, "found "+c.what, c.fix)
		}
	}
	return nil
}
