package view

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"roster/cmd/internal/table"
	"roster/cmd/internal/word"
	"roster/internal/diagnosis/errtext"
	"roster/internal/health"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// nodeHealth writes the grade and the signals of each service. Services with the same ones share a row.
// Each signal that is not true also gets a sentence.
func nodeHealth(out *strings.Builder, look Look, all []*v1.ServiceHealth) {
	t := look.table("GRADE", "SIGNALS", "SERVICES")
	for _, same := range GroupBy(all, func(h *v1.ServiceHealth) string { return gradeText(h) + signalList(h) }) {
		grade := table.Paint(look.StateStyle(same[0].GetGrade()), gradeText(same[0]))
		t.Row(grade, signalList(same[0]), word.List(slice.Map(same, (*v1.ServiceHealth).GetService)))
	}
	section(out, t)
	var faults namesByText
	var parts triedParts
	for _, h := range all {
		parts.addService(h.GetService(), h.GetParts())
		for _, s := range h.GetSignals() {
			if s.GetValue() != health.True {
				faults.add(signalText(s, true)+passedNowhere(h, s), h.GetService())
			}
		}
	}
	faults.shorten(len(all), "all services")
	faults.writeItems(out, look, "")
	parts.shorten(len(all), "all services")
	parts.write(out, look, "")
}

// signalList names the signals of a service, with each value that is not true.
func signalList(h *v1.ServiceHealth) string {
	return word.List(slice.Map(h.GetSignals(), func(s *v1.Signal) string {
		if s.GetValue() == health.True {
			return s.GetName()
		}
		return s.GetName() + ": " + word.Of(s.GetValue())
	}))
}

// passedNowhere says why a false signal has not made a service impaired, or returns "".
func passedNowhere(h *v1.ServiceHealth, s *v1.Signal) string {
	if s.GetValue() != health.False || h.GetGrade() >= health.Impaired {
		return ""
	}
	if s.GetName() == health.IdleCheck {
		return ". This check may need a daemon that runs or has run, so it does not count"
	}
	return ". This check has passed on no node yet, so it may be wrong"
}

func gradeText(h *v1.ServiceHealth) string {
	grade := word.Of(h.GetGrade())
	switch {
	case !h.GetIdle():
		return grade
	case h.GetKnownToWork():
		return grade + " (idle, known to work)"
	case h.GetGrade() == health.Good:
		return grade + " (idle, not known to work)"
	}
	return grade + " (idle)"
}

func signalText(s *v1.Signal, withTime bool) string {
	text := fmt.Sprintf("%q is %s", s.GetName(), word.Of(s.GetValue()))
	if withTime && s.GetChangeTime() != nil {
		text += " since " + word.Time(s.GetChangeTime())
	}
	if s.GetDetail() != "" {
		text += ": " + reasons.CheckMessage(s.GetDetail())
	}
	return text
}

// spares writes which spares are known to work. Those that one signal impairs share a line, with the
// message of the first one. Unless whole is true, a terminal gets it shortened.
func spares(out *strings.Builder, look Look, all []*v1.Spare, whole bool) {
	var sound, impaired namesByText
	messages := map[string]string{}
	for _, spare := range all {
		if s := impairedBy(spare); s != nil {
			impaired.add(s.GetName(), spare.GetNode())
			messages[s.GetName()] = cmp.Or(messages[s.GetName()], signalText(s, false))
		} else {
			sound.add(knownText(spare), spare.GetNode())
		}
	}
	for _, text := range slices.Sorted(slices.Values(sound.texts)) {
		look.text(out, look.Paint.Dim("Spares "+text+": "), ids(sound.names[text]))
	}
	for _, signal := range impaired.texts {
		message := messages[signal]
		if !whole && !look.inPipe() {
			message = errtext.Line(message, look.Width)
		}
		look.text(out, look.Paint.Warn("Spares that are impaired: "), ids(impaired.names[signal])+"; "+message)
	}
}

// impairedBy returns the signal that impairs a service of a spare, or nil.
func impairedBy(spare *v1.Spare) *v1.Signal {
	for _, h := range spare.GetServices() {
		if h.GetGrade() >= health.Impaired {
			return cmp.Or(h.GetSignals()...)
		}
	}
	return nil
}

func knownText(spare *v1.Spare) string {
	switch len(slice.Filter(spare.GetServices(), (*v1.ServiceHealth).GetKnownToWork)) {
	case 0:
		return "not known to work"
	case len(spare.GetServices()):
		return "known to work"
	}
	return "known to work for some services"
}
