// Package loadfile reads recorded load: CSV with a row for each value, as `roster top` exports it;
// CSV with a column for each series, as Grafana does; and the JSON of a range query to Prometheus.
// It refuses a file that could be read in two ways, or else says which one it took.
// It must not know what the load is used for.
//
// A file is read twice, so that no cell stays in memory. The first pass finds how it writes times and
// numbers, and the second one converts them. Begin reading at [Parse].
package loadfile

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"roster/proto/english"
	"roster/proto/readable"
)

// Limits of a file.
const (
	MaxBytes = 64 << 20
	MaxDays  = 100
	// maxOrigins counts a series once for each of its nodes.
	maxOrigins = 50_000
)

// Query is the query for Prometheus and Grafana that returns the totals.
const Query = "max by (service, metric) (roster_service_load)"

// Load is the content of a file. Its series are sorted by name, and each has at least one sample.
type Load struct {
	Start, End time.Time
	Series     []Series
	// DateGuess is nil if the file shows whether the day or the month comes first.
	DateGuess *DateGuess
}

// DateGuess says how a date such as 3/4/2026 was read. All dates of its file have the same order.
type DateGuess struct {
	// Written is the cell, in quotes.
	Written string
	Line    int
	// Other is the date with day and month exchanged.
	Date, Other time.Time
}

// Error is a fault in a file.
type Error struct {
	// Line counts from 1. It is 0 for a fault of the whole file, and in JSON.
	Line         int
	Message, Fix string
	// Ambiguous is true if the file could be read in two ways.
	Ambiguous bool
}

func (e *Error) Error() string { return e.Message + "\n  fix: " + e.Fix }

func fault(line int, fix, format string, args ...any) *Error {
	return &Error{Line: line, Message: fmt.Sprintf(format, args...), Fix: fix}
}

func ambiguous(line int, fix, format string, args ...any) *Error {
	return &Error{Line: line, Message: fmt.Sprintf(format, args...), Fix: fix, Ambiguous: true}
}

// quote shortens and cleans a cell for a message.
func quote(text string) string { return english.Quote(readable.Line(text, 60)) }

// cell is a time or a value as the file has it. Its zero value is no cell.
type cell struct {
	text string
	line int
}

// entry is one value of a file.
type entry struct {
	origin
	time, value cell
}

// format is a file whose kind is known.
type format struct {
	// each calls take for all entries, until it returns an error.
	each func(take func(entry) error) error
	// points is true if 9.100 has a decimal point, unless another cell shows that it has not.
	points bool
}

// Parse reads a file. Times without a zone are UTC. It calls stopped often, and returns the error of
// that call, if any. Each other error is an *Error.
func Parse(source []byte, stopped func() error) (*Load, error) {
	load, err := parse(source, stopped)
	if err := stopped(); err != nil {
		return nil, err
	}
	return load, err
}

func parse(source []byte, stopped func() error) (*Load, error) {
	f, err := formatOf(source, stopped)
	if err != nil {
		return nil, err
	}
	s, err := surveyOf(f)
	if err != nil {
		return nil, err
	}
	samples, err := s.samples()
	if err != nil {
		return nil, err
	}
	return s.load(samples)
}

// survey is the result of the first pass.
type survey struct {
	format
	timeOf    func(text string) time.Time
	notation  notation
	dateGuess *DateGuess
	counts    map[origin]int
}

func surveyOf(f format) (*survey, error) {
	s, times, numbers := &survey{format: f, counts: map[origin]int{}}, newTimeColumn(), &numberColumn{}
	err := f.each(func(e entry) error {
		if s.counts[e.origin]++; len(s.counts) > maxOrigins {
			return fault(e.value.line, "export the totals over all nodes", "the file has more than %d series", maxOrigins)
		}
		return cmp.Or(times.see(e.time), numbers.see(e.value))
	})
	if err != nil {
		return nil, err
	}
	order, err := times.order()
	if err != nil {
		return nil, err
	}
	s.timeOf = func(text string) time.Time { return times.read(text)[order] }
	s.dateGuess = times.guess(order)
	s.notation, err = numbers.notation(f.points)
	return s, err
}

// samples is the second pass. A blank cell becomes NaN.
func (s *survey) samples() (map[origin][]Sample, error) {
	all := make(map[origin][]Sample, len(s.counts))
	for o, count := range s.counts {
		all[o] = make([]Sample, 0, count)
	}
	err := s.each(func(e entry) error {
		value, ok := s.notation.read(e.value.text)
		if !ok {
			value = math.NaN()
		}
		all[e.origin] = append(all[e.origin], Sample{s.timeOf(e.time.text).UnixMilli(), value})
		return nil
	})
	return all, err
}

// lineOf reads the file again, and returns the last line of a series at a time.
func (s *survey) lineOf(name Name, at Sample) (line int) {
	_ = s.each(func(e entry) error { // only an interruption can fail now, and Parse reports it
		if e.Name == name && s.timeOf(e.time.text).UnixMilli() == at.Milli {
			line = e.time.line
		}
		return nil
	})
	return line
}

// load returns the totals. It refuses a file that spans no time, or too much.
func (s *survey) load(samples map[origin][]Sample) (*Load, error) {
	all, err := s.totals(samples)
	if err != nil {
		return nil, err
	}
	load := &Load{DateGuess: s.dateGuess}
	first, last, lastName := Sample{Milli: math.MaxInt64}, Sample{}, Name{}
	for _, series := range all {
		first.Milli = min(first.Milli, series.Samples[0].Milli)
		if series.Last().Milli > last.Milli {
			last, lastName = series.Last(), series.Name
		}
		known := slices.DeleteFunc(series.Samples, Sample.blank)
		series.Samples, series.blanks = known, len(known) < len(series.Samples)
		if len(known) > 0 {
			load.Series = append(load.Series, series)
		}
	}
	load.Start, load.End = first.Time(), last.Time()
	switch span := load.End.Sub(load.Start); {
	case len(load.Series) == 0:
		return nil, fault(0, "export a time in which the services had load", "the file has no values")
	case span == 0:
		return nil, fault(s.lineOf(lastName, last), "add a row with the time at which the load ends", "all rows have the same time")
	case span > MaxDays*24*time.Hour:
		return nil, fault(s.lineOf(lastName, last), "correct the date, or replay a shorter time", "%s is more than %d days after %s", last.when(), MaxDays, first.when())
	}
	return load, nil
}
