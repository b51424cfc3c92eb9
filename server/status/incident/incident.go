// Package incident turns the findings of successive statuses into incidents, and reads incidents back from
// events. Each event has the whole incident, so the newest one is all that a reader or a new leader needs.
//
// The package is pure. It must not know Raft, and nothing that decides may read it. Begin
// reading at [Tracker.Observe].
package incident

import (
	"cmp"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/moment"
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
	before, others := last.GetEffect(), last.GetOtherEffects()
	setEffect(i, gap.GetEffect(), moment.Later(gap.GetStartTime().AsTime(), last.GetStartTime().AsTime()))
	if gap.GetEndTime() != nil {
		setEffect(i, before, gap.GetEndTime().AsTime()) // until the agents have reported again
		addOthers(lastPeriod(i), others)
	}
	i.Effect = worst
}
