package problems

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"roster/internal/explain"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// Messages returns the problems for the API: those with a sentence, and those that they follow from.
func (l List) Messages() (all []*v1.Problem) {
	listed := map[*Problem]bool{}
	for _, p := range l.all {
		if p.NoSentence && p.Advice == nil {
			continue
		}
		for ; p != nil; p = l.from[p] {
			listed[p] = true
		}
	}
	kept := slice.Filter(l.all, func(p *Problem) bool { return listed[p] })
	for i, p := range kept {
		isFault := p.Severity >= Warning
		m := &v1.Problem{
			Number:      uint32(i + 1),
			FollowsFrom: uint32(slices.Index(kept, l.from[p]) + 1),
			Subject:     explain.Subject(p.Cause),
			Severity:    p.Severity,
			Planned:     p.Planned,
		}
		m.Cause, m.Fix = p.Fix.of(p.Cause, isFault)
		if isFault {
			m.Effects = p.Effects
		}
		all = append(all, m)
	}
	return all
}

// of returns a cause without its advice, and the next step.
func (f Fix) of(whole *v1.Reason, isFault bool) (cause, next *v1.Reason) {
	cause, advice := reasons.CutFix(whole)
	switch {
	case f.Step != nil:
		return cause, f.Step
	case !isFault || f.Command == nil:
		return cause, advice
	case advice == nil:
		return cause, f.Command
	case f.Checks:
		return cause, reasons.With(proto.CloneOf(f.Command), advice)
	}
	return cause, advice
}
