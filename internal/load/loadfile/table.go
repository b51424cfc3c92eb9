package loadfile

import (
	"bytes"
	"cmp"
	"encoding/csv"
	"errors"
	"io"
	"slices"
	"strings"
	"unicode"

	"roster/internal/slice"
	"roster/proto/english"
)

const (
	// maxTitleLines is how many lines may stand above the header.
	maxTitleLines = 100
	headerFix     = "begin the table with `time,service,metric,value`, or with a column for each series, as `time,imap sessions`"
)

// columns are those of a table with a row for each value.
var columns = []string{"time", "service", "metric", "value"}

// header is the line that names the columns.
type header struct {
	line      int
	separator rune
	names     []string
	// The field of each of these columns, or -1.
	time, service, metric, node int
	values                      []valueColumn
	// legends is nil unless the field metric has the names of whole series. It then caches their origins.
	legends map[string]origin
}

// valueColumn is a field with values. The other cells of a row complete its origin.
type valueColumn struct {
	at int
	origin
}

// newReader reads text with a separator. Spaces may stand before a quote.
func newReader(text io.Reader, separator rune) *csv.Reader {
	r := csv.NewReader(text)
	r.Comma, r.FieldsPerRecord, r.TrimLeadingSpace, r.ReuseRecord = separator, -1, separator != '\t', true
	return r
}

func trimmed(fields []string) []string {
	for i, field := range fields {
		fields[i] = strings.TrimSpace(field)
	}
	return fields
}

// findHeader prefers a header with all four columns, because a title can look like the other kind.
func findHeader(text *lines) (header, error) {
	var wide header
	var nearest *Error
	for line := 1; line <= maxTitleLines && text.Scan(); line++ {
		if jsonStart.Match(text.line()) {
			nearest = cmp.Or(nearest, fault(line, "delete the lines above it", "JSON begins here, after other text"))
		}
		for _, separator := range ",;\t|" {
			h := headerOf(text.line(), line, separator)
			switch missing := slice.Filter(columns, func(name string) bool { return h.index(name) < 0 }); {
			case len(missing) == 0:
				h.values = []valueColumn{{at: h.index("value")}}
				return h, h.checkNames()
			case h.time >= 0 && h.service < 0 && h.index("value") >= 0 && h.index("metric", "series") >= 0 && wide.legends == nil:
				h.metric, h.values, h.legends = h.index("metric", "series"), []valueColumn{{at: h.index("value")}}, map[string]origin{}
				wide = h
			case len(missing) <= 2:
				nearest = cmp.Or(nearest, fault(line, headerFix, "the header has no column %s", english.Or(missing)))
			case h.time >= 0 && wide.values == nil:
				h.values = h.seriesColumns()
				wide = h
			}
		}
	}
	if wide.values == nil {
		return wide, cmp.Or(nearest, fault(1, headerFix, "the file has no header with a column `time`"))
	}
	return wide, wide.checkNames()
}

func headerOf(text []byte, line int, separator rune) header {
	r := newReader(bytes.NewReader(text), separator)
	r.LazyQuotes = true
	fields, _ := r.Read() // an empty line has none
	h := header{line: line, separator: separator, names: trimmed(fields)}
	h.time, h.service, h.metric, h.node = h.index("time", "timestamp"), h.index("service"), h.index("metric"), h.index(nodeKeys...)
	return h
}

// index returns the field with the first of the names that the header has, or -1.
func (h header) index(names ...string) int {
	for _, name := range names {
		if at := slices.IndexFunc(h.names, func(field string) bool { return strings.EqualFold(field, name) }); at >= 0 {
			return at
		}
	}
	return -1
}

func (h header) checkNames() error {
	for at, name := range h.names {
		if name = strings.ToLower(name); slices.Contains(columns, name) && h.index(name) != at {
			return ambiguous(h.line, "delete or rename one", "two columns are named %s", name)
		}
	}
	return nil
}

// seriesColumns returns the columns of a table with one for each series.
func (h header) seriesColumns() (values []valueColumn) {
	for at, name := range h.names {
		if !slices.Contains([]int{h.time, h.service, h.metric, h.node}, at) && strings.ContainsFunc(name, unicode.IsLetter) {
			values = append(values, valueColumn{at, fromLegend(name)})
		}
	}
	return values
}

// readRows reads the rows below the header. It skips empty rows, and repeated headers.
func (h header) readRows(text *lines, take func(entry) error) error {
	for range h.line {
		text.Scan()
	}
	for r := newReader(text, h.separator); ; {
		fields, err := r.Read()
		switch bad, isBad := errors.AsType[*csv.ParseError](err); {
		case errors.Is(err, io.EOF):
			return nil
		case isBad:
			return fault(h.line+bad.StartLine, "put quotes only around whole cells", "the quotes of this row do not match")
		case err != nil:
			return fault(0, "export fewer series", "a line is longer than %d MiB", maxLine>>20)
		}
		if fields = trimmed(fields); cmp.Or(fields...) == "" || slices.Equal(fields, h.names) {
			continue
		}
		line, _ := r.FieldPos(0)
		if err := h.readRow(fields, h.line+line, take); err != nil {
			return err
		}
	}
}

func (h header) readRow(fields []string, line int, take func(entry) error) error {
	field := func(at int) string {
		if at < 0 || at >= len(fields) {
			return ""
		}
		return fields[at]
	}
	if err := h.checkLength(fields, line); err != nil {
		return err
	}
	for c, at := range []int{h.time, h.service, h.metric} {
		if at >= 0 && field(at) == "" {
			return fault(line, "fill it in, or delete the row", "the row has no %s", columns[c])
		}
	}
	for _, c := range h.values {
		o := originOf(cmp.Or(field(h.service), c.Service), cmp.Or(field(h.metric), c.Metric), cmp.Or(field(h.node), c.node))
		if h.legends != nil {
			o = h.fromLegend(field(h.metric), o.node)
		}
		if o.Metric == "" && strings.IndexFunc(field(c.at), unicode.IsLetter) == 0 && !strings.EqualFold(field(c.at), "NaN") {
			continue // a column of notes
		}
		if err := take(entry{o, cell{field(h.time), line}, cell{field(c.at), line}}); err != nil {
			return err
		}
	}
	return nil
}

// fromLegend returns the origin of a row of Grafana's "Series to rows".
func (h header) fromLegend(legend, node string) origin {
	o, known := h.legends[legend]
	if !known {
		o = fromLegend(legend)
		h.legends[legend] = o
	}
	o.node = cmp.Or(node, o.node)
	return o
}

func (h header) checkLength(fields []string, line int) error {
	last := h.values[len(h.values)-1].at
	if len(fields) <= last {
		return fault(line, "fill it in, or delete the row", "the row has fewer cells than the header")
	}
	for at, field := range fields {
		if field != "" && (at >= len(h.names) || h.names[at] == "" && at == last+1) {
			return fault(line, "if a number has a comma, put it in quotes or write it with a point", "the row has more cells than the header")
		}
	}
	return nil
}
