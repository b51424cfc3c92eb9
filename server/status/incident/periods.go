package incident

import (
	"maps"
	"slices"
	"strconv"
	"time"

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

// setEffect records what users notice from some time on.
func setEffect(i *v1.Incident, effect *v1.Reason, at time.Time) {
	last := lastPeriod(i)
	if wasQuiet := !isActive(i) && at.After(last.GetEndTime().AsTime()); wasQuiet {
		if last != nil {
			last.Effect = withArgument(last.GetEffect(), recovery, reasons.Number(i.GetOccurrences()))
		}
		i.Occurrences++
	}
	i.EndTime, i.Effect = nil, worse(i.GetEffect(), effect)
	if isActive(i) && last.GetEffect().GetCode() == effect.GetCode() {
		last.Effect = worse(last.GetEffect(), effect)
		return
	}
	endPeriod(i, at)
	if len(i.GetPeriods()) >= mostPeriods {
		mergePeriods(i)
	}
	i.Periods = append(i.Periods, &v1.IncidentPeriod{StartTime: timestamppb.New(at), Effect: effect})
}

func endPeriod(i *v1.Incident, at time.Time) {
	if isActive(i) {
		lastPeriod(i).EndTime = timestamppb.New(at)
	}
}

// backdate lets the present period begin earlier, in place of lesser effects. It stays after the last recovery.
func backdate(i *v1.Incident, from time.Time) {
	last := lastPeriod(i)
	for from.Before(last.GetStartTime().AsTime()) && len(i.GetPeriods()) > 1 {
		at := len(i.GetPeriods()) - 2
		before := i.Periods[at]
		isAsBad := explain.Harm(before.GetEffect()) >= explain.Harm(last.GetEffect())
		switch {
		case isAsBad, before.GetMerged(), before.GetEffect().GetArgs()[recovery] != "":
			last.StartTime = timestamppb.New(moment.Later(from, before.GetEndTime().AsTime()))
			return
		case before.GetStartTime().AsTime().Before(from):
			before.EndTime, last.StartTime = timestamppb.New(from), timestamppb.New(from)
		default:
			last.StartTime, i.Periods = before.GetStartTime(), slices.Delete(i.Periods, at, at+1)
		}
	}
	if from.Before(last.GetStartTime().AsTime()) {
		last.StartTime, i.StartTime = timestamppb.New(from), timestamppb.New(from)
	}
}

// takeBack forgets the effects after a time. It keeps earlier occurrences, and at least one period.
func takeBack(i *v1.Incident, after time.Time) {
	for len(i.GetPeriods()) > 1 && !lastPeriod(i).GetStartTime().AsTime().Before(after) && !beginsOccurrence(i) {
		i.Periods = i.Periods[:len(i.Periods)-1]
	}
	if last := lastPeriod(i); isActive(i) || last.GetEndTime().AsTime().After(after) && !last.GetMerged() {
		last.EndTime = timestamppb.New(moment.Later(after, last.GetStartTime().AsTime()))
	}
	findWorst(i)
}

// beginsOccurrence reports whether the last of several periods follows a recovery, or a merged one.
func beginsOccurrence(i *v1.Incident) bool {
	before := i.Periods[len(i.Periods)-2]
	return before.GetMerged() || before.GetEffect().GetArgs()[recovery] != ""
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
		if p.GetEffect().GetCode() == effect.GetCode() {
			length, _ := explain.Length(p, time.Time{}) // both have ended
			lasted += length
		}
	}
	effect = withArgument(effect, explain.Lasted, duration.Seconds(lasted))
	effect = withArgument(effect, recovery, last.GetEffect().GetArgs()[recovery])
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

// worse returns the worse of two effects. Of two with one code, it returns one that covers both.
func worse(a, b *v1.Reason) *v1.Reason {
	if a.GetCode() != b.GetCode() {
		return explain.WorstEffect(a, b)
	}
	if share(b) > share(a) {
		return b
	}
	both := withNames(a, b, "services", "stores", "nodes")
	if b.GetArgs()[unlessAgent] == "" { // the effect is certain now
		both = withArgument(both, unlessAgent, "")
	}
	return both
}

func share(effect *v1.Reason) int {
	percent, _ := strconv.Atoi(effect.GetArgs()["percent"]) // most effects have none
	return percent
}
