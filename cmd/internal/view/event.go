package view

import (
	"fmt"
	"slices"
	"strings"

	"roster/cmd/internal/word"
	"roster/fsm"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// EventLines returns one event per line, in the given order, without a header.
func EventLines(look Look, events []*v1.Event) string {
	var out strings.Builder
	for _, event := range events {
		out.WriteString(Event(look, event) + "\n")
	}
	return look.Wrapped(out.String())
}

// Event returns one event as a line.
func Event(look Look, event *v1.Event) string {
	return fmt.Sprintf("%s  %s  %s", look.Paint.Dim(fmt.Sprintf("%-6d", event.GetIndex())+"  "+word.Time(event.GetTime())),
		EventKind(look, event), EventText(event))
}

// EventKind returns the kind of an event in its colour.
func EventKind(look Look, event *v1.Event) string {
	return look.EventStyle(event)(fmt.Sprintf("%-19s", event.GetKind()))
}

// EventStyle returns the colour of an event.
func (l Look) EventStyle(event *v1.Event) func(string) string {
	kind := event.GetKind()
	_, happened, _ := strings.Cut(kind, ".")
	switch {
	case happened == "down", strings.Contains(kind, "fail"), strings.Contains(kind, "broken"):
		return l.Paint.Bad
	case slices.Contains(warningKinds, happened), kind == fsm.EventFreezeCreated, kind == fsm.EventSessionsStopped, strings.Contains(kind, "refused"):
		return l.Paint.Warn
	case slices.Contains(recoveryKinds, happened):
		return l.Paint.Good
	default:
		return l.Paint.Note
	}
}

// These are second words of event kinds. Those in warningKinds need attention, and
// those in recoveryKinds end a problem.
var (
	warningKinds  = []string{"suspect", "not_ready", "drain", "stop", "stand-in", "frozen", "ahead", "began", "rejected"}
	recoveryKinds = []string{"ready", "up", "restored", "returned", "unfrozen", "confirmed", "adopted", "ended", "expired", "settled", "approved", "rebalanced"}
)

// EventText returns the event's message and reason.
func EventText(event *v1.Event) string {
	text := reasons.Text(event.GetMessage())
	if text == "" {
		parts := []string{event.GetService(), event.GetNode(), event.GetPool(), event.GetMember()}
		text = strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), " ")
	}
	if event.GetReason() == nil {
		return text
	}
	return text + ": " + reasons.Text(event.GetReason())
}
