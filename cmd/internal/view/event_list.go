package view

import (
	"maps"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"roster/cmd/internal/table"
	"roster/cmd/internal/word"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// Events returns a table of events, from old to new. It gets them from new to old.
func Events(look Look, events []*v1.Event) string {
	if len(events) == 0 {
		return "No event matches.\n"
	}
	events = slices.Clone(events)
	slices.Reverse(events)
	draw := eventsByDay
	if look.showsAll() {
		draw = everyEvent
	}
	text := draw(look, events)
	if slices.ContainsFunc(events, func(e *v1.Event) bool { return word.Who(e.GetActor()) == "local" }) {
		text += look.Paint.Dim(`A cluster without certificates calls every user and agent "local".`) + "\n"
	}
	return text
}

func everyEvent(look Look, events []*v1.Event) string {
	t := look.table(">INDEX", "TIME", "EVENT", "BY", "WHAT")
	for _, e := range events {
		t.Row(e.GetIndex(), word.Time(e.GetTime()), table.Paint(look.EventStyle(e), e.GetKind()), word.Who(e.GetActor()), EventText(e))
	}
	return t.String()
}

// eventsByDay returns one table for each day, below its date.
func eventsByDay(look Look, events []*v1.Event) string {
	date := func(e *v1.Event) string { return e.GetTime().AsTime().Format(time.DateOnly) }
	var days []string
	for _, day := range GroupBy(events, date) {
		t := look.table("TIME", "EVENT", "BY", "WHAT")
		for _, e := range slice.Map(alikeEvents(day), foldedEvent) {
			by := word.Who(e.GetActor())
			if strings.HasSuffix(e.GetActor(), "agent/"+e.GetNode()) {
				by = "agent" // the text names its node
			}
			t.Row(word.Clock(e.GetTime()), table.Paint(look.EventStyle(e), e.GetKind()), by, EventText(e))
		}
		days = append(days, look.Paint.Bold(date(day[0]))+", times in UTC\n"+t.String())
	}
	return strings.Join(days, "\n")
}

// atOnce is the longest time between events that share a row.
const atOnce = 2 * time.Second

// alikeEvents groups the events that say the same about several services.
func alikeEvents(events []*v1.Event) (rows [][]*v1.Event) {
	for _, e := range events {
		if i := rowFor(e, rows); i >= 0 {
			rows[i] = append(rows[i], e)
		} else {
			rows = append(rows, []*v1.Event{e})
		}
	}
	return rows
}

// rowFor returns the row that an event can join, or -1. The events of one service on one node keep
// their order, also towards those of the whole node.
func rowFor(e *v1.Event, rows [][]*v1.Event) int {
	family, _, _ := strings.Cut(e.GetKind(), ".")
	takesList := slices.Contains([]string{"assignment", "service", "floor"}, family)
	if !takesList || e.GetMessage().GetCode() != reasons.EventCode(e.GetKind()) {
		return -1
	}
	staysBefore := func(other *v1.Event) bool { return other.GetService() == e.GetService() || other.GetService() == "" }
	for i, row := range slices.Backward(rows) {
		if e.GetTime().AsTime().Sub(row[0].GetTime().AsTime()) > atOnce {
			break
		}
		if row[0].GetNode() != e.GetNode() {
			continue
		}
		if slices.ContainsFunc(row, staysBefore) {
			break
		}
		if exceptService(row[0]) == exceptService(e) {
			return i
		}
	}
	return -1
}

// exceptService returns a key for all that an event says, apart from its service.
func exceptService(e *v1.Event) [3]string {
	return [3]string{e.GetActor(), reasons.Key(withService(e.GetMessage(), "")), reasons.Key(withService(e.GetReason(), ""))}
}

// foldedEvent returns the first of some events, with the services of all in its message.
func foldedEvent(alike []*v1.Event) *v1.Event {
	if len(alike) == 1 {
		return alike[0]
	}
	services := slice.Map(alike, (*v1.Event).GetService)
	slices.Sort(services)
	e := proto.CloneOf(alike[0])
	e.Message = withService(reasons.Event(e), reasons.List(services))
	return e
}

// withService returns a reason without its text, and with another argument `service`, also in its details.
func withService(r *v1.Reason, service string) *v1.Reason {
	if r.GetCode() == "" {
		return r
	}
	next := &v1.Reason{Code: r.GetCode(), Args: maps.Clone(r.GetArgs())}
	if next.GetArgs()["service"] != "" {
		next.Args["service"] = service
	}
	for _, detail := range r.GetDetails() {
		next.Details = append(next.Details, withService(detail, service))
	}
	return next
}
