// Package problems has the type of a problem, and derives all that status says from a list of them: the
// state, the sentences and the findings.
//
// A source describes only its own problems. It refers to those of other sources by keys, so the sources
// can run in any order. A problem that follows from no other one is a cause, and each cause is one finding.
//
// The package is pure. It must not know the cluster, or decide whether something is wrong. Begin reading
// at [Problem].
package problems

import (
	"cmp"
	"slices"

	"roster/internal/explain"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// The severities, the worst one last.
const (
	Note        = v1.Severity_SEVERITY_NOTE
	Warning     = v1.Severity_SEVERITY_WARNING
	Degraded    = v1.Severity_SEVERITY_DEGRADED
	SafeMode    = v1.Severity_SEVERITY_SAFE_MODE
	Frozen      = v1.Severity_SEVERITY_FROZEN
	FloorBroken = v1.Severity_SEVERITY_FLOOR_BROKEN
	NoQuorum    = v1.Severity_SEVERITY_NO_QUORUM
)

// Problem is one thing that is wrong, or that Roster waits for.
type Problem struct {
	// Cause says what is wrong. Its arguments name the subject.
	Cause    *v1.Reason
	Severity v1.Severity
	// Planned means that an operator's order explains it.
	Planned bool
	// Effects say what users notice. Those of a note are not shown.
	Effects []*v1.Reason
	// Actions say what Roster does about it.
	Actions []*v1.Reason
	Fix     Fix

	// Keys are the names by which other problems refer to it.
	Keys []Key
	// From has the problems that it may follow from. The first one that exists counts.
	From []Key
	// Adds goes into the finding of the problem that it follows from.
	Adds Addition

	// Shown takes the place of Cause in a finding. It may be nil.
	Shown *v1.Reason
	// Alike is equal for causes of one code that are one finding, with all their nodes and services.
	// If it is empty, only equal causes are.
	Alike string
	// Priority orders findings that do the same harm. A greater one comes first.
	Priority int
	// NoSentence and NoFinding keep the cause out of the sentences, or from having its own finding.
	NoSentence, NoFinding bool
	// Advice is one of the last sentences. It may be nil.
	Advice *v1.Reason
}

// Key names a problem. Among several problems with one key, it means the most harmful one.
type Key struct{ Kind, Name string }

// Fix says how to find the operator's next step. The first of these counts: Step, the advice in the text
// of the cause, and Command.
type Fix struct {
	Step *v1.Reason
	// Command is shown only for a fault.
	Command *v1.Reason
	// Checks means that Command also follows the advice in the text, to show whether it has helped.
	Checks bool
}

// Addition is what a problem adds to the finding of its cause.
type Addition struct {
	Actions []*v1.Reason
	// Next may return a better next step than the fix of the cause. It gets the effects of the finding.
	Next func(effects []*v1.Reason) *v1.Reason
	// Rank orders the actions. The next step with the greatest rank counts.
	Rank int
}

// Is adds keys to a problem, and returns it.
func (p *Problem) Is(keys ...Key) *Problem {
	p.Keys = append(p.Keys, keys...)
	return p
}

// Follows adds possible causes to a problem, and returns it.
func (p *Problem) Follows(keys ...Key) *Problem {
	p.From = append(p.From, keys...)
	return p
}

// Advises gives a problem a next step that is also a sentence, and returns it.
func (p *Problem) Advises(step *v1.Reason) *Problem {
	p.Fix.Step, p.Advice = step, step
	return p
}

func (p *Problem) shown() *v1.Reason { return cmp.Or(p.Shown, p.Cause) }

// MostSimilar is the number of similar sentences or findings after which the others are only counted.
const MostSimilar = 10

// Limited returns similar problems, of which only the first ones have sentences. All still count for the
// state and the findings.
func Limited(all []*Problem) []*Problem {
	if len(all) <= MostSimilar {
		return all
	}
	for _, p := range all[MostSimilar:] {
		p.NoSentence, p.Advice = true, nil
	}
	more := reasons.New(reasons.MoreLikeThis, "more", reasons.Number(len(all)-MostSimilar))
	return append(all, &Problem{Cause: more, Severity: Note, NoFinding: true})
}

// List has all problems of a cluster, and what each follows from.
type List struct {
	all  []*Problem
	from map[*Problem]*Problem
}

// Link finds out what each problem follows from. The order of the problems is that of their sentences.
func Link(all []*Problem) List {
	byKey := map[Key]*Problem{}
	for _, p := range all {
		for _, key := range p.Keys {
			if known := byKey[key]; known == nil || explain.Harm(p.Effects...) > explain.Harm(known.Effects...) {
				byKey[key] = p
			}
		}
	}
	l := List{all, map[*Problem]*Problem{}}
	for _, p := range all {
		for _, key := range p.From {
			if from := byKey[key]; from != nil && l.causeOf(from) != p { // nothing follows from itself
				l.from[p] = from
				break
			}
		}
	}
	return l
}

// causeOf returns the problem at the end of a problem's links.
func (l List) causeOf(p *Problem) *Problem {
	for l.from[p] != nil {
		p = l.from[p]
	}
	return p
}

// State returns the state that the worst problem gives.
func (l List) State() v1.StatusState {
	switch worstSeverity(l.all) {
	case NoQuorum:
		return v1.StatusState_STATUS_STATE_NO_QUORUM
	case FloorBroken:
		return v1.StatusState_STATUS_STATE_FLOOR_BROKEN
	case Frozen:
		return v1.StatusState_STATUS_STATE_FROZEN
	case SafeMode:
		return v1.StatusState_STATUS_STATE_SAFE_MODE
	case Degraded:
		return v1.StatusState_STATUS_STATE_DEGRADED
	}
	return v1.StatusState_STATUS_STATE_OK
}

// OnlyPlanned reports whether the cluster is at most degraded, and only by operators' orders.
func (l List) OnlyPlanned() bool { return worstSeverity(l.all) <= Degraded && onlyPlanned(l.all) }

func onlyPlanned(all []*Problem) bool {
	return !slices.ContainsFunc(all, func(p *Problem) bool { return p.Severity >= Degraded && !p.Planned })
}

func worstSeverity(all []*Problem) (worst v1.Severity) {
	for _, p := range all {
		worst = max(worst, p.Severity)
	}
	return worst
}

// Sentences returns the causes, and then the advice.
func (l List) Sentences() []*v1.Reason {
	var causes, advice []*v1.Reason
	for _, p := range l.all {
		if !p.NoSentence {
			causes = append(causes, p.Cause)
		}
		if p.Advice != nil {
			advice = append(advice, p.Advice)
		}
	}
	return append(causes, advice...)
}
