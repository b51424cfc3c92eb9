package diagnosis

import (
	"unicode/utf8"

	"roster/proto/readable"
)

const lineGap = " … "

// OneLine returns a text as one printable line of at most so many bytes. It keeps the beginning, which says
// what was done, and the end, which has the cause. Apply must not use it, since stored logs cut texts at their end.
func OneLine(text string, most int) string {
	text = readable.Line(text, len(text))
	if len(text) <= most {
		return text
	}
	if most <= len(lineGap) {
		return lineEnd(text, most)
	}
	beginning := readable.Clip(text, (most-len(lineGap))*2/5)
	return beginning + lineGap + lineEnd(text, most-len(lineGap)-len(beginning))
}

// lineEnd returns the whole characters in the last bytes of a text.
func lineEnd(text string, most int) string {
	text = text[len(text)-max(most, 0):]
	for text != "" && !utf8.RuneStart(text[0]) {
		text = text[1:]
	}
	return text
}
