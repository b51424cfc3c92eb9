package table

import (
	"regexp"
	"strings"
	"unicode/utf8"
)

// Width returns how many columns a text needs on a terminal. It counts each
// rune as one, and escape sequences as zero.
func Width(text string) int {
	return utf8.RuneCountInString(Plain(text))
}

// Plain returns a text without its colours.
func Plain(text string) string { return escape.ReplaceAllString(text, "") }

// Cut shortens a text to a width. It does not break escape sequences.
func Cut(text string, width int) string {
	if Width(text) <= width {
		return text
	}
	var out strings.Builder
	room, styled := width-1, false
	for _, next := range piece.FindAllString(text, -1) {
		if escape.MatchString(next) {
			styled = next != reset
		} else if room--; room < 0 {
			break
		}
		out.WriteString(next)
	}
	if width > 0 {
		out.WriteString("…")
	}
	if styled {
		out.WriteString(reset)
	}
	return out.String()
}

const reset = "\x1b[0m"

var (
	escape = regexp.MustCompile(`\x1b\[[^m]*m`)
	// piece matches an escape sequence, or else one character.
	piece = regexp.MustCompile(escape.String() + `|(?s:.)`)
	word  = regexp.MustCompile("(?:`[^`\n]+`|\\S)+")
)

// Words splits a text at spaces. A command in backquotes is one word, so that people can copy it.
func Words(text string) []string { return word.FindAllString(text, -1) }

// Wrap breaks a text at spaces into lines of a width. Longer words and commands are not
// broken.
func Wrap(text string, width int) []string { return Flow("", Words(text), " ", width) }

// Flow writes items after lead, with a gap between them. If an item does not fit
// into the width, it begins a new line, below the first item. 0 means one line.
func Flow(lead string, items []string, gap string, width int) []string {
	var lines []string
	line, indent := lead, strings.Repeat(" ", Width(lead))
	for i, item := range items {
		switch {
		case i == 0:
		case width > 0 && Width(line+gap+item) > width:
			lines, line = append(lines, line), indent
		default:
			line += gap
		}
		line += item
	}
	return append(lines, line)
}
