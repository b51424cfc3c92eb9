package view

import (
	"encoding/csv"
	"io"
	"iter"
	"slices"
	"strconv"
	"time"

	v1 "roster/proto/roster/v1"
)

// Chart says what the charts of `roster top` show.
type Chart struct {
	// Metric is empty if each row chooses its own.
	Metric string
	// Length is the time that a chart covers.
	Length time.Duration
}

// Fit returns a chart that is no longer than the history of a load, rounded up to a minute.
func (c Chart) Fit(load *v1.Load) Chart {
	if start := load.GetHistoryStartTime(); start != nil {
		known := max(1, load.GetTime().AsTime().Sub(start.AsTime()))
		c.Length = min(c.Length, (known + time.Minute - 1).Truncate(time.Minute))
	}
	return c
}

// bars are the heights of a chart, from 0 to the largest value.
var bars = []rune("▁▂▃▄▅▆▇█")

// point is the value of one step of a history.
type point struct {
	start time.Time
	step  time.Duration
	value float64
}

func pointsOf(s *v1.Series) iter.Seq[point] {
	return func(yield func(point) bool) {
		for _, span := range s.GetHistory() {
			step := span.GetStepDuration().AsDuration()
			for i, value := range span.GetValues() {
				if !yield(point{span.GetStartTime().AsTime().Add(time.Duration(i) * step), step, value}) {
					return
				}
			}
		}
	}
}

// draw returns the history of a series as a line of bars. Each has the largest value of its time,
// and the last one also the present value. A dot marks a time without a value.
func (c Chart) draw(s *v1.Series, load *v1.Load, width int) string {
	if s == nil {
		return ""
	}
	now := load.GetTime().AsTime()
	column := func(at time.Time) int {
		return width - 1 - int(min(float64(width), max(0, float64(now.Sub(at))/float64(c.Length)*float64(width))))
	}
	values := slices.Repeat([]float64{-1}, width)
	for p := range pointsOf(s) {
		// A long step may begin before the history does.
		for x := max(0, column(p.start), column(load.GetHistoryStartTime().AsTime())); x <= column(p.start.Add(p.step-1)); x++ {
			values[x] = max(values[x], p.value)
		}
	}
	if s.Value != nil {
		values[width-1] = max(values[width-1], s.GetValue())
	}
	line, peak := slices.Repeat([]rune{'·'}, width), slices.Max(values)
	for x, value := range values {
		if value > 0 {
			line[x] = bars[max(1, int(value/peak*float64(len(bars)-1)+0.5))]
		} else if value == 0 {
			line[x] = bars[0]
		}
	}
	return string(line)
}

// LoadCSV writes the history of each service, oldest first. A series without a history has one row
// with its present value.
func LoadCSV(w io.Writer, load *v1.Load) error {
	type row struct {
		point
		service, metric string
	}
	var rows []row
	for _, service := range load.GetServices() {
		for _, s := range service.GetSeries() {
			for p := range pointsOf(s) {
				rows = append(rows, row{p, service.GetService(), s.GetMetric()})
			}
			if len(s.GetHistory()) == 0 && s.Value != nil {
				rows = append(rows, row{point{start: load.GetTime().AsTime(), value: s.GetValue()}, service.GetService(), s.GetMetric()})
			}
		}
	}
	slices.SortStableFunc(rows, func(a, b row) int { return a.start.Compare(b.start) })
	records := [][]string{{"time", "service", "metric", "value"}}
	for _, r := range rows {
		records = append(records, []string{r.start.UTC().Format(time.RFC3339), r.service, r.metric, strconv.FormatFloat(r.value, 'f', -1, 64)})
	}
	return csv.NewWriter(w).WriteAll(records)
}
