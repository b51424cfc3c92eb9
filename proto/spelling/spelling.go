// Package spelling finds the word that a misspelt word was probably meant to
// be. Its functions have no side effects.
package spelling

import (
	"strings"
	"unicode/utf8"

	"github.com/hbollon/go-edlib"
)

// Alike reports whether two different names probably mean the same thing. It
// ignores upper and lower case, leading zeros of numbers, and a missing domain
// of a host name.
func Alike(a, b string) bool {
	x, y := plain(a), plain(b)
	shortX, domainX, fullX := strings.Cut(x, ".")
	shortY, domainY, fullY := strings.Cut(y, ".")
	return a != b && shortX == shortY && (domainX == domainY || !fullX || !fullY)
}

// plain returns a name in lower case, without leading zeros in its numbers.
func plain(name string) string {
	var b strings.Builder
	number := false
	name = strings.ToLower(name)
	for i, r := range name {
		digit := func(at int) bool { return at < len(name) && name[at] >= '0' && name[at] <= '9' }
		if r == '0' && !number && digit(i+1) {
			continue
		}
		number = digit(i)
		b.WriteRune(r)
	}
	return b.String()
}

// Nearest returns the candidate that a word was probably meant to be. That is
// one that is Alike, or one with at most two typing errors (one error in short
// words). It returns false if no candidate is close enough, or if the word is a
// candidate itself.
func Nearest(word string, candidates []string) (string, bool) {
	if utf8.RuneCountInString(word) > 40 {
		return "", false
	}
	for _, c := range candidates {
		if Alike(word, c) {
			return c, true
		}
	}
	best, bestDistance := "", 3
	for _, c := range candidates {
		limit := 2
		if min(len(word), len(c)) < 5 {
			limit = 1
		}
		// A typing error is a letter that is inserted, missing, replaced, or swapped with the next one.
		if d := edlib.OSADamerauLevenshteinDistance(word, c); d > 0 && d <= limit && d < bestDistance {
			best, bestDistance = c, d
		}
	}
	return best, best != ""
}
