package view

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"roster/cmd/internal/table"
	"roster/cmd/internal/word"
	"roster/internal/errtext"
	"roster/internal/health"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// nodeHealth writes the grade and the signals of each service. Each signal that is not true also gets a sentence.
func nodeHealth(out *strings.Builder, look Look, all []*v1.ServiceHealth) {
	t := look.table("SERVICE", "GRADE", "SIGNALS")
	var faults namesByText
	var parts triedParts
	for _, h := range all {
		parts.addService(h.GetService(), h.GetParts())
		var signals []string
		for _, s := range h.GetSignals() {
			if s.GetValue() == health.True {
				signals = append(signals, s.GetName())
				continue
			}
			signals = append(signals, s.GetName()+": "+word.Of(s.GetValue()))
			faults.add(signalText(s, true)+passedNowhere(h, s), h.GetService())
		}
		t.Row(h.GetService(), table.Paint(look.StateStyle(h.GetGrade()), gradeText(h)), strings.Join(signals, ", "))
	}
	section(out, t)
	for _, text := range faults.texts {
		look.forText().text(out, "• ", strings.Join(faults.names[text], ", ")+": "+text)
	}
	parts.write(out, look, "")
}

// passedNowhere says why a false signal has not made a service impaired, or returns "".
func passedNowhere(h *v1.ServiceHealth, s *v1.Signal) string {
	if s.GetValue() != health.False || h.GetGrade() >= health.Impaired {
		return ""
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
// message of the first one. Unless whole is true, that message is shortened.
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
		if !whole {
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

// namesByText groups names by a text about them. texts keeps the order in which they came.
type namesByText struct {
	texts []string
	names map[string][]string
}

func (g *namesByText) add(text, name string) {
	if g.names == nil {
		g.names = map[string][]string{}
	}
	if g.names[text] == nil {
		g.texts = append(g.texts, text)
	}
	g.names[text] = append(g.names[text], name)
}
