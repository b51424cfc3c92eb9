package view

import (
	"fmt"
	"strings"

	"roster/internal/slice"
	"roster/proto/english"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// Findings returns as many findings as fit into some lines, and at least one. Of the notes with one
// code it has only the first.
func Findings(look Look, s *v1.Status, lines int) string {
	all, noted := findingsOf(s), map[string]bool{}
	text, left := "", len(all)
	for _, f := range all {
		if noted[f.GetCause().GetCode()] {
			continue
		}
		longer := text + look.finding(f)
		if text != "" && look.height(longer)+min(left-1, 1) > lines {
			break
		}
		text, left = longer, left-1
		noted[f.GetCause().GetCode()] = len(f.GetEffects()) == 0 && len(s.GetFindings()) > 0
	}
	if left > 0 {
		text += fmt.Sprintf("• %s: `roster status --all`\n", english.Count(left, "more finding"))
	}
	return text
}

// findingsOf returns the findings of a status. Older members send only sentences, which become notes.
func findingsOf(s *v1.Status) []*v1.Finding {
	if len(s.GetFindings()) > 0 {
		return s.GetFindings()
	}
	return slice.Map(s.GetSentences(), func(r *v1.Reason) *v1.Finding { return &v1.Finding{Cause: r} })
}

// finding returns a note as a list item, and any other finding as a paragraph.
func (l Look) finding(f *v1.Finding) string {
	var out strings.Builder
	add := func(lead string, all ...*v1.Reason) {
		if texts := slice.Filter(reasons.Texts(all), func(text string) bool { return text != "" }); len(texts) > 0 {
			l.text(&out, lead, strings.Join(texts, "; "))
		}
	}
	if len(f.GetEffects()) == 0 {
		add("• ", f.GetCause(), f.GetFix())
		return out.String()
	}
	out.WriteString("\n")
	add(l.Paint.Bold("Users:  "), f.GetEffects()...)
	add(l.Paint.Bold("Cause:  "), f.GetCause())
	add(l.Paint.Dim("Roster: "), f.GetActions()...)
	add(l.Paint.Note("Next:   "), f.GetFix())
	return out.String()
}
