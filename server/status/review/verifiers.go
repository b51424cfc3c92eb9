package review

import (
	"cmp"
	"time"

	"roster/internal/evidence"
	"roster/proto/enum"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// reportMayTake is the time that a late report gets, as during an election.
const reportMayTake = 30 * time.Second

// Broken returns why a verifier does not test mail, or nil. It may miss one report.
func Broken(v *v1.Verifier, now time.Time) *v1.Reason {
	heard := v.GetReportTime().AsTime()
	switch {
	case now.Sub(heard) > 2*v.GetInterval().AsDuration()+reportMayTake:
		return reasons.New(reasons.VerifierSilent, "verifier", v.GetName(), "since", reasons.Time(heard))
	case v.GetFailures() >= evidence.FailuresInARow:
		return reasons.With(reasons.New(reasons.VerifierFailing, "verifier", v.GetName()), reasons.Quote(v.GetFailure()))
	}
	if last := triesNothing(v); last != nil {
		return reasons.With(reasons.New(reasons.VerifierFailing, "verifier", v.GetName()), reasons.Quote(last.GetAnswer()))
	}
	return nil
}

// triesNothing returns one result of a verifier that has repeatedly tried none of its paths, or nil.
func triesNothing(v *v1.Verifier) (first *v1.VerifyResult) {
	for _, p := range v.GetPaths() {
		switch {
		case staysUntried(p):
			first = cmp.Or(first, p.GetLast())
		case p.GetLast().GetOutcome() != evidence.Absent:
			return nil
		}
	}
	return first
}

func staysUntried(p *v1.VerifyPath) bool {
	return p.GetLast().GetOutcome() == evidence.NotTried && p.GetMisses() >= evidence.FailuresInARow
}

// Untried names the paths that a verifier has repeatedly not tried.
func Untried(v *v1.Verifier) (all []*v1.Reason) {
	for _, p := range v.GetPaths() {
		if last := p.GetLast(); staysUntried(p) {
			all = append(all, reasons.New(reasons.VerifyNotTried, "verifier", v.GetName(), "services", last.GetService(),
				"nodes", last.GetNode(), "via", last.GetVia(), "why", enum.Word(last.GetObstacle())))
		}
	}
	return merged(all)
}

// Summary returns the row of a verifier in the status.
func (r Reports) Summary(v *v1.Verifier, now time.Time) *v1.VerifierStatus {
	counts := map[v1.VerifyOutcome]uint32{}
	for _, p := range v.GetPaths() {
		counts[p.GetLast().GetOutcome()]++
	}
	return &v1.VerifierStatus{
		Name:             v.GetName(),
		Ok:               Broken(v, now) == nil && len(r.FailedPaths(v, evidence.FailuresInARow)) == 0,
		ReportTime:       v.GetReportTime(),
		DeliveryTime:     v.GetDeliveryTime(),
		DeliveryDuration: v.GetDeliveryDuration(),
		Passed:           counts[evidence.Passed],
		Failed:           counts[evidence.Failed],
		NotTried:         counts[evidence.NotTried],
	}
}
