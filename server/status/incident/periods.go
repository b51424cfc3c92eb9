package incident

import (
	"maps"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/internal/explain"
	"roster/proto/duration"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/moment"
)

// This file keeps the periods of an incident, which say what users noticed when.

// recovery is an argument of the effect of a period after which the fault went away and returned. It counts
// these recoveries from 1.
const recovery = "recovery"

func lastPeriod(i *v1.Incident) *v1.IncidentPeriod {
	if len(i.GetPeriods()) == 0 {
		return nil
	}
	return i.GetPeriods()[len(i.GetPeriods())-1]
}

// isActive reports whether an incident has a problem now. One that has none is over only after a quiet time.
func isActive(i *v1.Incident) bool { return lastPeriod(i) != nil && lastPeriod(i).GetEndTime() == nil }

// setEffect records what users notice from some time on. Another effect begins a new period.
func setEffect(i *v1.Incident, effect *v1.Reason, at time.Time) {
	last := lastPeriod(i)
	if wasQuiet := !isActive(i) && at.After(last.GetEndTime().AsTime()); wasQuiet {
		if last != nil {
			last.Effect = withArgument(last.GetEffect(), recovery, reasons.Number(i.GetOccurrences()))
		}
		i.Occurrences++
	}
	i.EndTime, i.Effect = nil, worse(i.GetEffect(), effect)
	if isActive(i) && sameEffect(last.GetEffect(), effect) {
		last.Effect = worse(last.GetEffect(), effect)
		return
	}
	endPeriod(i, at)
	for len(i.GetPeriods()) >= mostPeriods {
		mergePeriods(i)
	}
	i.Periods = append(i.Periods, &v1.IncidentPeriod{StartTime: timestamppb.New(at), Effect: effect})
}

func endPeriod(i *v1.Incident, at time.Time) {
	if isActive(i) {
		lastPeriod(i).EndTime = timestamppb.New(at)
	}
}

// sameMoment is the time within which Roster cannot order two faults. Each began at some time after a heartbeat.
const sameMoment = 2 * time.Second

// backdate records that users have had an effect since an earlier time, in addition to what the periods say.
// It stays after the last recovery.
func backdate(i *v1.Incident, effect *v1.Reason, from time.Time) {
	first := len(i.GetPeriods()) - 1
	for first > 0 && from.Before(i.Periods[first].GetStartTime().AsTime()) && !endsOccurrence(i.Periods[first-1]) {
		first--
	}
	if first > 0 {
		from = moment.Later(from, i.Periods[first-1].GetEndTime().AsTime())
	}
	p, at := i.Periods[first], timestamppb.New(from)
	switch later := from.Sub(p.GetStartTime().AsTime()); {
	case later >= sameMoment:
		before := proto.CloneOf(p)
		before.EndTime, p.StartTime = at, at
		i.Periods = slices.Insert(i.Periods, first, before)
		first++
	case later <= -sameMoment:
		i.Periods = slices.Insert(i.Periods, first, &v1.IncidentPeriod{StartTime: at, EndTime: p.GetStartTime()})
	case later < 0:
		p.StartTime = at
	}
	for _, p := range i.Periods[first:] {
		addEffects(p, effect)
	}
	joinEqualPeriods(i)
	i.StartTime = timestamppb.New(moment.Earlier(i.GetStartTime().AsTime(), i.Periods[0].GetStartTime().AsTime()))
	i.Effect = worse(i.GetEffect(), effect)
}

// joinEqualPeriods makes one period of those that follow each other, and have the same effect.
func joinEqualPeriods(i *v1.Incident) {
	for at := len(i.GetPeriods()) - 1; at > 0; at-- {
		before, p := i.Periods[at-1], i.Periods[at]
		if !endsOccurrence(before) && !p.GetMerged() && sameEffect(before.GetEffect(), p.GetEffect()) {
			before.EndTime = p.GetEndTime()
			addEffects(before, effectsOf(p)...)
			before.Effect = withArgument(before.GetEffect(), recovery, p.GetEffect().GetArgs()[recovery])
			i.Periods = slices.Delete(i.Periods, at, at+1)
		}
	}
}

// takeBack forgets the effects after a time. It keeps earlier occurrences, and at least one period.
func takeBack(i *v1.Incident, after time.Time) {
	for len(i.GetPeriods()) > 1 && !lastPeriod(i).GetStartTime().AsTime().Before(after) && !endsOccurrence(i.Periods[len(i.Periods)-2]) {
		i.Periods = i.Periods[:len(i.Periods)-1]
	}
	if last := lastPeriod(i); isActive(i) || last.GetEndTime().AsTime().After(after) && !last.GetMerged() {
		last.EndTime = timestamppb.New(moment.Later(after, last.GetStartTime().AsTime()))
	}
	findWorst(i)
}

// endsOccurrence reports whether a recovery follows a period, or may lie within it.
func endsOccurrence(p *v1.IncidentPeriod) bool {
	return p.GetMerged() || p.GetEffect().GetArgs()[recovery] != ""
}

func findWorst(i *v1.Incident) {
	i.Effect = nil
	for _, p := range i.GetPeriods() {
		i.Effect = worse(i.GetEffect(), plain(p.GetEffect()))
	}
}

// mergePeriods makes room for a period. An incident keeps its first periods and its newest ones.
func mergePeriods(i *v1.Incident) {
	const newestKept = 3
	at := len(i.GetPeriods()) - newestKept - 1
	before, last := i.Periods[at-1], i.Periods[at]
	i.Periods = slices.Delete(i.Periods, at, at+1)
	effect := worse(plain(before.GetEffect()), plain(last.GetEffect()))
	var lasted time.Duration
	for _, p := range []*v1.IncidentPeriod{before, last} {
		if explain.SameHarm(p.GetEffect(), effect) {
			length, _ := explain.Length(p, time.Time{}) // both have ended
			lasted += length
		}
	}
	effect = withArgument(effect, explain.Lasted, duration.Seconds(lasted))
	effect = withArgument(effect, recovery, last.GetEffect().GetArgs()[recovery])
	before.OtherEffects = besides(effect, slices.Concat(effectsOf(before), effectsOf(last)))
	before.EndTime, before.Effect, before.Merged = last.GetEndTime(), effect, true
}

// plain returns an effect without the arguments that describe its period.
func plain(effect *v1.Reason) *v1.Reason {
	return withArgument(withArgument(effect, recovery, ""), explain.Lasted, "")
}

// withArgument returns a reason with another value of an argument. An empty value removes it.
func withArgument(r *v1.Reason, name, value string) *v1.Reason {
	if r.GetArgs()[name] == value {
		return r
	}
	args := map[string]string{}
	maps.Copy(args, r.GetArgs())
	if args[name] = value; value == "" {
		delete(args, name)
	}
	return &v1.Reason{Code: r.GetCode(), Args: args, Details: r.GetDetails()}
}
