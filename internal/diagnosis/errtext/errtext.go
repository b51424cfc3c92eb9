// Package errtext shortens the text of an error. It keeps the beginning, which says what was done, and
// the end, which has the cause. Apply must not use it, since released schemas cut texts at their end.
// The package is pure.
package errtext

import (
	"unicode/utf8"

	"roster/proto/readable"
)

const gap = " … "

// Line returns a text as one printable line of at most so many bytes.
func Line(text string, most int) string {
	text = readable.Line(text, len(text))
	if len(text) <= most {
		return text
	}
	if most <= len(gap) {
		return end(text, most)
	}
	beginning := readable.Clip(text, (most-len(gap))*2/5)
	return beginning + gap + end(text, most-len(gap)-len(beginning))
}

// end returns the whole characters in the last bytes of a text.
func end(text string, most int) string {
	text = text[len(text)-max(most, 0):]
	for text != "" && !utf8.RuneStart(text[0]) {
		text = text[1:]
	}
	return text
}
