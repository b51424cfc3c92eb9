package incident

import (
	"slices"
	"time"

	"roster/internal/explain"
	v1 "roster/proto/roster/v1"
	"roster/server/moment"
)

// sighting is a fault that has no incident of its own yet.
type sighting struct {
	fault
	// first and last say when it was seen. ended is when it was missed, or zero.
	first, last, ended time.Time
	// atFirst is what was known at first.
	atFirst *origin
	// effects has each change of its effect.
	effects []effectFrom
	// leaves is the incident whose node has gone on failing for this other cause, or nil.
	leaves *tracked
}

type effectFrom struct {
	at     time.Time
	effect *v1.Reason
}

// see notes that a fault is present.
func (s *sighting) see(f fault, now time.Time) {
	s.origin, s.last, s.ended = f.origin, now, time.Time{}
	s.changeEffect(f.effect(), now)
}

// miss notes that a fault is no longer present.
func (s *sighting) miss(now time.Time) {
	if s.ended.IsZero() {
		s.ended = now
		s.changeEffect(nil, now)
	}
}

func (s *sighting) changeEffect(effect *v1.Reason, now time.Time) {
	switch {
	case len(s.effects) == 0:
		s.effects = []effectFrom{{s.began, effect}}
	case s.effectAt(now).GetCode() != effect.GetCode():
		s.effects = append(s.effects, effectFrom{now, effect})
	}
}

// effectAt returns its effect at a time, or nil.
func (s *sighting) effectAt(at time.Time) (effect *v1.Reason) {
	for _, e := range s.effects {
		if !e.at.After(at) {
			effect = e.effect
		}
	}
	return effect
}

// counts reports whether a fault has lasted long enough. A better known cause may shorten that time.
func (s *sighting) counts() bool {
	patience := s.patience()
	switch {
	case s.leaves != nil:
		patience = together // one failure can have several messages in its course
	case s.cause.GetCode() == s.atFirst.cause.GetCode():
		patience = s.atFirst.patience()
	}
	return s.last.Sub(s.first) >= patience
}

// replay gives an incident without a present fault the effects that some faults had while they waited.
func replay(i *v1.Incident, waited []*sighting) {
	var changes []time.Time
	for _, s := range waited {
		for _, e := range s.effects {
			changes = append(changes, e.at)
		}
	}
	slices.SortFunc(changes, time.Time.Compare)
	for _, at := range slices.CompactFunc(changes, time.Time.Equal) {
		var worst *v1.Reason
		for _, s := range waited {
			worst = explain.WorstEffect(worst, s.effectAt(at))
		}
		last := lastPeriod(i)
		at = moment.Later(at, moment.Later(last.GetStartTime().AsTime(), last.GetEndTime().AsTime()))
		if worst == nil {
			endPeriod(i, at)
		} else {
			setEffect(i, worst, at)
		}
	}
	i.StartTime = i.Periods[0].GetStartTime()
}
