package health

import (
	"roster/internal/diagnosis"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/enum"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// Summary is like Describe, without signals and parts.
func Summary(n *v1.Node, service string) *v1.ServiceHealth {
	h, unproven := Of(n, service), UnprovenOf(n, service) != nil
	return &v1.ServiceHealth{
		Service: service, Grade: h.Grade.Proto(), Idle: node.Assignment(n, service) == nil, KnownToWork: h.CheckPasses && !unproven, Unproven: unproven,
	}
}

// Describe returns the health of a service on a node with all signals that apply, as the API shows it.
func Describe(n *v1.Node, service string) *v1.ServiceHealth {
	s := subjectOf(n, service)
	out := Summary(n, service)
	for i := range signals {
		kind := &signals[i]
		r, reported := kind.readFrom(s), Reported(s.report, kind.name)
		if r.value == NotApplicable {
			continue
		}
		if r.since == nil && r.value == reported.GetValue() {
			r.since = reported.GetChangeTime()
		}
		out.Signals = append(out.Signals, &v1.Signal{
			Name: kind.name, Value: r.value, ChangeTime: r.since, Detail: r.detail, Diagnosis: r.parts,
			Passed: passedHere(s.report, kind.name), PassedElsewhere: reported.GetPassedElsewhere(),
		})
	}
	out.Parts = describeParts(s.report)
	return out
}

// Worst returns the signal that gives a service its grade. It returns nil if the grade is good.
func Worst(n *v1.Node, service string) *v1.Signal {
	return slice.Find(Describe(n, service).GetSignals(), (*v1.Signal).GetName, Of(n, service).Cause)
}

// Why returns the grade of a service with its cause, as a reason. It returns nil if the grade is good.
func Why(n *v1.Node, service string) *v1.Reason {
	worst := Worst(n, service)
	if worst == nil {
		return nil
	}
	why := reasons.New(reasons.ServiceHasGrade, "service", service, "node", n.GetId(),
		"grade", Of(n, service).Grade.String(), "signal", worst.GetName(), "result", enum.Word(worst.GetValue()))
	return reasons.With(why, diagnosis.QuoteDetail(worst))
}
