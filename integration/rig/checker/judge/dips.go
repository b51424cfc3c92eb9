package judge

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"sort"
	"strings"
)

// Dip is a time in which fewer instances answered than the floor in force.
type Dip struct {
	Service  string
	From, To float64
	// Lowest is the fewest instances that answered during the dip. Floor is the floor
	// at its beginning.
	Lowest, Floor int
	// Cause is the cause: "fault: …", "command", or "not reached yet".
	Cause string
	// Begun is how many seconds it took until a start was in progress. -1: there was no
	// start.
	Begun float64
}

// answering counts the instances of a service that answer, or may answer, at time t. An
// instance that a fault silenced does not count here.
func (l *timeline) answering(service string, t float64) int {
	silent := map[string]bool{}
	for _, s := range l.silences {
		if s.service == service && s.covers(t, t) {
			silent[s.node] = true
		}
	}
	n := 0
	for node := range l.instances[service] {
		if !silent[node] {
			n++
		}
	}
	return n
}

// moments returns the times at which the number of instances or the floor of a service
// changes.
func (l *timeline) moments(service string) []float64 {
	times := []float64{0, l.end}
	for _, s := range l.silences {
		if s.service == service && !s.instant() {
			times = append(times, s.ended)
			if !math.IsInf(s.last, 1) {
				// A silence includes its last moment. The instance answers again right
				// after it.
				times = append(times, math.Nextafter(s.last, math.Inf(1)))
			}
		}
	}
	for _, s := range l.floors {
		times = append(times, s.from)
	}
	sort.Float64s(times)
	return slices.Compact(times)
}

// dips returns the times below the floor for each service, in order.
func (l *timeline) dips() []Dip {
	var dips []Dip
	for _, service := range slices.Sorted(maps.Keys(l.instances)) {
		var open *Dip
		for _, t := range l.moments(service) {
			count, floor := l.answering(service, t), l.floorAt(service, t)
			switch {
			case count < floor && open == nil:
				open = &Dip{Service: service, From: t, Lowest: count, Floor: floor, Cause: l.causeOf(service, t)}
			case count < floor:
				open.Lowest = min(open.Lowest, count)
			case open != nil:
				open.To, open.Begun = t, l.begun(*open, t)
				dips, open = append(dips, *open), nil
			}
		}
		if open != nil {
			open.To, open.Begun = l.end, l.begun(*open, l.end)
			dips = append(dips, *open)
		}
	}
	return dips
}

// causeOf returns the cause why a service is below its floor at time t.
func (l *timeline) causeOf(service string, t float64) string {
	for _, s := range l.silences {
		if s.service == service && s.event && s.fault == nil && s.ended == t {
			if _, breach := l.breach(s); breach {
				return "command"
			}
		}
	}
	// A fault is the cause if it silences an instance at this time. This is also true
	// if the cluster did not know of the fault yet when it gave a command, or if the
	// floor was raised during the fault.
	for _, s := range l.silences {
		if s.service == service && s.covers(t, t) && s.fault != nil {
			return strings.TrimSuffix("fault: "+s.fault.text, ": ")
		}
	}
	return "not reached yet"
}

// lowest returns the fewest instances that answered for each service since its floor was
// first reached.
func (l *timeline) lowest() map[string]int {
	lowest := map[string]int{}
	for _, service := range slices.Sorted(maps.Keys(l.instances)) {
		reached := false
		for _, t := range l.moments(service) {
			count, floor := l.answering(service, t), l.floorAt(service, t)
			if floor == 0 {
				continue
			}
			reached = reached || count >= floor
			if reached {
				if was, ok := lowest[service]; !ok || count < was {
					lowest[service] = count
				}
			}
		}
	}
	return lowest
}

// unmet returns the expect marks whose counts were not all seen at one time within the
// limit.
func (l *timeline) unmet(within float64) []string {
	var unmet []string
	for _, r := range l.expects {
		until := min(r.T+within, l.end)
		times := []float64{r.T, until}
		for service := range l.instances {
			for _, t := range l.moments(service) {
				if t > r.T && t < until {
					times = append(times, t)
				}
			}
		}
		seen := map[string]int{}
		if !slices.ContainsFunc(times, func(t float64) bool {
			for service := range l.instances {
				seen[service] = l.answering(service, t)
			}
			for service := range l.instances {
				if seen[service] != r.Counts[service] {
					return false
				}
			}
			return true
		}) {
			unmet = append(unmet, fmt.Sprintf("%.3f: %s: expected answering %v, last saw %v", r.T, r.Text, r.Counts, seen))
		}
		for service := range r.Counts {
			if l.instances[service] == nil {
				unmet = append(unmet, fmt.Sprintf("%.3f: %s: expected %s, which no target serves", r.T, r.Text, service))
			}
		}
	}
	return unmet
}
