package table_test

import (
	"strings"
	"testing"

	"pgregory.net/rapid"

	"roster/cmd/internal/table"
	"roster/cmd/internal/terminal"
)

func TestColumnsAreAsWideAsTheirWidestCell(t *testing.T) {
	tab := table.New("NAME", ">COUNT", "WHY")
	tab.Row("a", "1", "short")
	tab.Row("größer", "100", "")
	tab.Row("東京", "2")
	tab.Row("b")
	want := "NAME    COUNT  WHY\n" +
		"a           1  short\n" +
		"größer    100\n" +
		"東京        2\n" +
		"b\n"
	if got := tab.String(); got != want {
		t.Errorf("drawn as\n%s\nnot\n%s", got, want)
	}
}

func TestColoursDoNotMoveColumns(t *testing.T) {
	plain, painted := table.New("A", "B"), table.New("A", "B")
	for _, p := range []struct {
		tab   *table.Table
		paint terminal.Paint
	}{{plain, terminal.Paint{}}, {painted, terminal.AlwaysPaint()}} {
		p.tab.Row(table.Paint(p.paint.Good, "up"), "x")
		p.tab.Row(table.Paint(p.paint.Bad, "suspect"), "y")
	}
	strip := strings.NewReplacer("\x1b[32m", "", "\x1b[31m", "", "\x1b[0m", "")
	if got, want := strip.Replace(painted.String()), plain.String(); got != want {
		t.Errorf("with colours\n%s\nwithout\n%s", got, want)
	}
}

func TestALongLastColumnIsWrappedUnderItself(t *testing.T) {
	tab := table.New("NODE", "WHY")
	tab.Width = 34
	tab.Row("node-1", "the pool wants one node more than it has")
	want := "NODE    WHY\n" +
		"node-1  the pool wants one node\n" +
		"        more than it has\n"
	if got := tab.String(); got != want {
		t.Errorf("drawn as\n%s\nnot\n%s", got, want)
	}
}

func TestAnEmptyTableWritesNothing(t *testing.T) {
	if got := table.New("A").String(); got != "" {
		t.Errorf("it wrote %q", got)
	}
}

func TestNothingCutIsWiderThanAsked(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		text := rapid.StringOf(rapid.SampledFrom([]rune("ab ä●…東"))).Draw(t, "text")
		if rapid.Bool().Draw(t, "painted") {
			text = terminal.AlwaysPaint().Good(text) + text
		}
		width := rapid.IntRange(1, 12).Draw(t, "width")
		cut := table.Cut(text, width)
		if table.Width(cut) > width {
			t.Fatalf("%q is %d wide, not %d", cut, table.Width(cut), width)
		}
		if table.Width(text) <= width && cut != text {
			t.Fatalf("%q fits and became %q", text, cut)
		}
		if strings.Contains(cut, "\x1b[32m") && !strings.Contains(cut, "\x1b[0m") {
			t.Fatalf("%q does not end its colour", cut)
		}
	})
}

func TestWrappingLosesNoWord(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		words := rapid.SliceOfN(rapid.StringMatching(`[a-z]{1,9}`), 0, 12).Draw(t, "words")
		width := rapid.IntRange(1, 30).Draw(t, "width")
		lines := table.Wrap(strings.Join(words, " "), width)
		if got := strings.Join(lines, " "); got != strings.Join(words, " ") {
			t.Fatalf("%q became %q", words, got)
		}
		for _, line := range lines {
			if len(line) > width && strings.Contains(line, " ") {
				t.Fatalf("%q is wider than %d and could be broken", line, width)
			}
		}
	})
}

func TestATableFitsItsWidthAndLosesNoWord(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		cell := rapid.StringMatching("([x-z]{1,30} |`[x-z]{9} [x-z]{18}` ){0,4}")
		tab := table.New("A", ">B", "C", "D")
		var cells []string
		for _, row := range rapid.SliceOfN(rapid.SliceOfN(cell, 4, 4), 1, 3).Draw(t, "rows") {
			tab.Row(row[0], row[1], row[2], row[3])
			cells = append(cells, row...)
		}
		tab.Width = rapid.IntRange(40, 120).Draw(t, "width")
		rest := tab.String()
		for line := range strings.SplitSeq(rest, "\n") {
			if table.Width(line) > tab.Width {
				t.Fatalf("this is too wide: %s", line)
			}
		}
		for _, word := range table.Words(strings.Join(cells, " ")) {
			var found bool
			if _, rest, found = strings.Cut(rest, word); !found {
				t.Fatalf("%s is lost:\n%s", word, tab)
			}
		}
	})
}
