// Package table formats text in aligned columns. It must not know any message.
// Begin reading at Table. Only one goroutine may use a Table.
package table

import (
	"fmt"
	"slices"
	"strings"
)

// Table has rows below a header. Each column is as wide as its widest cell.
type Table struct {
	// Indent is written before each line.
	Indent string
	// Head colours the header. Nil means no colour.
	Head func(string) string
	// Width is the longest line. The last column is wrapped to fit. If that is not enough, the
	// last columns go below their rows. 0 means no limit.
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

// DropToFit removes some columns, in this order, until each row fits on one line.
func (t *Table) DropToFit(columns ...string) *Table {
	for _, column := range columns {
		if !t.fits(t.widths()) {
			t.Drop(column)
		}
	}
	return t
}
