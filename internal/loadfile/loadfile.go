// Package loadfile reads recorded load: CSV with the columns time, service, metric and value, as
// `roster top` exports it and as spreadsheets save it. It refuses a file that could be read in two
// ways. It must not know what the load is used for. Begin reading at [Parse].
package loadfile

import (
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"
	utf "golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"roster/proto/english"
	"roster/proto/readable"
)

// Limits of a file.
const (
	MaxBytes = 64 << 20
	MaxDays  = 100
	// maxTitleLines is how many lines may stand above the header.
	maxTitleLines = 100
)

// Row is the total of a metric over all nodes with a service, from a moment on.
type Row struct {
	Time            time.Time
	Service, Metric string
	Value           float64
	Line            int
}

// Error is a fault in a file.
type Error struct {
	// Line counts from 1. It is 0 for a fault of the whole file.
	Line         int
	Message, Fix string
	// Ambiguous is true if the file could be read in two ways.
	Ambiguous bool
}

func (e *Error) Error() string { return e.Message + "\n  fix: " + e.Fix }

func fault(line int, fix, format string, args ...any) *Error {
	return &Error{Line: line, Message: fmt.Sprintf(format, args...), Fix: fix}
}

// quote shortens and cleans a cell for a message.
func quote(text string) string { return english.Quote(readable.Line(text, 60)) }

// cell is the text of one column in one line.
type cell struct {
	text string
	line int
}

var columns = []string{"time", "service", "metric", "value"}

const headerFix = "begin the table with the line `time,service,metric,value`"

// Parse returns the rows of a file in the order of their times. Times without a zone are UTC. The
// error is an *Error.
func Parse(source []byte) ([]Row, error) {
	text, err := decode(source)
	if err != nil {
		return nil, err
	}
	table, separator, err := readTable(text)
	if err != nil {
		return nil, err
	}
	times, err := readTimes(table[0])
	if err != nil {
		return nil, err
	}
	values, err := readNumbers(table[3], separator)
	if err != nil {
		return nil, err
	}
	rows := make([]Row, len(times))
	for i := range rows {
		rows[i] = Row{times[i], strings.ToLower(table[1][i].text), strings.ToLower(table[2][i].text), values[i], table[0][i].line}
	}
	slices.SortStableFunc(rows, func(a, b Row) int { return a.Time.Compare(b.Time) })
	return rows, check(rows)
}

// decode returns a file as UTF-8 with plain line ends.
func decode(source []byte) (string, error) {
	switch {
	case len(source) > MaxBytes:
		return "", fault(0, "export a shorter time, or fewer metrics", "the file is larger than %d MiB", MaxBytes>>20)
	case bytes.HasPrefix(source, []byte("PK\x03\x04")), bytes.HasPrefix(source, []byte("\xd0\xcf\x11\xe0")):
		return "", fault(0, "save it as CSV", "this is a workbook")
	}
	fallback := utf.UTF8.NewDecoder()
	if !utf8.Valid(source) {
		fallback = charmap.Windows1252.NewDecoder()
	}
	if len(source) > 1 && source[0] != 0 && source[1] == 0 {
		fallback = utf.UTF16(utf.LittleEndian, utf.IgnoreBOM).NewDecoder()
	} else if len(source) > 1 && source[0] == 0 {
		fallback = utf.UTF16(utf.BigEndian, utf.IgnoreBOM).NewDecoder()
	}
	decoded, _, err := transform.Bytes(utf.BOMOverride(fallback), source)
	if err != nil {
		return "", fault(0, "save it as CSV in UTF-8", "the file is not text")
	}
	return strings.NewReplacer("\r\n", "\n", "\r", "\n", "\ufeff", "", "\x1a", "").Replace(string(decoded)), nil
}

// newReader reads text with a separator. Spaces may stand before a quote.
func newReader(text string, separator rune) *csv.Reader {
	r := csv.NewReader(strings.NewReader(text))
	r.Comma, r.FieldsPerRecord, r.TrimLeadingSpace = separator, -1, separator != '\t'
	return r
}

