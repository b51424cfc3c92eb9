package view

import (
	"cmp"
	"slices"
	"strings"

	"roster/cmd/internal/table"
	"roster/cmd/internal/word"
	"roster/internal/diagnosis"
	"roster/internal/health"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// nodeHealth writes the state and the tests of each service. Services with the same ones share a row.
// Each test that has not passed also gets a sentence.
func nodeHealth(out *strings.Builder, look Look, n *v1.Node, all []*v1.ServiceHealth) {
	t := look.table("HEALTH", "TESTS", "SERVICES")
	for _, same := range GroupBy(all, func(h *v1.ServiceHealth) string { return healthText(n, h) + testList(h) }) {
		state := table.Paint(look.StateStyle(same[0].GetGrade()), healthText(n, same[0]))
		t.Row(state, testList(same[0]), word.List(slice.Map(same, (*v1.ServiceHealth).GetService)))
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

// testList has the result of each test of a service. Its state already says whether it is down or listens.
func testList(h *v1.ServiceHealth) string {
	var results []string
	for _, s := range h.GetSignals() {
		if s.GetName() != health.Heard && s.GetName() != health.Listens {
			results = append(results, reasons.TestName(s.GetName())+" "+partResult(s.GetValue()))
		}
	}
	return word.List(slices.Compact(results))
}

// passedNowhere says why a false signal has not made a service sick, or returns "".
func passedNowhere(h *v1.ServiceHealth, s *v1.Signal) string {
	if s.GetValue() != health.False || health.GradeOf(h.GetGrade()) >= health.Unsteady {
		return ""
	}
	if s.GetName() == health.IdleCheck {
		return ". This check may need a daemon that runs or has run, so it does not count"
	}
	return ". This check has passed on no node yet, so it may be wrong"
}

// healthText returns the state of a service. One that is not in use cannot be ready.
func healthText(n *v1.Node, h *v1.ServiceHealth) string {
	state := health.WordOf(h)
	warning, isReady := strings.CutPrefix(state, reasons.WordReady)
	switch {
	case isReady && node.Assignment(n, h.GetService()).GetWanted() == v1.Wanted_WANTED_DRAINING:
		return "draining" + warning
	case isReady && !h.GetIdle() && h.GetUnproven():
		return state + ", unproven"
	case !h.GetIdle():
		return state
	case !isReady:
		return "not in use, " + state
	case warning != "":
		return "not in use" + warning
	case h.GetKnownToWork():
		return "not in use, known to work"
	}
	return "not in use, not known to work"
}

func signalText(s *v1.Signal, withTime bool) string {
	text := reasons.TestFault(s)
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
			message = diagnosis.OneLine(message, look.Width)
		}
		label := "Spares with a warning: "
		if reasons.ServiceWord(health.Impaired.Proto(), signal) == reasons.WordSick {
			label = "Spares that are sick: "
		}
		look.text(out, look.Paint.Warn(label), ids(impaired.names[signal])+"; "+message)
	}
}

// impairedBy returns the signal that impairs a service of a spare, or nil.
func impairedBy(spare *v1.Spare) *v1.Signal {
	for _, h := range spare.GetServices() {
		if health.GradeOf(h.GetGrade()) >= health.Unsteady {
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
