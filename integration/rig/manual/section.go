package manual

import (
	"math"
	"slices"
	"strings"
	"testing"
)

// Section returns the part of a page from a heading to the next heading of any level.
func (p Page) Section(t testing.TB, title string) Page {
	t.Helper()
	headings := slices.DeleteFunc(slices.Clone(p.Prose), func(l Line) bool { return !strings.HasPrefix(l.Text, "#") })
	at := slices.IndexFunc(headings, func(l Line) bool { return strings.TrimLeft(l.Text, "# ") == title })
	if at < 0 {
		t.Fatalf("%s has no heading %q", p.Path, title)
	}
	first, end := headings[at].Number, math.MaxInt
	if at+1 < len(headings) {
		end = headings[at+1].Number
	}
	outside := func(l Line) bool { return l.Number < first || l.Number >= end }
	return Page{
		Path:   p.Path,
		Prose:  slices.DeleteFunc(slices.Clone(p.Prose), outside),
		Blocks: slices.DeleteFunc(slices.Clone(p.Blocks), func(b Block) bool { return outside(b.Line) }),
	}
}
