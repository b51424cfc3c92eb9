package leader

import (
	"fmt"
	"strings"

	"roster/internal/explain"
	"roster/internal/slice"
	"roster/proto/english"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// maxNamed bounds how many items one refusal names. The plan lists all of them.
const maxNamed = 3

func joinFirst(sentences []string) string {
	if n := len(sentences); n > maxNamed {
		return fmt.Sprintf("%s; and %d more", strings.Join(sentences[:maxNamed], "; "), n-maxNamed)
	}
	return strings.Join(sentences, "; ")
}

// shortageSentence lists the plan's conflicts, or its shortages if it has no conflicts.
func shortageSentence(file string, plan *v1.Plan) string {
	var sentences []string
	for _, c := range explain.ShortageConflicts(plan) {
		rules := slice.Map(c.GetRules(), func(r *v1.Rule) string { return ruleText(file, r) })
		sentences = append(sentences, fmt.Sprintf("%s (%s)", strings.TrimRight(reasons.Text(c.GetReason()), "."), strings.Join(rules, "; ")))
	}
	if len(sentences) == 0 {
		short := plan.GetShortages()
		if ofPools := slice.Filter(short, func(s *v1.Shortage) bool { return s.GetPool() != "" }); len(ofPools) > 0 {
			short = ofPools // the others follow from them, or only say what the plan waits for
		}
		for _, s := range short {
			sentences = append(sentences, strings.TrimRight(reasons.Text(s.GetReason()), "."))
		}
	}
	return joinFirst(sentences)
}

// ruleText returns a rule with its place in the file, such as `imap.yaml:4: …`.
func ruleText(file string, r *v1.Rule) string {
	switch {
	case r.GetLine() != 0 && file != "":
		return fmt.Sprintf("%s:%d: %s: %s", file, r.GetLine(), r.GetPath(), reasons.Text(r.GetText()))
	case r.GetLine() != 0:
		return fmt.Sprintf("line %d: %s: %s", r.GetLine(), r.GetPath(), reasons.Text(r.GetText()))
	case r.GetPath() != "":
		return r.GetPath() + ": " + reasons.Text(r.GetText())
	}
	return reasons.Text(r.GetText())
}

func belowFloorSentence(plan *v1.Plan) string {
	var sentences []string
	for _, g := range plan.GetBelowFloor() {
		where := ""
		if g.GetPart() != "" {
			where = " in " + g.GetPart()
		}
		sentences = append(sentences, fmt.Sprintf("in wave %d, %s is ready on %s%s, below its floor of %d: %s", g.GetWave(), g.GetService(), english.Count(g.GetReady(), "node"), where, g.GetFloor(), strings.TrimRight(reasons.Text(g.GetReason()), ".")))
	}
	return joinFirst(sentences)
}

// shortageFix returns advice for resolving a shortage. drained are the drained nodes that
// could fill the empty slots.
func shortageFix(plan *v1.Plan, drained []string) string {
	if len(drained) == 0 {
		return "fix: " + explain.ShortageFix(plan)
	}
	call := english.Form(len(drained), "`roster node undrain "+drained[0]+"`", "`roster node undrain` for them")
	return fmt.Sprintf("the drain of %s leaves these slots empty; fix: run %s, add nodes, or change the pools", english.And(drained), call)
}
