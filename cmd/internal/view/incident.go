package view

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/cmd/internal/table"
	"roster/cmd/internal/word"
	"roster/internal/explain"
	"roster/internal/slice"
	"roster/proto/duration"
	"roster/proto/english"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// Incidents returns a table with one row for each incident, from old to new.
func Incidents(look Look, r *v1.ListIncidentsResponse) string {
	look = look.forText()
	t := look.table(">ID", "BEGAN (UTC)", ">LASTED", "STATE", "USERS", "CAUSE")
	for _, i := range slices.Backward(r.GetIncidents()) {
		t.Row(i.GetId(), i.GetStartTime().AsTime().Format("01-02 15:04:05"), roughly(between(i.GetStartTime(), i.GetEndTime(), r.GetTime())),
			incidentState(look, i), table.Paint(look.effectStyle(i.GetEffect()), shortEffect(i, r.GetTime())), shortCause(look, i))
	}
	if len(r.GetIncidents()) == 0 {
		return "There was no incident.\n"
	}
	return t.String() + look.Paint.Dim("Details and timeline: `roster incident get ID`") + "\n"
}

// Incident returns an incident and its timeline.
func Incident(look Look, r *v1.GetIncidentResponse) string {
	look = look.forText()
	i, now := r.GetIncident(), r.GetTime()
	title := fmt.Sprint("Incident ", i.GetId())
	if i.GetKind() == v1.IncidentKind_INCIDENT_KIND_PLANNED {
		title = fmt.Sprint("Planned work ", i.GetId())
	}
	head := []string{look.Paint.Bold(title), incidentState(look, i).String(), "began " + word.Time(i.GetStartTime())}
	head = append(head, "lasted "+roughly(between(i.GetStartTime(), i.GetEndTime(), now)))
	if returns(i) {
		head = append(head, "happened "+times(i))
	}
	var out strings.Builder
	look.flow(&out, "", head, " · ")
	out.WriteString("\n")
	look.text(&out, look.Paint.Bold("Users:  "), longEffect(i, now))
	for _, effect := range otherEffects(i) {
		look.text(&out, look.Paint.Bold("Also:   "), effect)
	}
	for _, cause := range i.GetCauses() {
		look.text(&out, look.Paint.Bold("Cause:  "), reasons.Text(cause))
	}
	if i.GetEndTime() == nil {
		look.text(&out, look.Paint.Note("Next:   "), "run `roster status`")
	}
	section(&out, timeline(look, r))
	if n := r.GetOmittedSteps(); n > 0 {
		fmt.Fprintf(&out, "%s: `roster event list --since %s`\n", english.Count(n, "more step"), reasons.Time(i.GetStartTime().AsTime()))
	}
	return out.String()
}

// returns reports whether an incident is a fault that has happened again. Planned work is only resumed.
func returns(i *v1.Incident) bool {
	return i.GetOccurrences() > 1 && i.GetKind() != v1.IncidentKind_INCIDENT_KIND_PLANNED
}

// times returns how often a fault has happened. Roster does not record each return of one that flaps at once.
func times(i *v1.Incident) string {
	if flaps(i) {
		return fmt.Sprintf("at least %d times", i.GetOccurrences())
	}
	return fmt.Sprintf("%d times", i.GetOccurrences())
}

func flaps(i *v1.Incident) bool { return returns(i) && i.GetOccurrences() > 2 && i.GetEndTime() == nil }

func timeline(look Look, r *v1.GetIncidentResponse) *table.Table {
	t := look.table("TIME", ">AFTER", "BY", "WHAT")
	for _, s := range r.GetSteps() {
		after := onTheClock(r.GetIncident().GetStartTime(), s.GetTime())
		by, what := word.Who(s.GetActor()), reasons.Text(s.GetMessage())
		if s.GetAutomatic() {
			by = "Roster"
		} else if by == "local" { // a cluster without certificates knows no names
			by = "operator"
		}
		if s.GetCount() > 1 {
			what += fmt.Sprintf(" (%d times or more)", s.GetCount())
		}
		t.Row(word.Clock(s.GetTime()), roughly(after), by, what)
	}
	return t
}