// header is the line that names the columns.
type header struct {
	line      int
	separator rune
	at        [4]int // the field of each column
	names     []string
}

// findHeader returns the header, and the text after it.
func findHeader(text string) (h header, rest string, err error) {
	var nearest *Error
	for rest, h.line = text, 1; rest != "" && h.line <= maxTitleLines; h.line++ {
		var line string
		line, rest, _ = strings.Cut(rest, "\n")
		for _, h.separator = range ",;\t|" {
			fields, _ := newReader(line, h.separator).Read() // a title may have any quotes
			h.names = trimmed(fields)
			var missing []string
			for c, name := range columns {
				is := func(field string) bool { return strings.EqualFold(field, name) }
				if h.at[c] = slices.IndexFunc(h.names, is); h.at[c] < 0 {
					missing = append(missing, name)
				} else if slices.ContainsFunc(h.names[h.at[c]+1:], is) {
					return h, "", &Error{Line: h.line, Message: "two columns are named " + name, Fix: "delete or rename one", Ambiguous: true}
				}
			}
			if len(missing) == 0 {
				return h, rest, nil
			}
			if len(missing) <= 2 && nearest == nil {
				nearest = fault(h.line, headerFix, "the header has no column %s", english.Or(missing))
			}
		}
	}
	if nearest == nil {
		nearest = fault(1, headerFix, "the file has no header")
	}
	return h, "", nearest
}

func trimmed(fields []string) []string {
	for i, field := range fields {
		fields[i] = strings.TrimFunc(field, unicode.IsSpace)
	}
	return fields
}

// readTable returns the cells of the four columns. It skips empty rows, and repeated headers.
func readTable(text string) (table [4][]cell, separator rune, err error) {
	h, rest, err := findHeader(text)
	if err != nil {
		return table, 0, err
	}
	for r := newReader(rest, h.separator); ; {
		fields, err := r.Read()
		if errors.Is(err, io.EOF) {
			break
		}
		if bad, ok := errors.AsType[*csv.ParseError](err); ok {
			return table, 0, fault(h.line+bad.StartLine, "put quotes only around whole cells", "the quotes of this row do not match")
		}
		line, _ := r.FieldPos(0)
		line += h.line
		if fields = trimmed(fields); strings.Join(fields, "") == "" || slices.Equal(fields, h.names) {
			continue
		}
		for at, field := range fields {
			if field != "" && (at >= len(h.names) || h.names[at] == "" && at == h.at[3]+1) {
				return table, 0, fault(line, "if a number has a comma, put it in quotes or write it with a point", "the row has more cells than the header")
			}
		}
		for c, at := range h.at {
			if at >= len(fields) || fields[at] == "" {
				return table, 0, fault(line, "fill it in, or delete the row", "the row has no %s", columns[c])
			}
			table[c] = append(table[c], cell{fields[at], line})
		}
	}
	if len(table[0]) == 0 {
		return table, 0, fault(h.line, "add rows such as `2026-01-05T08:00:00Z,imap,sessions,9100`", "the file has no rows below its header")
	}
	return table, h.separator, nil
}

// check refuses sorted rows that contradict each other, or span no time or too much.
func check(rows []Row) error {
	first, last := rows[0], rows[len(rows)-1]
	switch span := last.Time.Sub(first.Time); {
	case span == 0:
		return fault(last.Line, "add a row with the time at which the load ends", "all rows have the same time")
	case span > MaxDays*24*time.Hour:
		return fault(last.Line, "correct the date, or replay a shorter time", "this row is more than %d days after line %d", MaxDays, first.Line)
	}
	newest := map[[2]string]Row{}
	for _, row := range rows {
		key := [2]string{row.Service, row.Metric}
		if was, there := newest[key]; there && was.Time.Equal(row.Time) && was.Value != row.Value {
			e := fault(row.Line, "keep one row with the total over all nodes; write times with their seconds, and in UTC if clocks were set back",
				"line %d has another value for %s of %s at the same time", was.Line, quote(row.Metric), quote(row.Service))
			e.Ambiguous = true
			return e
		}
		newest[key] = row
	}
	return nil
}
