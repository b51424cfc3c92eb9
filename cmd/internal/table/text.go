package table

import (
	"regexp"
	"strings"

	"github.com/charmbracelet/x/ansi"
)

// Width returns how many columns a text needs on a terminal. Colours need none, and a wide
// character needs two.
func Width(text string) int { return ansi.StringWidth(text) }

// Plain returns a text without its colours.
func Plain(text string) string { return ansi.Strip(text) }

// Cut shortens a text to a width. It keeps the escape sequences that end its colours.
func Cut(text string, width int) string { return ansi.Truncate(text, width, "…") }

var word = regexp.MustCompile("(?:`[^`\n]+`|\\S)+")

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
