package virtual

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"roster/integration/virtual/judge"
	"roster/internal/explain"
	"roster/internal/slice"
	"roster/proto/enum"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// promptEvents is how many events of an incident are written without a pause, as the manual says.
const promptEvents = 8

// readIncidents asks for the incidents of the whole run, as an operator does on the next morning.
// zero is the time from which steps count.
func (w *world) readIncidents(zero time.Time) {
	ctx, cancel := context.WithTimeout(w.ctx, 30*time.Second)
	defer cancel()
	api := v1.NewIncidentServiceClient(w.api)
	answer, err := api.ListIncidents(ctx, &v1.ListIncidentsRequest{})
	if err != nil {
		w.log.say("morning", "no incidents: %v", err) // the judge misses them, unless the schema is old
		return
	}
	w.log.happens("incidents", strconv.Itoa(len(answer.GetIncidents())))
	for _, i := range slices.Backward(answer.GetIncidents()) {
		w.checkTexts(append(i.GetCauses(), i.GetEffect())...)
		w.log.happens("incident", enum.Word(i.GetKind()), i.GetCauses()[0].GetCode(), i.GetEffect().GetCode(), reasons.List(i.GetNodes()))
		for _, cause := range i.GetCauses() {
			w.log.happens("cause", cause.GetCode())
		}
		w.log.say("morning", "incident %d, %d times: %s", i.GetId(), i.GetOccurrences(), reasons.Texts(i.GetCauses()))
		one, err := api.GetIncident(ctx, &v1.GetIncidentRequest{Id: i.GetId()})
		if err != nil {
			w.log.breaks("incidents/no-timeline", "%v", err)
		}
		for _, step := range one.GetSteps() {
			w.checkTexts(step.GetMessage())
			w.log.happens("step", step.GetMessage().GetCode())
			if step.GetMessage().GetCode() == reasons.IncidentRecovery {
				w.log.happens("recovery", step.GetMessage().GetArgs()["count"])
			}
			w.log.say("morning", "  %s %s", step.GetTime().AsTime().Format(time.TimeOnly), reasons.Text(step.GetMessage()))
		}
		for _, p := range i.GetPeriods() {
			w.notePeriod(p, zero)
		}
		if i.GetKind() != v1.IncidentKind_INCIDENT_KIND_PLANNED {
			w.log.noteIncident(i, zero)
		}
	}
}

func (w *world) notePeriod(p *v1.IncidentPeriod, zero time.Time) {
	told, effects := periodOf(p), append([]*v1.Reason{p.GetEffect()}, p.GetOtherEffects()...)
	w.checkTexts(effects...)
	for _, effect := range effects {
		w.log.happens("period", effect.GetCode(), cmp.Or(reasons.List(explain.Services(effect)), "-"))
	}
	text := strings.Join(reasons.Texts(effects), "; also: ")
	w.log.say("morning", "  from %.0fs, for %.0fs: %s", told.Start.Sub(zero).Seconds(), told.Length.Seconds(), text)
}

func (j *journal) noteIncident(i *v1.Incident, zero time.Time) {
	told := judge.Incident{
		Start:   i.GetStartTime().AsTime(),
		Unknown: i.GetKind() == v1.IncidentKind_INCIDENT_KIND_UNKNOWN,
		Periods: slice.Map(i.GetPeriods(), periodOf),
		Lags:    i.GetEndTime() == nil && i.GetVersion() >= promptEvents,
		Text:    reasons.Text(i.GetCauses()[0]),
	}
	if i.GetEndTime() != nil {
		told.End = i.GetEndTime().AsTime()
		told.BeforeSteps = told.End.Before(zero)
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	j.history.Incidents = append(j.history.Incidents, told)
}

func periodOf(p *v1.IncidentPeriod) judge.Period {
	told := judge.Period{Start: p.GetStartTime().AsTime(), Effect: effectOf(p.GetEffect())}
	told.Others = slice.Map(p.GetOtherEffects(), effectOf)
	told.Length, _ = explain.Length(p, time.Now())
	if p.GetEndTime() != nil {
		told.End = p.GetEndTime().AsTime()
	}
	return told
}
