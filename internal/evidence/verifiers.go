package evidence

import (
	"cmp"
	"time"

	"roster/proto/enum"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// failuresInARow is how many rounds of a verifier must fail before status is not OK.
const failuresInARow = 2

// reportMayTake is the time that a late report gets, as during an election.
const reportMayTake = 30 * time.Second

// failedPaths returns the paths of a verifier that have failed in at least so many rounds in a row.
func (r Reports) failedPaths(v *v1.Verifier, rounds uint32) (all List) {
	for _, p := range v.GetPaths() {
		last := p.GetLast()
		public := last.GetVia() != ""
		isNews := public || contradicts(r.node(last.GetNode()), last.GetService(), v.GetRoundTime().AsTime())
		if p.GetFailures() < rounds || !isNews {
			continue
		}
		i := item{why: aboutPath(reasons.VerifyFails, v, last, "step", enum.Word(last.GetStep()))}
		switch {
		case public:
			i.key = keyOf("public", v.GetName(), last.GetService())
		case last.GetStep() == v1.VerifyStep_VERIFY_STEP_ARRIVE: // any node on the message's way may have lost it
			i.key = keyOf("arrival", v.GetName())
		default:
			i.key, i.node = pathKey("verifier", v, p), last.GetNode()
		}
		all = append(all, i)
	}
	return all
}

func pathKey(kind string, v *v1.Verifier, p *v1.VerifyPath) string {
	return keyOf(kind, v.GetName(), p.GetLast().GetService(), p.GetLast().GetNode())
}

func aboutPath(code string, v *v1.Verifier, r *v1.VerifyResult, args ...string) *v1.Reason {
	args = append(args, "verifier", v.GetName(), "services", r.GetService(), "nodes", r.GetNode(), "via", r.GetVia())
	return reasons.With(reasons.New(code, args...), reasons.Quote(r.GetAnswer()))
}

// Broken returns why a verifier does not test mail, or nil. It may miss one report.
func Broken(v *v1.Verifier, now time.Time) *v1.Reason {
	heard := v.GetReportTime().AsTime()
	switch {
	case now.Sub(heard) > 2*v.GetInterval().AsDuration()+reportMayTake:
		return reasons.New(reasons.VerifierSilent, "verifier", v.GetName(), "since", reasons.Time(heard))
	case v.GetFailures() >= failuresInARow:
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
		case p.GetLast().GetOutcome() != absent:
			return nil
		}
	}
	return first
}

func staysUntried(p *v1.VerifyPath) bool {
	return p.GetLast().GetOutcome() == notTried && p.GetMisses() >= failuresInARow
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
		Ok:               Broken(v, now) == nil && len(r.failedPaths(v, failuresInARow)) == 0,
		ReportTime:       v.GetReportTime(),
		DeliveryTime:     v.GetDeliveryTime(),
		DeliveryDuration: v.GetDeliveryDuration(),
		Passed:           counts[passed],
		Failed:           counts[failed],
		NotTried:         counts[notTried],
	}
}
