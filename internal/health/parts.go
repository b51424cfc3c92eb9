package health

import (
	"slices"
	"strings"

	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// The signal works has parts. A report has the operator's own check under the name "works", and each part
// of a default check under a name such as "works/envelope". The worst of them is the value of the signal.

// PartSignal returns the name that a part of a default check has in a report. For "", it returns Works.
func PartSignal(part string) string {
	if part == "" {
		return Works
	}
	return node.PartPrefix + part
}

func hasParts(r *v1.ServiceReport) bool { return slices.ContainsFunc(r.GetSignals(), node.IsPart) }

// worstOfWorks returns the worst reading among the entries of the signal works.
func worstOfWorks(r *v1.ServiceReport) reading {
	var worst reading
	worstRank := -1
	for _, s := range r.GetSignals() {
		if !node.OfWorks(s) || leftOut(s) {
			continue
		}
		is := readingOf(s)
		if s.GetUncompared() {
			is.value = NoResult
		}
		if is.value == True {
			is.detail, is.parts = "", nil // it describes only one part
		}
		// The whole check has passed only since its last part has.
		passedLater := is.value == True && worst.value == True && is.since.AsTime().After(worst.since.AsTime())
		if rank := rankOf(is); rank > worstRank || passedLater {
			worst, worstRank = is, rank
		}
	}
	return worst
}

// leftOut reports whether a part says nothing about health: it cannot be tried on its host, it has no
// clients to judge, or it may not fit there and has passed nowhere.
func leftOut(s *v1.Signal) bool {
	notTried := s.GetValue() == NotApplicable && s.GetDetail() != ""
	onlyWarns := s.GetAdded() && !s.GetPassedElsewhere()
	return notTried || lacksClients(s) || onlyWarns
}

// bestFirst orders the values of parts. A part that does not run now keeps the whole check from passing.
var bestFirst = []v1.SignalValue{True, NotApplicable, NoResult, False}

// WorseValue reports whether the first value of a check is worse than the second.
func WorseValue(a, b v1.SignalValue) bool {
	return slices.Index(bestFirst, a) > slices.Index(bestFirst, b)
}

func rankOf(r reading) int {
	if r.counts() {
		return len(bestFirst)
	}
	return slices.Index(bestFirst, r.value)
}

// FailedParts returns the entries of the signal works that are false, whether or not they count.
func FailedParts(r *v1.ServiceReport) (all []*v1.Signal) {
	for _, s := range r.GetSignals() {
		if node.OfWorks(s) && s.GetValue() == False {
			all = append(all, s)
		}
	}
	return all
}

// describeParts returns the parts of a default check under their own names.
func describeParts(r *v1.ServiceReport) (all []*v1.Signal) {
	for _, s := range r.GetSignals() {
		if name, is := strings.CutPrefix(s.GetName(), node.PartPrefix); is {
			all = append(all, &v1.Signal{
				Name: name, Value: s.GetValue(), ChangeTime: s.GetChangeTime(), Detail: s.GetDetail(), Diagnosis: s.GetDiagnosis(),
				Passed: s.GetPassed(), PassedElsewhere: s.GetPassedElsewhere(), Added: s.GetAdded(), Uncompared: s.GetUncompared(),
			})
		}
	}
	return all
}
