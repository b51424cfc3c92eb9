package incident

import (
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/internal/explain"
	"roster/internal/slice"
	"roster/proto/duration"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

const (
	// mostSteps lets a timeline fit on a screen.
	mostSteps = 14
	// leadTime is how long before an incident an operator's command may have caused it.
	leadTime = time.Minute
	// sameStep is the time within which the starts of services are one step.
	sameStep = 10 * time.Second
)

// step is a line of a timeline.
type step struct {
	*v1.IncidentStep
	importance importance
	// began is the time of the first event that it stands for.
	began time.Time
}

// importance says which steps a long timeline leaves out first.
type importance int

const (
	minor importance = iota - 1
	usual
	// repair are the steps that replace a node of the incident, or bring it back.
	repair
	// essential are the causes, the beginning and the end of the worst effect, and the end.
	essential
)

func (s step) as(is importance) step {
	s.importance = is
	return s
}

func newStep(at *timestamppb.Timestamp, message *v1.Reason) step {
	return step{IncidentStep: &v1.IncidentStep{Time: at, Message: message, Count: 1}, began: at.AsTime()}
}

// During reports whether an event may belong to the timeline of an incident.
func During(i *v1.Incident, e *v1.Event) bool {
	if e.GetIncident() != nil {
		return true // it may be written long after what it describes
	}
	at := e.GetTime().AsTime()
	isLater := i.GetEndTime() != nil && at.After(i.GetEndTime().AsTime())
	return !isLater && i.GetStartTime().AsTime().Sub(at) < leadTime
}

// Timeline returns what happened in an incident, and how many steps it has left out. events are those for
// which [During] is true, newest first.
func Timeline(i *v1.Incident, events []*v1.Event) (steps []*v1.IncidentStep, omitted int) {
	events = slices.Clone(events)
	slices.Reverse(events)
	all := slices.Concat(findings(i, events), actions(i, events), effects(i), recoveries(i))
	slices.SortStableFunc(all, func(a, b step) int { return a.GetTime().AsTime().Compare(b.GetTime().AsTime()) })
	if i.GetKind() != Planned { // work that is resumed repeats its steps, and their order matters
		all = counted(all)
	}
	omitted = max(len(all)-mostSteps, 0)
	return slice.Map(shortened(all), func(s step) *v1.IncidentStep { return s.IncidentStep }), omitted
}

// findings returns when Roster noticed each cause and each obstacle, and the times without a leader.
func findings(i *v1.Incident, events []*v1.Event) (all []step) {
	if i.GetKind() == Planned {
		return nil // the operator's command is the first step
	}
	var named []*v1.Reason
	var lastGap uint32
	for _, e := range events {
		then := e.GetIncident()
		if then.GetKind() == Unknown {
			if overlap(i, then) && then.GetId() != lastGap { // a gap has two events
				all = append(all, newStep(then.GetStartTime(), then.GetCauses()[0]).as(essential))
			}
			lastGap = then.GetId()
			continue
		}
		if then.GetId() != i.GetId() {
			continue
		}
		at := e.GetTime()
		if len(named) == 0 {
			at = i.GetStartTime()
		}
		for _, r := range slices.Concat(then.GetCauses(), then.GetObstacles()) {
			if indexOfCause(named, r) >= 0 {
				continue
			}
			if isAfter := i.GetEndTime() != nil && at.AsTime().After(i.GetEndTime().AsTime()); isAfter && hasMoved(i, r) {
				continue
			}
			s := newStep(at, noticed(i, r))
			if len(named) == 0 || indexOfCause(i.GetCauses(), r) >= 0 {
				s.importance = essential
			}
			named, all = append(named, r), append(all, s)
		}
	}
	return all
}

// hasMoved reports whether a cause or an obstacle that an incident had for a time belongs to a later incident now.
func hasMoved(i *v1.Incident, cause *v1.Reason) bool {
	return weight(cause) == 2 && indexOfCause(slices.Concat(i.GetCauses(), i.GetObstacles()), cause) < 0
}

func noticed(i *v1.Incident, r *v1.Reason) *v1.Reason {
	if isObstacle(r) {
		return withoutFix(r)
	}
	if r.GetCode() == reasons.DaemonFails || indexOfCause(i.GetCauses(), r) >= 0 {
		r = &v1.Reason{Code: r.GetCode(), Args: r.GetArgs()} // the incident has the message
	}
	return reasons.With(reasons.New(reasons.IncidentNoticed), withoutFix(r))
}

// overlap reports whether a gap lies in an incident, or has ended as it began.
func overlap(i, gap *v1.Incident) bool {
	isLater := i.GetEndTime() != nil && gap.GetStartTime().AsTime().After(i.GetEndTime().AsTime())
	return !isLater && i.GetStartTime().AsTime().Sub(gap.GetEndTime().AsTime()) < together
}

// effects returns what users noticed from when on, and the end.
func effects(i *v1.Incident) (all []step) {
	var last *v1.IncidentPeriod
	for _, p := range i.GetPeriods() {
		before := last.GetEffect()
		code := reasons.IncidentEffect
		if explain.Is(p.GetEffect(), reasons.EffectServed, reasons.EffectBelowFloor) && explain.Harm(before) <= explain.HarmOfCode(reasons.EffectMayFail) {
			code = reasons.IncidentClientsMoved
		}
		if explain.Is(before, reasons.EffectServed, reasons.EffectBelowFloor) && before.GetCode() != p.GetEffect().GetCode() {
			code = reasons.IncidentEffect // they have moved already
		}
		isNews := p.GetEffect().GetCode() != reasons.EffectNone || explain.Harm(before) > explain.HarmOfCode(reasons.EffectServed)
		if before.GetCode() == p.GetEffect().GetCode() && isTold(p.GetEffect(), []*v1.Reason{before}) && !endsOccurrence(last) {
			isNews = false // some services have returned, and that has its own step
		}
		if i.GetKind() == Fault && isNews {
			s := newStep(p.GetStartTime(), reasons.With(reasons.New(code), plain(p.GetEffect())))
			if explain.Is(i.GetEffect(), p.GetEffect().GetCode(), before.GetCode()) {
				s.importance = essential
			}
			all = append(all, s)
		}
		last = p
	}
	if i.GetEndTime() != nil {
		all = append(all, newStep(i.GetEndTime(), reasons.New(reasons.IncidentOver)).as(essential))
	}
	return all
}

// recoveries returns when a fault went away that has returned. The last one has their number.
func recoveries(i *v1.Incident) (all []step) {
	if i.GetKind() == Planned {
		return nil
	}
	periods := i.GetPeriods()
	for at, p := range periods {
		count := p.GetEffect().GetArgs()[recovery]
		if count == "" || at+1 == len(periods) {
			continue
		}
		lasted := periods[at+1].GetStartTime().AsTime().Sub(p.GetEndTime().AsTime())
		all = append(all, newStep(p.GetEndTime(), reasons.New(reasons.IncidentRecovery, "count", count, "duration", duration.Seconds(lasted))))
	}
	if len(all) > 0 {
		all[len(all)-1].importance = essential
	}
	return all
}

// counted keeps only the first of equal steps, with their number. A more important one gets its own line.
func counted(all []step) (kept []step) {
	first := map[string]step{}
	for _, s := range all {
		key := s.GetActor() + " " + reasons.Key(s.GetMessage())
		if known, repeats := first[key]; repeats && s.importance <= known.importance {
			known.Count++
			continue
		}
		first[key] = s
		kept = append(kept, s)
	}
	return kept
}

// shortened leaves out the least important steps, the latest first. The last step always stays.
func shortened(all []step) []step {
	for least := minor; least <= essential; least++ {
		for at := len(all) - 2; at >= 0 && len(all) > mostSteps; at-- {
			if all[at].importance == least {
				all = slices.Delete(all, at, at+1)
			}
		}
	}
	return all
}
