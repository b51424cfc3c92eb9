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

	"roster/internal/agenttext"
	"roster/internal/diagnosis"
	"roster/internal/harm"
	"roster/internal/slice"
	"roster/internal/subject"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/internal/problems"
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
		return harm.Worst(a, b)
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

// withNames returns a reason that also has the names in some lists of another one.
func withNames(r, other *v1.Reason, lists ...string) *v1.Reason {
	r = proto.CloneOf(r)
	for _, list := range lists {
		if r.GetArgs()[list] != "" {
			r.Args[list] = reasons.List(problems.Sorted(append(subject.Values(r, list), subject.Values(other, list)...)))
		}
	}
	return r
}

// addCause records a cause. An incident keeps only those that explain most.
func addCause(i *v1.Incident, cause *v1.Reason) {
	at := slices.IndexFunc(i.GetCauses(), func(known *v1.Reason) bool { return sameCause(known, cause) })
	switch {
	case len(i.GetCauses()) == 0 || weight(cause) > weight(i.GetCauses()[0]):
		i.Causes = []*v1.Reason{cause}
	case at >= 0:
		i.Causes[at] = withNames(i.Causes[at], cause, "nodes", "members", "addresses", "daemons")
	case weight(cause) == weight(i.GetCauses()[0]) && len(i.GetCauses()) < mostCauses:
		i.Causes = append(i.Causes, cause)
	}
}

// sameCause reports whether one cause can stand for another. The message of a node changes over time, but
// it says nothing about a node with another message.
func sameCause(a, b *v1.Reason) bool {
	if a.GetCode() != b.GetCode() {
		return false
	}
	if agenttext.Fault(diagnosis.Quoted(a), nil) == agenttext.Fault(diagnosis.Quoted(b), nil) {
		return true
	}
	known, nodes := subject.Nodes(a), subject.Nodes(b)
	return len(nodes) == 0 || slices.Contains(known, nodes[0])
}

// addObstacles records the first obstacle of each code.
func addObstacles(i *v1.Incident, obstacles []*v1.Reason) {
	for _, r := range obstacles {
		if slice.Find(i.GetObstacles(), (*v1.Reason).GetCode, r.GetCode()) == nil {
			i.Obstacles = append(i.Obstacles, r)
		}
	}
}