func incidentState(look Look, i *v1.Incident) table.Styled {
	isActive := slices.ContainsFunc(i.GetPeriods(), func(p *v1.IncidentPeriod) bool { return p.GetEndTime() == nil })
	switch {
	case i.GetEndTime() != nil:
		return table.Paint(look.Paint.Dim, "over")
	case flaps(i):
		return table.Paint(look.Paint.Warn, "flaps")
	case !isActive:
		return table.Paint(look.Paint.Warn, "ending")
	}
	return table.Paint(look.Paint.Warn, "ongoing")
}

func (l Look) effectStyle(effect *v1.Reason) func(string) string {
	switch {
	case isHarmless(effect):
		return l.Paint.Good
	case explain.Harm(effect) > explain.HarmOfCode(reasons.EffectMayFail):
		return l.Paint.Bad
	}
	return l.Paint.Warn
}

func isHarmless(effect *v1.Reason) bool {
	return explain.Is(effect, reasons.EffectNone, reasons.EffectServed)
}

// effectWords has a few words for each effect.
var effectWords = map[string]string{
	reasons.EffectNone:       "not affected",
	reasons.EffectServed:     "moved to other nodes",
	reasons.EffectNotStarted: "not served yet",
	reasons.EffectTaskWaits:  "tasks delayed",
	reasons.EffectMayBeSlow:  "maybe slow",
	reasons.EffectBelowFloor: "maybe slow",
	reasons.EffectMailWaits:  "mail delayed",
	reasons.EffectUnknown:    "unknown",
	reasons.EffectMayFail:    "some errors",
	reasons.EffectMailAtRisk: "mail at risk",
	reasons.EffectExposed:    "open to strangers",
	reasons.EffectOneAddress: "maybe slow",
	reasons.MailboxesAway:    "some offline",
	reasons.EffectUnserved:   "outage",
}

func shortEffect(i *v1.Incident, now *timestamppb.Timestamp) string {
	if i.GetKind() == v1.IncidentKind_INCIDENT_KIND_PLANNED {
		return "reconnects only"
	}
	words := inFewWords(i.GetEffect())
	if isHarmless(i.GetEffect()) {
		return words
	}
	words += " for " + worstLasted(i, now)
	if effect, lasted := lesserEffect(i, now); effect != nil {
		words += ", " + inFewWords(effect) + " for " + lasted
	}
	return words
}

func inFewWords(effect *v1.Reason) string {
	switch args := effect.GetArgs(); {
	case args["balancers"] != "":
		return "moved to another balancer"
	case effect.GetCode() == reasons.UsersOffline && args["maybe"] != "":
		return "maybe " + args["percent"] + " % offline"
	case effect.GetCode() == reasons.UsersOffline:
		return args["percent"] + " % offline"
	}
	return cmp.Or(effectWords[effect.GetCode()], reasons.Text(effect))
}

func longEffect(i *v1.Incident, now *timestamppb.Timestamp) string {
	if i.GetKind() == v1.IncidentKind_INCIDENT_KIND_PLANNED {
		return "sessions that outlasted a drain had to reconnect; any other harm has its own incident"
	}
	periods := worstPeriods(i)
	if i.GetEffect().GetCode() == reasons.EffectNone {
		return effectWords[reasons.EffectNone]
	}
	if isHarmless(i.GetEffect()) || len(periods) == 0 {
		return reasons.Text(i.GetEffect()) + "; clients may have failed for some seconds before Roster noticed"
	}
	until := "now"
	if end := periods[len(periods)-1].GetEndTime(); end != nil {
		until = word.Clock(end)
	}
	text := fmt.Sprintf("for %s between %s and %s: %s", worstLasted(i, now), word.Clock(periods[0].GetStartTime()), until, reasons.Text(i.GetEffect()))
	if effect, lasted := lesserEffect(i, now); explain.Is(effect, reasons.EffectMayFail) {
		text += "; some clients may have failed for another " + lasted
	} else if effect != nil {
		text += "; for another " + lasted + ": " + reasons.Text(effect)
	}
	return text
}

