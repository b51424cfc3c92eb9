package reasons

import (
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	v1 "roster/proto/roster/v1"
)

// destructive has the commands and steps that cannot be undone, or that harm mail if the facts behind the
// advice are out of date. The advice to power a host off always names `roster node fenced`.
var destructive = []string{
	"roster node fenced", "roster node remove", "roster node replace", "roster node adopt",
	"roster member remove", "roster member leave", "roster member recover", "roster member restore", "data folder away",
	"roster rollout abort", "roster endpoint forget", "roster verify forget", "revoke its certificate", "roster certs revoke",
	"--force", "--allow-stop",
}

// FilledForStale is like Filled, for an answer that may be out of date. It leaves out all advice that
// destroys something. Events stay as they are, since they describe the past.
func FilledForStale[M proto.Message](message M) M {
	return fillWith(message, filler{cache: map[string]*v1.Reason{}, stale: true})
}

// withoutDestructiveAdvice takes and returns a reason that has its text. isFix means that it stands in a field
// for the next step. Elsewhere, a quote is the text of a person or another program, and stays.
func withoutDestructiveAdvice(r *v1.Reason, isFix bool) *v1.Reason {
	switch {
	case !destroys(r):
		return r
	case isFix, isAdvice(r):
		return Filled(New(FixAskAgain))
	case r.GetCode() == Quoted:
		return r
	}
	kept := &v1.Reason{Code: r.GetCode(), Args: r.GetArgs()}
	for _, detail := range r.GetDetails() {
		if !isAdvice(detail) || !destroys(detail) {
			kept.Details = append(kept.Details, withoutDestructiveAdvice(detail, false))
		}
	}
	cause, _ := CutFix(kept)
	return Filled(cause)
}

// isAdvice reports whether a reason is only a next step.
func isAdvice(r *v1.Reason) bool { return strings.HasPrefix(r.GetCode(), "FIX_") }

func destroys(r *v1.Reason) bool {
	isNamed := func(step string) bool { return strings.Contains(r.GetText(), step) }
	return slices.ContainsFunc(destructive, isNamed) || slices.ContainsFunc(r.GetDetails(), destroys)
}
