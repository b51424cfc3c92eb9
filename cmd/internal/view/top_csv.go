package view

import (
	"encoding/csv"
	"io"
	"slices"
	"strconv"
	"time"

	v1 "roster/proto/roster/v1"
)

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
