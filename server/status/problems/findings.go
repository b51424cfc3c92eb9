package problems

import (
	"cmp"
	"math"
	"slices"

	"roster/internal/explain"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// group has the problems of one finding.
type group struct {
	// causes are alike. There is at least one.
	causes    []*Problem
	followers []*Problem
	// effects is empty for a note.
	effects  []*v1.Reason
	severity v1.Severity
}

// Findings returns one finding for each cause, the most harmful one first. While planned work explains the
// whole state, its problems are notes.
func (l List) Findings(plannedWork bool) []*v1.Finding {
	groups := l.groups()
	for _, g := range groups {
		g.severity = max(worstSeverity(g.causes), worstSeverity(g.followers))
		isPlanned := plannedWork && g.causes[0].Planned
		if worstSeverity(g.causes) >= Warning && !isPlanned {
			g.effects = effectsOf(g.causes, g.followers)
		}
	}
	slices.SortStableFunc(groups, func(a, b *group) int {
		return cmp.Or(cmp.Compare(b.harm(), a.harm()), cmp.Compare(b.causes[0].Priority, a.causes[0].Priority))
	})
	var findings, advice []*v1.Finding
	count, advised := map[string]int{}, map[string]bool{}
	for _, g := range groups {
		code := g.causes[0].shown().GetCode()
		count[code]++
		if count[code] > MostSimilar {
			continue
		}
		f, unused := g.finding()
		if len(f.GetEffects()) > 0 {
			advised[reasons.Key(f.GetFix())] = true
		} else if advised[reasons.Key(f.GetFix())] {
			f.Fix = nil // a fault has it as its next step
		}
		findings, advice = append(findings, f), append(advice, slice.Map(unused, note)...)
	}
	if more := len(groups) - len(findings); more > 0 {
		advice = append(advice, note(reasons.New(reasons.MoreReasons, "more", reasons.Number(more))))
	}
	return append(findings, advice...)
}

func note(r *v1.Reason) *v1.Finding {
	return &v1.Finding{Cause: r, Severity: Note, Subject: explain.Subject(r)}
}

// groups puts each problem with its cause, and causes that are alike together.
func (l List) groups() (all []*group) {
	alike, of := map[Key]*group{}, map[*Problem]*group{}
	for _, p := range l.all {
		if l.from[p] != nil || p.NoFinding {
			continue
		}
		key := Key{p.shown().GetCode(), cmp.Or(p.Alike, reasons.Key(p.shown()))}
		if alike[key] == nil {
			alike[key] = &group{}
			all = append(all, alike[key])
		}
		of[p] = alike[key]
		of[p].causes = append(of[p].causes, p)
	}
	for _, p := range l.all {
		if g := of[l.causeOf(p)]; g != nil && l.from[p] != nil {
			g.followers = append(g.followers, p)
		}
	}
	return all
}

func (g *group) harm() int {
	if g.severity == NoQuorum {
		return math.MaxInt // the other findings may be old, and no command works
	}
	return explain.Harm(g.effects...)
}

// finding returns the finding of a group. unused is the advice of followers that the finding names, if it
// has another next step.
func (g *group) finding() (f *v1.Finding, unused []*v1.Reason) {
	first := g.causes[0]
	f = &v1.Finding{
		Effects:  g.effects,
		Actions:  slices.Clone(first.Actions),
		Severity: g.severity,
		Planned:  first.Planned && onlyPlanned(slices.Concat(g.causes, g.followers)),
	}
	f.Cause, f.Fix = first.Fix.of(merged(slice.Map(g.causes, (*Problem).shown)), len(g.effects) > 0)
	f.Subject = explain.Subject(f.GetCause())

	adding := slice.Filter(g.followers, func(p *Problem) bool { return len(p.Adds.Actions) > 0 || p.Adds.Next != nil })
	slices.SortStableFunc(adding, func(a, b *Problem) int { return cmp.Compare(a.Adds.Rank, b.Adds.Rank) })
	var chosen *Problem
	for _, p := range adding {
		f.Actions = append(f.Actions, slice.Map(p.Adds.Actions, withoutFix)...)
		f.Subject.Members = append(f.Subject.Members, explain.Subject(p.Cause).GetMembers()...)
		if p.Adds.Next == nil {
			continue
		}
		if next := p.Adds.Next(g.effects); next != nil {
			f.Fix, chosen = next, p
		}
	}
	for _, p := range adding {
		if p != chosen && p.Advice != nil {
			unused = append(unused, p.Advice)
		}
	}
	return f, unused
}

func withoutFix(r *v1.Reason) *v1.Reason {
	cause, _ := reasons.CutFix(r)
	return cause
}
