package placement

import (
	"cmp"
	"slices"
	"strings"
)

// Compare orders ids as people do: node-2 comes before node-10. It compares runs of
// digits by value, and all else byte by byte. Ids that differ only in leading zeros are
// ordered by their bytes.
func Compare(a, b string) int {
	x, y := a, b
	for x != "" && y != "" {
		if digit(x[0]) && digit(y[0]) {
			p, q := number(x), number(y)
			if c := compareNumbers(x[:p], y[:q]); c != 0 {
				return c
			}
			x, y = x[p:], y[q:]
			continue
		}
		if x[0] != y[0] {
			return cmp.Compare(x[0], y[0])
		}
		x, y = x[1:], y[1:]
	}
	return cmp.Or(cmp.Compare(len(x), len(y)), strings.Compare(a, b))
}

func digit(c byte) bool { return c >= '0' && c <= '9' }

// number returns the length of the run of digits at the beginning of s.
func number(s string) int {
	n := 0
	for n < len(s) && digit(s[n]) {
		n++
	}
	return n
}

func compareNumbers(a, b string) int {
	a, b = strings.TrimLeft(a, "0"), strings.TrimLeft(b, "0")
	return cmp.Or(cmp.Compare(len(a), len(b)), strings.Compare(a, b))
}

// sorted sorts ids in place by Compare, and returns them.
func sorted(ids []string) []string {
	slices.SortFunc(ids, Compare)
	return ids
}

// falseFirst sorts false before true.
func falseFirst(a, b bool) int { return cmp.Compare(oneIf(a), oneIf(b)) }
