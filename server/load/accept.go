package load

import (
	"slices"

	"roster/internal/load/metric"
	"roster/proto/readable"
	v1 "roster/proto/roster/v1"
)

// maxFigures is the number of figures that one node may have.
const maxFigures = 96

// Accept returns the valid figures of a heartbeat. It leaves out the others and keeps the session,
// since a wrong figure says nothing against the agent's reports. before is its last result for this
// agent, whose names it does not check again.
func Accept(beat *v1.Heartbeat, before []*v1.Figure) []*v1.Figure {
	sent := beat.GetFigures().GetFigures()
	sent = sent[:min(len(sent), maxFigures)]
	valid := make([]*v1.Figure, 0, len(sent))
	same := true // all names so far are those of before
	for _, f := range sent {
		if !metric.ValidValue(f.GetMetric(), f.GetValue()) {
			continue
		}
		if same = same && len(valid) < len(before) && sameNames(f, before[len(valid)]); same || validNames(beat, f, valid) {
			valid = append(valid, f)
		}
	}
	return valid
}

func sameNames(a, b *v1.Figure) bool {
	return a.GetService() == b.GetService() && a.GetMetric() == b.GetMetric() && a.GetStore() == b.GetStore()
}

// validNames reports whether a figure may follow those that were accepted.
func validNames(beat *v1.Heartbeat, f *v1.Figure, accepted []*v1.Figure) bool {
	own := 0
	for _, other := range accepted {
		switch {
		case other.GetService() != f.GetService():
		case other.GetMetric() == f.GetMetric():
			return false
		case !metric.IsBuiltin(other.GetMetric()):
			own++
		}
	}
	if !metric.IsBuiltin(f.GetMetric()) {
		if own >= metric.MaxOwn || len(f.GetMetric()) > maxName {
			return false
		}
		if fault, _ := metric.Check(f.GetMetric()); fault != "" {
			return false
		}
	} else if f.GetStore() != "" && f.GetMetric() != metric.Queue {
		return false
	}
	return len(f.GetService()) <= maxName && readable.Line(f.GetStore(), metric.MaxStore) == f.GetStore() &&
		slices.ContainsFunc(beat.GetReports(), func(r *v1.ServiceReport) bool { return r.GetService() == f.GetService() })
}

// maxName bounds the work for a name, and its memory. Valid names are shorter.
const maxName = 128
