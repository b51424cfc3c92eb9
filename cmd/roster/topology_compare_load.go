package main

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"roster/internal/load/loadfile"
	"roster/internal/load/metric"
	"roster/internal/slice"
	"roster/proto/english"
	"roster/proto/readable"
	v1 "roster/proto/roster/v1"
)

// readPeaks returns the highest sessions and connections of each service in a file of recorded load.
func readPeaks(ctx context.Context, sh *shell, path string) ([]*v1.ServiceTotal, error) {
	name, source, err := readLoad(ctx, sh, path)
	if err != nil {
		return nil, err
	}
	load, err := loadfile.Parse(source, ctx.Err)
	if bad, isBad := errors.AsType[*loadfile.Error](err); isBad && bad.Line > 0 {
		return nil, fmt.Errorf("%s, line %d: %w", name, bad.Line, err)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	var peaks []*v1.ServiceTotal
	for _, series := range load.Series {
		if series.Service == "" || !slices.Contains(metric.OfClients(), series.Metric) {
			continue
		}
		peak := &v1.ServiceTotal{Service: readable.Line(series.Service, 63), Metric: series.Metric}
		for _, sample := range series.Samples {
			peak.Value = max(peak.GetValue(), sample.Value)
		}
		peaks = append(peaks, peak)
	}
	if len(peaks) == 0 {
		const shown = 8
		return nil, fmt.Errorf("%s: the file has no %s of a service, only %s\n  fix: name each column as `imap sessions`, or export `%s`",
			name, english.Or(metric.OfClients()), english.Some(slice.Map(load.Series, loadfile.Series.String), shown), loadfile.Query)
	}
	return peaks, nil
}
