package replay

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"roster/internal/load/loadfile"
	"roster/internal/load/metric"
	"roster/internal/slice"
	"roster/proto/english"
	"roster/proto/readable"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/proto/spelling"
)

// namesShown is how many names of a file a message lists.
const namesShown = 8

// follows reports whether the size of a pool follows a series.
func follows(pool *v1.Pool, name loadfile.Name) bool {
	return pool.GetScale().GetMetric() == name.Metric && slices.Contains(pool.GetServices(), name.Service)
}

// followed returns the series that the pools follow, and a notice for each doubt about them.
func followed(load *loadfile.Load, top *v1.Topology, pools []*v1.Pool) (used []loadfile.Series, notices []*v1.Reason, err error) {
	all, notices, err := withMetrics(load.Series, pools)
	if err != nil {
		return nil, nil, err
	}
	if guess := load.DateGuess; guess != nil {
		const layout = "2 January 2006"
		notices = append(notices, reasons.New(reasons.ReplayReadsDate, "written", guess.Written, "line", reasons.Number(guess.Line),
			"date", guess.Date.Format(layout), "other", guess.Other.Format(layout)))
	}
	var unused []loadfile.Series
	for _, s := range all {
		if slices.ContainsFunc(pools, func(p *v1.Pool) bool { return follows(p, s.Name) }) {
			used = append(used, s)
		} else {
			unused = append(unused, s)
		}
	}
	if len(used) == 0 {
		wanted := loadfile.Name{Service: pools[0].GetServices()[0], Metric: pools[0].GetScale().GetMetric()}
		return nil, nil, fmt.Errorf("%w; pool %s follows %s, and the file has %s", ErrNoRows, pools[0].GetName(), wanted, english.Some(slice.Map(all, loadfile.Series.String), namesShown))
	}
	for _, s := range used {
		if at := slices.IndexFunc(unused, func(other loadfile.Series) bool { return respelled(top, s, other) }); at >= 0 {
			return nil, nil, &loadfile.Error{
				Message: fmt.Sprintf("%s seems to be spelled %s from %s on", s.Name, unused[at].Name, timeText(unused[at].Samples[0].Time())),
				Fix:     "use one name in the whole file, or delete the other rows", Ambiguous: true,
			}
		}
		notices = append(notices, doubts(load, s)...)
	}
	return used, append(notices, unmatched(top, pools, all)...), nil
}

// withMetrics completes the series that name only a service. They come from one chart, so they all
// have the same metric: that of their pools.
func withMetrics(all []loadfile.Series, pools []*v1.Pool) ([]loadfile.Series, []*v1.Reason, error) {
	named := slices.Clone(all)
	var metrics []string
	for i, s := range all {
		for _, p := range pools {
			name := loadfile.Name{Service: metric.Service(s.Service, p.GetScale().GetMetric()), Metric: p.GetScale().GetMetric()}
			if s.Metric == "" && follows(p, name) && !slices.ContainsFunc(named, func(o loadfile.Series) bool { return o.Name == name }) {
				named[i].Name, metrics = name, append(metrics, name.Metric)
			}
		}
	}
	slices.Sort(metrics)
	switch metrics = slices.Compact(metrics); len(metrics) {
	case 0:
		return all, nil, nil
	case 1:
		return named, []*v1.Reason{reasons.New(reasons.ReplayAssumes, "metric", metrics[0])}, nil
	}
	return nil, nil, &loadfile.Error{
		Message: "the file does not say whether its values are " + english.Or(metrics),
		Fix:     "name each column as `imap sessions`, or export `" + loadfile.Query + "`", Ambiguous: true,
	}
}

// respelled reports whether other has nearly the name of s or an unknown metric, and comes only before or after it.
func respelled(top *v1.Topology, s, other loadfile.Series) bool {
	near := func(a, b string) bool {
		_, typo := spelling.Nearest(b, []string{a})
		return typo || strings.Contains(a, b) || strings.Contains(b, a)
	}
	if other.Samples[0].Milli <= s.Last().Milli && s.Samples[0].Milli <= other.Last().Milli {
		return false
	}
	if other.Service == s.Service {
		return near(s.Metric, other.Metric) || !metric.IsBuiltin(other.Metric)
	}
	// imap and jmap differ in one letter, so a typing error in a service gives only notices.
	return other.Metric == s.Metric && !hasService(top, other.Service) && strings.Contains(other.Service, s.Service)
}

func hasService(top *v1.Topology, name string) bool {
	return slice.Find(top.GetServices(), (*v1.Service).GetName, name) != nil
}

// doubts says where a series is not simply the totals of the file.
func doubts(load *loadfile.Load, s loadfile.Series) (notices []*v1.Reason) {
	if s.MostNodes > 1 {
		args := []string{"service", s.Service, "metric", s.Metric, "count", reasons.Number(s.MostNodes)}
		if s.FewestNodes < s.MostNodes {
			args = append(args, "ready", reasons.Number(s.FewestNodes))
		}
		notices = append(notices, reasons.New(reasons.ReplayAddsNodes, args...))
	}
	if s.Rounds > 0 {
		notices = append(notices, reasons.New(reasons.ReplayRepeats, "service", s.Service, "metric", s.Metric, "count", reasons.Number(s.Rounds)))
	}
	if count, longest := load.Gaps(s); count > 0 {
		notices = append(notices, reasons.New(reasons.ReplayGap, "service", s.Service, "metric", s.Metric,
			"count", reasons.Number(count), "window", reasons.Duration(longest.Length), "since", timeText(longest.Start)))
	}
	return notices
}

func timeText(at time.Time) string { return at.Format("Jan 2 15:04 UTC") }

// unmatched names what the file and the topology do not share.
func unmatched(top *v1.Topology, pools []*v1.Pool, all []loadfile.Series) (notices []*v1.Reason) {
	for _, p := range pools {
		if !slices.ContainsFunc(all, func(s loadfile.Series) bool { return follows(p, s.Name) }) {
			notices = append(notices, reasons.New(reasons.ReplayNoRows, "pool", p.GetName(), "metric", p.GetScale().GetMetric(), "services", reasons.List(p.GetServices())))
		}
	}
	var unknown []string
	for _, s := range all {
		if !hasService(top, s.Service) {
			unknown = append(unknown, readable.Line(s.Service, 63))
		}
	}
	if unknown = slices.Compact(unknown); len(unknown) > 0 {
		notices = append(notices, reasons.New(reasons.ReplayRowsUnused, "services", reasons.List(unknown[:min(len(unknown), namesShown)])))
	}
	return notices
}