// otherEffects returns what users noticed that the main effects of the periods do not tell, the worst first.
func otherEffects(i *v1.Incident) (texts []string) {
	all := slices.Concat(slice.Map(i.GetPeriods(), (*v1.IncidentPeriod).GetOtherEffects)...)
	slices.SortStableFunc(all, func(a, b *v1.Reason) int { return explain.Harm(b) - explain.Harm(a) })
	for _, text := range reasons.Texts(all) {
		if !slices.Contains(texts, text) {
			texts = append(texts, text)
		}
	}
	return texts
}

// lesserEffect returns how clients failed beside the worst effect, and for how long, if that was longer than the worst
// effect itself. Otherwise the effect is nil. If no single effect lasted that long, it says that some may have failed.
func lesserEffect(i *v1.Incident, now *timestamppb.Timestamp) (effect *v1.Reason, lasted string) {
	lesser := slice.Filter(i.GetPeriods(), func(p *v1.IncidentPeriod) bool {
		return explain.FailsClients(p.GetEffect()) && !explain.SameHarm(p.GetEffect(), i.GetEffect())
	})
	worst, _ := sumOfLengths(worstPeriods(i), now)
	for _, p := range lesser {
		alike := slice.Filter(lesser, func(other *v1.IncidentPeriod) bool { return explain.SameHarm(other.GetEffect(), p.GetEffect()) })
		if length, _ := sumOfLengths(alike, now); length > worst && !explain.Is(p.GetEffect(), reasons.EffectMayFail) {
			return p.GetEffect(), roughly(length)
		}
	}
	if all, _ := sumOfLengths(lesser, now); all > worst {
		return reasons.New(reasons.EffectMayFail), roughly(all)
	}
	return nil, ""
}

func worstPeriods(i *v1.Incident) []*v1.IncidentPeriod {
	return slice.Filter(i.GetPeriods(), func(p *v1.IncidentPeriod) bool { return explain.SameHarm(p.GetEffect(), i.GetEffect()) })
}

// worstLasted returns how long the worst effect lasted in all.
func worstLasted(i *v1.Incident, now *timestamppb.Timestamp) string {
	periods := worstPeriods(i)
	total, isExact := sumOfLengths(periods, now)
	if !isExact {
		return "up to " + roughly(total)
	}
	isUnknown := func(p *v1.IncidentPeriod) bool { return p.GetEffect().GetCode() == reasons.EffectUnknown }
	if slices.ContainsFunc(i.GetPeriods(), isUnknown) && !slices.ContainsFunc(periods, isUnknown) {
		return "at least " + roughly(total)
	}
	return roughly(total)
}

func sumOfLengths(periods []*v1.IncidentPeriod, now *timestamppb.Timestamp) (total time.Duration, isExact bool) {
	isExact = true
	for _, p := range periods {
		length, exact := explain.Length(p, now.AsTime())
		total, isExact = total+length, isExact && exact
	}
	return total, isExact
}

// shortCause returns the main cause of an incident. On a terminal, it leaves out a long message.
func shortCause(look Look, i *v1.Incident) string {
	const longest = 100
	text := reasons.Text(cmp.Or(i.GetCauses()...))
	if len(text) > longest && !look.inPipe() {
		text = text[:strings.LastIndex(text[:longest], " ")+1] + "…"
	}
	if more := len(i.GetCauses()) - 1; more > 0 {
		text += ", and " + english.Count(more, "more cause")
	}
	if returns(i) {
		text = times(i) + ": " + text
	} else if len(i.GetNodes()) == 1 && slices.ContainsFunc(i.GetObstacles(), explain.Flaps) {
		text = "again and again: " + text
	}
	if i.GetKind() == v1.IncidentKind_INCIDENT_KIND_PLANNED {
		text = "planned: " + text
	}
	return text
}

// between returns the time from start to end, or to now if end is nil. It is at least a second.
func between(start, end, now *timestamppb.Timestamp) time.Duration {
	return max(onTheClock(start, cmp.Or(end, now)), time.Second)
}

// onTheClock returns the difference of two times as screens show them, in whole seconds.
func onTheClock(from, to *timestamppb.Timestamp) time.Duration {
	return time.Duration(to.GetSeconds()-from.GetSeconds()) * time.Second
}

// roughly returns a duration with at most two units.
func roughly(d time.Duration) string {
	if d >= time.Hour {
		return duration.Text(d.Round(time.Minute))
	}
	return duration.Text(d.Round(time.Second))
}
