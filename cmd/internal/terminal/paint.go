package terminal

import (
	"io"
	"os"
)

// Paint colours text. The zero value does not.
type Paint struct {
	on bool
}

// PaintFor returns a Paint with colours if w is a terminal that supports them and
// NO_COLOR (https://no-color.org) is not set.
func PaintFor(w io.Writer) Paint {
	return Paint{on: Is(w) && os.Getenv("NO_COLOR") == "" && os.Getenv("TERM") != "dumb"}
}

// AlwaysPaint returns a Paint that always uses colours.
func AlwaysPaint() Paint { return Paint{on: true} }

func (p Paint) with(code, text string) string {
	if !p.on || text == "" {
		return text
	}
	return "\x1b[" + code + "m" + text + "\x1b[0m"
}

// Bold is for headings and first words.
func (p Paint) Bold(text string) string { return p.with("1", text) }

// Dim is for less important text.
func (p Paint) Dim(text string) string { return p.with("2", text) }

// Good is for a good state.
func (p Paint) Good(text string) string { return p.with("32", text) }

// Warn is for a temporary state or a shortage.
func (p Paint) Warn(text string) string { return p.with("33", text) }

// Bad is for a failure.
func (p Paint) Bad(text string) string { return p.with("31", text) }

// Note is for names that readers look for, such as the leader or a revision.
func (p Paint) Note(text string) string { return p.with("36", text) }

// Banner writes a short word with a coloured background. It is for the first
// word of a screen.
func (p Paint) Banner(style func(string) string, text string) string {
	if !p.on {
		return text
	}
	return style("\x1b[7m\x1b[1m " + text + " ")
}
