// Package errtext shortens the text of an error. It keeps the beginning, which says what was done, and
// the end, which has the cause. Apply must not use it, since released schemas cut texts at their end.
package errtext

import (
	"strings"
	"unicode/utf8"

	"roster/proto/readable"
)

const (
	gap       = " … "
	beforeFix = "; fix: "
)

// Line returns a text as one printable line of at most so many bytes. If cause and fix are both
// long, the fix gets two thirds.
func Line(text string, most int) string {
	text = readable.Line(text, len(text))
	cause, fix, hasFix := strings.Cut(text, beforeFix)
	if !hasFix {
		return withoutMiddle(text, most)
	}
	fix = withoutMiddle(beforeFix+fix, max(most*2/3, most-len(cause)))
	return withoutMiddle(cause, most-len(fix)) + fix
}

func withoutMiddle(text string, most int) string {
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
