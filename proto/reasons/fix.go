package reasons

import (
	"slices"
	"strings"
	"sync"

	v1 "roster/proto/roster/v1"
)

const (
	// beforeFix divides a template into a cause and its fix.
	beforeFix = "; fix: "
	// fixMark takes its place while the parts are rendered. Stored texts have no such character, so an
	// argument cannot begin a fix.
	fixMark = "\x1f"
)

var markedTemplates = sync.OnceValue(func() templateSet { return newTemplateSet(fixMark) })

// quotesOthers has the codes that quote people or other servers. No part of such a text is Roster's advice.
// All other quotes are from Roster's own programs.
var quotesOthers = []string{
	Frozen, RolloutPaused, NodeDraining, NodeDrainDone, FixUncordonNode, WorkFailed, FenceFailed,
	MailStalls, QueueDestination, QueueRelayRefused, BalancerCannotUse, VerifyFails, VerifyNotTried, VerifyAwaited, EvidenceHolds,
	NodeFailsTest, BalancerHasNoNode, TimeoutsUnknown,
}

// CutFix returns a copy of a reason whose text has no advice, and that advice. If it has
// none, CutFix returns r and nil.
func CutFix(r *v1.Reason) (cause, fix *v1.Reason) {
	text, fixes := causeAndFixes(r)
	if len(fixes) == 0 {
		return r, nil
	}
	cause = &v1.Reason{Code: r.GetCode(), Args: r.GetArgs(), Details: Filled(r).GetDetails(), Text: text}
	return cause, Quote(strings.Join(fixes, "; "))
}

// causeAndFixes renders a reason without advice. It returns the advice of its details, and then its own.
func causeAndFixes(r *v1.Reason) (cause string, fixes []string) {
	if r.GetCode() == Quoted || r.GetText() != "" || markedTemplates()[r.GetCode()] == nil {
		return cutMessage(r)
	}
	t := markedTemplates().find(r.GetCode())
	var details []string
	for _, detail := range r.GetDetails() {
		if detail.GetCode() == Quoted && slices.Contains(quotesOthers, r.GetCode()) {
			details = append(details, Text(detail))
			continue
		}
		text, more := causeAndFixes(detail)
		details, fixes = append(details, text), append(fixes, more...)
	}
	text, _ := execute(t, r, details) // after an error, the text is the key
	parts := strings.Split(strings.ReplaceAll(text, noValue, unknown), fixMark)
	return parts[0], append(fixes, parts[1:]...)
}
