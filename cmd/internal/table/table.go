// Package table formats text in aligned columns. It must not know any message.
// Begin reading at Table. Only one goroutine may use a Table.
package table

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"
)

// columnGap is the space between two columns.
const columnGap = "  "

// narrowest is the least room in which the last column is wrapped beside the others.
const narrowest = 20

// Table has rows below a header. Each column is as wide as its widest cell.
type Table struct {
	// Indent is written before each line.
	Indent string
	// Head colours the header. Nil means no colour.
	Head func(string) string
	// Width is the longest line. The last column is wrapped to fit. 0 means no
	// limit.
	Width int

	columns []string
	right   []bool
	rows    [][]Styled
}

// Styled is a text with a colour. The colour does not count for the width.
type Styled struct {
	text  string
	style func(string) string
}

// Paint returns a cell with a style. Nil means no colour.
func Paint(style func(string) string, value any) Styled {
	return Styled{text: fmt.Sprint(value), style: style}
}

// String returns the text with its colour.
func (s Styled) String() string {
	if s.style == nil || s.text == "" {
		return s.text
	}
	return s.style(s.text)
}

// New returns a table with these columns. If a name begins with `>`, the column
// is aligned to the right, for numbers.
func New(columns ...string) *Table {
	t := &Table{}
	for _, column := range columns {
		name, right := strings.CutPrefix(column, ">")
		t.columns = append(t.columns, name)
		t.right = append(t.right, right)
	}
	return t
}

// Row adds a row. A cell is a Styled, or any value without a colour. Missing
// cells are empty.
func (t *Table) Row(cells ...any) {
	row := make([]Styled, len(t.columns))
	for i, value := range cells {
		styled, ok := value.(Styled)
		if !ok {
			styled = Paint(nil, value)
		}
		row[i] = styled
	}
	t.rows = append(t.rows, row)
}

// Drop removes columns.
func (t *Table) Drop(columns ...string) *Table {
	for _, column := range columns {
		i := slices.Index(t.columns, column)
		t.columns, t.right = slices.Delete(t.columns, i, i+1), slices.Delete(t.right, i, i+1)
		for r := range t.rows {
			t.rows[r] = slices.Delete(t.rows[r], i, i+1)
		}
	}
	return t
}

// DropIfSame removes a column if all rows have the same text in it.
func (t *Table) DropIfSame(column string) *Table {
	i := slices.Index(t.columns, column)
	if slices.ContainsFunc(t.rows, func(row []Styled) bool { return row[i].text != t.rows[0][i].text }) {
		return t
	}
	return t.Drop(column)
}

// String returns the table as text. It returns "" if there are no rows. If no
// column has a name, there is no header.
func (t *Table) String() string {
	if len(t.rows) == 0 {
		return ""
	}
	widths := make([]int, len(t.columns))
	head := make([]Styled, len(t.columns))
	for i, column := range t.columns {
		head[i] = Styled{column, t.Head}
		widths[i] = Width(column)
		for _, row := range t.rows {
			widths[i] = max(widths[i], Width(row[i].text))
		}
	}
	var out strings.Builder
	if strings.Join(t.columns, "") != "" {
		t.line(&out, widths, head)
	}
	for _, row := range t.rows {
		t.line(&out, widths, row)
	}
	return out.String()
}

func (t *Table) line(out *strings.Builder, widths []int, row []Styled) {
	last := len(row) - 1
	before := Width(t.Indent)
	for i := range last {
		before += widths[i] + len(columnGap)
	}
	parts := []string{row[last].text}
	switch {
	case t.Width == 0:
	case t.Width-before >= narrowest:
		parts = Wrap(row[last].text, t.Width-before)
	case Width(row[last].text) > narrowest: // it goes below its row
		before = Width(t.Indent) + 2*len(columnGap)
		parts = append([]string{""}, Wrap(row[last].text, t.Width-before)...)
	}

	var line strings.Builder
	line.WriteString(t.Indent)
	for i := range last {
		t.pad(&line, row[i], widths[i], t.right[i])
		line.WriteString(columnGap)
	}
	for n, part := range parts {
		if n > 0 {
			line.WriteString(strings.Repeat(" ", before))
		}
		t.pad(&line, Styled{part, row[last].style}, widths[last], t.right[last])
		out.WriteString(strings.TrimRight(line.String(), " "))
		out.WriteByte('\n')
		line.Reset()
	}
}

func (t *Table) pad(line *strings.Builder, c Styled, width int, right bool) {
	spaces := strings.Repeat(" ", max(0, width-Width(c.text)))
	if right {
		line.WriteString(spaces + c.String())
	} else {
		line.WriteString(c.String() + spaces)
	}
}

// Width returns how many columns a text needs on a terminal. It counts each
// rune as one, and escape sequences as zero.
func Width(text string) int {
	return utf8.RuneCountInString(escape.ReplaceAllString(text, ""))
}

// Cut shortens a text to a width. It does not break escape sequences.
func Cut(text string, width int) string {
	if Width(text) <= width {
		return text
	}
	var out strings.Builder
	room, styled := width-1, false
	for _, next := range piece.FindAllString(text, -1) {
		if escape.MatchString(next) {
			styled = next != reset
		} else if room--; room < 0 {
			break
		}
		out.WriteString(next)
	}
	if width > 0 {
		out.WriteString("…")
	}
	if styled {
		out.WriteString(reset)
	}
	return out.String()
}

const reset = "\x1b[0m"

var (
	escape = regexp.MustCompile(`\x1b\[[^m]*m`)
	// piece matches an escape sequence, or else one character.
	piece = regexp.MustCompile(escape.String() + `|(?s:.)`)
	word  = regexp.MustCompile("(?:`[^`\n]+`|\\S)+")
)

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
