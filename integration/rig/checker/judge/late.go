package judge

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"roster/integration/rig/checker/history"
)

// Late is a dip for which no repair began in time, although a node could have served.
//
// The rule applies while the cluster must repair without an operator. If fewer
// instances answer than the floor in force for longer than allowed, a start must be in
// progress, or must have failed with a stated reason. The exception is a service that
// no node could take.
type Late struct {
	Service string
	// From is when the allowed time began. Until is when it ended.
	From, Until float64
	// Idle are the nodes that could have served.
	Idle    []string
	Message string
}

// repair records the times in which the cluster must repair.
func (l *timeline) repair(r history.Record) {
	if n := len(l.repairs); n > 0 && math.IsInf(l.repairs[n-1].to, 1) {
		l.repairs[n-1].to = r.T
	}
	if r.Text == "on" {
		l.repairs = append(l.repairs, repair{from: r.T, to: math.Inf(1), excluded: r.Nodes})
	}
}

// reportDelay is how long, in seconds, the report of a start may take to reach the log. If a
// service answers at once, its dip is over before that.
const reportDelay = 2

// begun returns how long after the beginning of a dip a start was in progress. The dip
// lasts until `to`. -1: there was no start.
func (l *timeline) begun(d Dip, to float64) float64 {
	for _, s := range l.started {
		if s.Service == d.Service && s.T >= d.From && s.T <= to+reportDelay {
			return min(s.T, to) - d.From
		}
	}
	return -1
}

// late returns the dips for which no repair began in time. If the rules change during a
// dip, the times before and after the change are judged separately.
func (l *timeline) late(dips []Dip, within float64) []Late {
	var late []Late
	if within <= 0 {
		return nil
	}
	for _, d := range dips {
		for _, r := range l.repairs {
			from, to := max(d.From, r.from), min(d.To, r.to)
			until := from + within
			if to <= until || d.Begun >= 0 && d.From+d.Begun <= until {
				continue
			}
			idle := l.idle(d.Service, from, until, r.excluded)
			if len(idle) == 0 {
				continue
			}
			late = append(late, Late{Service: d.Service, From: from, Until: until, Idle: idle, Message: fmt.Sprintf(
				"%.3f: %s had %d answering, floor in force %d, and no start was in flight %.1f s later; it could have been on %s",
				from, d.Service, d.Lowest, d.Floor, within, strings.Join(idle, ", "))})
		}
	}
	return late
}

// idle returns the nodes that could have taken a service in [from, to]. They are not
// broken, repair may use them, and they did not serve it.
func (l *timeline) idle(service string, from, to float64, barred []string) []string {
	var idle []string
	for node := range l.instances[service] {
		broken := slices.ContainsFunc(l.faults, func(f fault) bool { return f.node == node && f.from < to && from < f.to })
		silent := slices.ContainsFunc(l.silences, func(s silence) bool {
			return s.service == service && s.node == node && s.covers(from, to)
		})
		if !broken && silent && !slices.Contains(barred, node) {
			idle = append(idle, node)
		}
	}
	slices.Sort(idle)
	return idle
}
