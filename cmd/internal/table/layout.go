package table

import (
	"slices"
	"strings"
)

// columnGap is the space between two columns.
const columnGap = "  "

// narrowest is the least room in which the last column is wrapped beside the others.
const narrowest = 20

// String returns the table as text. It returns "" if there are no rows. If no
// column has a name, there is no header.
func (t *Table) String() string {
	if len(t.rows) == 0 {
		return ""
	}
	widths := t.fitted()
	var out strings.Builder
	if strings.Join(t.columns, "") != "" {
		var head []Styled
		for _, column := range t.columns {
			head = append(head, Styled{column, t.Head})
		}
		t.writeColumns(&out, widths, head)
	}
	for _, row := range t.rows {
		t.writeColumns(&out, widths, row)
		for i := len(widths); i < len(row); i++ {
			t.writeBelow(&out, t.columns[i], row[i])
		}
	}
	return out.String()
}

// widths returns the width of the widest cell of each column.
func (t *Table) widths() []int {
	widths := make([]int, len(t.columns))
	for i, column := range t.columns {
		widths[i] = Width(column)
		for _, row := range t.rows {
			widths[i] = max(widths[i], Width(row[i].text))
		}
	}
	return widths
}

// after returns where the column begins that follows some others.
func (t *Table) after(widths []int) int {
	start := Width(t.Indent)
	for _, width := range widths {
		start += width + len(columnGap)
	}
	return start
}

func (t *Table) fits(widths []int) bool {
	return t.Width == 0 || t.after(widths)-len(columnGap) <= t.Width
}

// fitted returns the widths of the first columns that have room beside each other. The last of them
// may have to be wrapped.
func (t *Table) fitted() []int {
	widths := t.widths()
	for !t.fits(widths) {
		last := len(widths) - 1
		room := t.Width - t.after(widths[:last])
		if last == 0 || t.canWrap(last, room) {
			widths[last] = room
			break
		}
		widths = widths[:last]
	}
	return widths
}

// canWrap reports whether a column is readable in some room, and each of its words and commands fits.
func (t *Table) canWrap(column, room int) bool {
	isTooLong := func(word string) bool { return Width(word) > room }
	for _, row := range t.rows {
		if slices.ContainsFunc(Words(row[column].text), isTooLong) {
			return false
		}
	}
	return room >= narrowest
}

// writeColumns writes as many cells of a row as there are widths.
func (t *Table) writeColumns(out *strings.Builder, widths []int, row []Styled) {
	last := len(widths) - 1
	lead := t.Indent
	for i := range last {
		lead += padded(row[i], widths[i], t.right[i]) + columnGap
	}
	parts := []string{row[last].text}
	if Width(row[last].text) > widths[last] {
		parts = Wrap(row[last].text, widths[last])
	}
	for _, part := range parts {
		line := lead + padded(Styled{part, row[last].style}, widths[last], t.right[last])
		out.WriteString(strings.TrimRight(line, " ") + "\n")
		lead = strings.Repeat(" ", Width(lead))
	}
}

// writeBelow writes a cell on lines of its own, after the name of its column.
func (t *Table) writeBelow(out *strings.Builder, column string, cell Styled) {
	if cell.text == "" || cell.text == "-" {
		return
	}
	lead := t.Indent + columnGap + columnGap
	if column != "" {
		lead += Styled{strings.ToLower(column) + ":", t.Head}.String() + " "
	}
	for _, part := range Wrap(cell.text, t.Width-Width(lead)) {
		out.WriteString(lead + Styled{part, cell.style}.String() + "\n")
		lead = strings.Repeat(" ", Width(lead))
	}
}

func padded(cell Styled, width int, right bool) string {
	spaces := strings.Repeat(" ", max(0, width-Width(cell.text)))
	if right {
		return spaces + cell.String()
	}
	return cell.String() + spaces
}
