package strictyaml

import (
	"errors"
	"strings"

	"roster/proto/textfile"
)

// source is the name and the text of a file. Excerpts come from it.
type source struct {
	name string
	text string
}

// decode returns the text of a file. Both must be within the limit: callers stop reading a file
// there, and the cluster stores the text.
func (c *Schema) decode(name string, file []byte) (source, *Error) {
	if len(file) >= MaxSize {
		return source{name: name}, c.tooLarge(name, len(file))
	}
	text, err := textfile.Decode(file)
	s := source{name: name, text: string(text)}
	if bad, is := errors.AsType[*textfile.Error](err); is {
		return s, s.fault(RuleCharacters, Position{bad.Line, bad.Column}, bad.Cause, textfile.Fix)
	}
	if len(text) >= MaxSize {
		return s, c.tooLarge(name, len(text))
	}
	return s, nil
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

// copiedBefore is like copiedAt for the last line with content above a position. Such a character
// can turn a key into the beginning of folded text, so that YAML fails only at the next key.
func (s source) copiedBefore(at Position) *Error {
	last, number := 0, 0
	for line := range strings.Lines(s.text) {
		if number++; number == at.Line {
			break
		}
		if content := strings.TrimSpace(line); content != "" && content[0] != '#' {
			last = number
		}
	}
	if last == 0 {
		return nil
	}
	return s.copiedAt(Position{last, 1})
}
