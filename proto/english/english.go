// Package english writes counts and lists as English text: `1 node`, `2 nodes`,
// `imap, jmap and webdav`. All messages to people use it, so that counts and
// lists always look the same. Its functions have no side effects.
package english

import (
	"fmt"
	"strconv"
	"strings"
)

// Integer is any integer type that a count may have.
type Integer interface {
	~int | ~int32 | ~int64 | ~uint | ~uint32 | ~uint64
}

// Count returns a number with its noun: `1 node`, `2 nodes`, `0 entries`.
func Count[N Integer](n N, noun string) string {
	return fmt.Sprintf("%d %s", n, Form(n, noun, Plural(noun)))
}

// Form returns one if n is 1, and more otherwise. Use it for verbs and
// irregular nouns: Form(n, "is", "are").
func Form[N Integer](n N, one, more string) string {
	if n == 1 {
		return one
	}
	return more
}

// Plural returns the plural of a regular noun.
func Plural(noun string) string {
	if stem, ok := strings.CutSuffix(noun, "y"); ok && stem != "" && !strings.ContainsAny(stem[len(stem)-1:], "aeiou") {
		return stem + "ies"
	}
	for _, end := range []string{"s", "x", "ch", "sh"} {
		if strings.HasSuffix(noun, end) {
			return noun + "es"
		}
	}
	return noun + "s"
}

// And joins words with commas and "and": `a`, `a and b`, `a, b and c`.
func And[S ~string](words []S) string { return join(words, " and ") }

// Or joins words with commas and "or": `a`, `a or b`, `a, b or c`.
func Or[S ~string](words []S) string { return join(words, " or ") }

func join[S ~string](words []S, last string) string {
	var b strings.Builder
	for i, word := range words {
		switch {
		case i == 0:
		case i == len(words)-1:
			b.WriteString(last)
		default:
			b.WriteString(", ")
		}
		b.WriteString(string(word))
	}
	return b.String()
}

// Some is like And, for lists that may be long. It names at most `most` words
// and counts the others: `a, b and 7 more`.
func Some(words []string, most int) string {
	if len(words) <= most {
		return And(words)
	}
	return fmt.Sprintf("%s and %d more", strings.Join(words[:most], ", "), len(words)-most)
}

// Quote returns text from a user in quotes, and shortens it if it is long.
func Quote(text string) string {
	const most = 60
	if runes := []rune(text); len(runes) > most {
		text = string(runes[:most]) + "…"
	}
	return strconv.Quote(text)
}

// Thousands puts commas between the thousands of a number in decimal digits: "9,100.5".
func Thousands(number string) string {
	whole, _, _ := strings.Cut(number, ".")
	for at := len(whole) - 3; at > 0; at -= 3 {
		number = number[:at] + "," + number[at:]
	}
	return number
}
