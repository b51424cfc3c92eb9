// Package incident turns the findings of successive statuses into incidents, and reads incidents back from
// events. Each event has the whole incident, so the newest one is all that a reader or a new leader needs.
//
// The package is pure. It must not know Raft or the state, and nothing that decides may read it. Begin
// reading at [Tracker.Observe].
package incident

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/internal/explain"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/internal/moment"
)

// The kinds of incidents.
const (
	Fault   = v1.IncidentKind_INCIDENT_KIND_FAULT
	Planned = v1.IncidentKind_INCIDENT_KIND_PLANNED
	Unknown = v1.IncidentKind_INCIDENT_KIND_UNKNOWN
)

// The limits of one incident.
const (
	mostCauses  = 4
	mostPeriods = 24
)

// In returns the incidents that some events describe. Both lists have the newest first.
func In(events []*v1.Event) (all []*v1.Incident) {
	seen := map[uint32]bool{}
	for _, e := range events {
		if i := e.GetIncident(); i != nil && !seen[i.GetId()] {
			seen[i.GetId()] = true
			all = append(all, withoutAdvice(i))
		}
	}
	slices.SortFunc(all, func(a, b *v1.Incident) int { return cmp.Compare(b.GetId(), a.GetId()) })
	return all
}

// withoutAdvice returns an incident whose texts have no fixes. Status has those that still apply.
func withoutAdvice(i *v1.Incident) *v1.Incident {
	i = proto.CloneOf(i)
	i.Causes, i.Obstacles = slice.Map(i.GetCauses(), withoutFix), slice.Map(i.GetObstacles(), withoutFix)
	return i
}

func withoutFix(r *v1.Reason) *v1.Reason {
	cause, _ := reasons.CutFix(r)
	return cause
}

// WithoutLeader returns the incident for a time without a leader. until is nil while that lasts.
func WithoutLeader(from time.Time, until *timestamppb.Timestamp) *v1.Incident {
	effect := reasons.New(reasons.EffectUnknown)
	return &v1.Incident{
		Kind:        Unknown,
		StartTime:   timestamppb.New(from),
		EndTime:     until,
		Causes:      []*v1.Reason{reasons.New(reasons.IncidentNoLeader)},
		Effect:      effect,
		Periods:     []*v1.IncidentPeriod{{StartTime: timestamppb.New(from), EndTime: until, Effect: effect}},
		Occurrences: 1,
	}
}

// Interrupt records that the effect of a present fault is unknown during a time without a leader.
func Interrupt(i, gap *v1.Incident) {
	if i.GetKind() != Fault || !isActive(i) {
		return
	}
	last, worst := lastPeriod(i), i.GetEffect()
	before := last.GetEffect()
	setEffect(i, gap.GetEffect(), moment.Later(gap.GetStartTime().AsTime(), last.GetStartTime().AsTime()))
	if gap.GetEndTime() != nil {
		setEffect(i, before, gap.GetEndTime().AsTime()) // until the agents have reported again
	}
	i.Effect = worst
}

func lastPeriod(i *v1.Incident) *v1.IncidentPeriod {
	if len(i.GetPeriods()) == 0 {
		return nil
	}
	return i.GetPeriods()[len(i.GetPeriods())-1]
}

// isActive reports whether an incident has a problem now. One that has none is over only after a quiet time.
func isActive(i *v1.Incident) bool { return lastPeriod(i) != nil && lastPeriod(i).GetEndTime() == nil }

// setEffect records what users notice from some time on.
func setEffect(i *v1.Incident, effect *v1.Reason, at time.Time) {
	last := lastPeriod(i)
	wasQuiet := !isActive(i) && at.After(last.GetEndTime().AsTime())
	if wasQuiet {
		i.Occurrences++
	}
	i.EndTime = nil
	switch {
	case isActive(i) && last.GetEffect().GetCode() == effect.GetCode():
		last.Effect = worse(last.GetEffect(), effect)
	case len(i.GetPeriods()) == mostPeriods:
		mergeLastPeriods(i)
		fallthrough
	default:
		endPeriod(i, at)
		i.Periods = append(i.Periods, &v1.IncidentPeriod{StartTime: timestamppb.New(at), Effect: effect})
	}
	i.Effect = worse(i.GetEffect(), effect)
}

// mergeLastPeriods makes room for a period. So an incident keeps its first periods, and its present one.
func mergeLastPeriods(i *v1.Incident) {
	last := lastPeriod(i)
	i.Periods = i.Periods[:len(i.Periods)-1]
	before := lastPeriod(i)
	before.EndTime, before.Effect, before.Merged = last.GetEndTime(), worse(before.GetEffect(), last.GetEffect()), true
}

func endPeriod(i *v1.Incident, at time.Time) {
	if isActive(i) {
		lastPeriod(i).EndTime = timestamppb.New(at)
	}
}

// worse returns the worse of two effects. Of two with one code, it returns one that covers both.
func worse(a, b *v1.Reason) *v1.Reason {
	if a.GetCode() != b.GetCode() {
		return explain.WorstEffect(a, b)
	}
	if share(b) > share(a) {
		return b
	}
	return withNames(a, b, "services", "stores", "nodes")
}

func share(effect *v1.Reason) int {
	percent, _ := strconv.Atoi(effect.GetArgs()["percent"]) // most effects have none
	return percent
}
