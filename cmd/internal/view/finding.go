package view

import (
	"fmt"
	"slices"
	"strings"

	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// Findings fits the findings into some lines. The first one is always complete. Another one is complete only if
// each later fault still has room for its cause and its next step. Of the notes of one kind it has only the first.
func Findings(look Look, s *v1.Status, lines int) string {
	all, noted := s.GetFindings(), map[string]bool{}
	shown := slice.Filter(all, func(f *v1.Finding) bool {
		kind := f.GetCause().GetCode() + f.GetCause().GetArgs()["warning"] // all warnings of agents share a code
		first := !noted[kind]
		noted[kind] = !isFault(f) && len(s.GetFindings()) > 0
		return first
	})
	text, complete := "", 0
	for i, f := range shown {
		fits := func(more string) bool { return look.height(text+more)+1 <= lines } // the last line says where all are
		laterFaults := strings.Join(slice.Map(slice.Filter(shown[i+1:], isFault), look.shortFinding), "")
		endsTheList := i == len(all)-1 && look.height(text+look.finding(f)) <= lines
		switch {
		case i == 0, i == complete && (endsTheList || fits(look.finding(f)+laterFaults)):
			text, complete = text+look.finding(f), complete+1
		case fits(look.shortFinding(f)):
			text += look.shortFinding(f)
		case fits(look.causeOnly(f)):
			text += look.causeOnly(f)
		}
	}
	if complete < len(all) {
		noun := "notes"
		if slices.ContainsFunc(all, isFault) {
			noun = "findings"
		}
		more := fmt.Sprintf("• all %d %s in full: `roster status --all`", len(all), noun)
		if nodes := onlyIn(all, shown); len(nodes) > 0 {
			more += ", also about " + strings.Join(nodes, " ")
		}
		text += look.cut(more, look.forText().Width) + "\n"
	}
	return text
}

// shortFinding returns the cause of a finding on one line, and below it the next step.
func (l Look) shortFinding(f *v1.Finding) string {
	var next strings.Builder
	if f.GetFix() != nil {
		l.text(&next, "  "+l.Paint.Note("Next: "), reasons.Text(f.GetFix()))
	}
	return l.causeOnly(f) + next.String()
}

func (l Look) causeOnly(f *v1.Finding) string {
	return "• " + l.cut(reasons.Text(f.GetCause()), l.forText().Width-2) + "\n"
}

// onlyIn returns the nodes that are the subject of a finding, but of none that is shown.
func onlyIn(all, shown []*v1.Finding) []string {
	subject := func(f *v1.Finding) string { return f.GetCause().GetArgs()["node"] }
	named := append(slice.Map(shown, subject), "")
	var others []string
	for _, id := range slice.Map(all, subject) {
		if !slices.Contains(named, id) && !slices.Contains(others, id) {
			others = append(others, id)
		}
	}
	return others
}

// Faults returns a warning for each fault in a status, with its effects.
func Faults(look Look, s *v1.Status) string {
	var out strings.Builder
	for _, f := range slice.Filter(s.GetFindings(), isFault) {
		text := reasons.Text(f.GetCause()) + ". Users: " + strings.Join(reasons.Texts(f.GetEffects()), "; ")
		look.forText().text(&out, look.Paint.Warn("Warning:")+" ", text)
	}
	return out.String()
}

// isFault reports whether a finding is more than a note.
func isFault(f *v1.Finding) bool { return len(f.GetEffects()) > 0 }

// finding returns a note as a list item, and any other finding as a paragraph.
func (l Look) finding(f *v1.Finding) string {
	var out strings.Builder
	add := func(lead string, all ...*v1.Reason) {
		if texts := slice.Filter(reasons.Texts(all), func(text string) bool { return text != "" }); len(texts) > 0 {
			l.text(&out, lead, strings.Join(texts, "; "))
		}
	}
	if !isFault(f) {
		add("• ", f.GetCause(), f.GetFix())
		return out.String()
	}
	out.WriteString("\n")
	if f.GetSeverity() == v1.Severity_SEVERITY_WARNING {
		out.WriteString(l.Paint.Warn("This is a warning. It does not change the cluster's state.") + "\n")
	}
	add(l.Paint.Bold("Users:  "), f.GetEffects()...)
	add(l.Paint.Bold("Cause:  "), f.GetCause())
	add(l.Paint.Dim("Roster: "), f.GetActions()...)
	add(l.Paint.Note("Next:   "), f.GetFix())
	return out.String()
}
