package node

import (
	"slices"
	"strings"
	"time"

	v1 "roster/proto/roster/v1"
)

// A report has the operator's own check as the signal Works. The name of each part of a default check
// begins with PartPrefix.
const (
	Works      = "works"
	PartPrefix = Works + "/"
)

// IsPart reports whether an entry of a report is a part of a default check.
func IsPart(s *v1.Signal) bool { return strings.HasPrefix(s.GetName(), PartPrefix) }

// OfWorks reports whether an entry is the operator's check, or a part of a default check.
func OfWorks(s *v1.Signal) bool { return s.GetName() == Works || IsPart(s) }

// checkPatience is the minimum time before a failed check costs a slot, or fails a canary or a bake.
// When a shared database fails, each agent notices it at its next check. After this time
// all agents have noticed it. The API fixes the same time for ServiceReport.check_failed_long.
const checkPatience = 60 * time.Second

// patienceFor returns how long a failed check must last until its service counts as lost.
func patienceFor(r *v1.ServiceReport, downAfter time.Duration) time.Duration {
	if r.GetCheckFailedLong() { // checkPatience has passed, perhaps without a leader
		return downAfter
	}
	return max(checkPatience, downAfter)
}

// CheckFailedAt returns when the check of a service first failed, by the leader's clock.
func CheckFailedAt(a *v1.Assignment) time.Time {
	if a.GetUnreadyTime() != nil {
		return a.GetUnreadyTime().AsTime()
	}
	return a.GetChangeTime().AsTime()
}

// StartFailsAlone reports whether a service has failed its check since its start, beside a ready peer.
// Its own report shows that peer, since members refuse its clients only then.
func StartFailsAlone(a *v1.Assignment, r *v1.ServiceReport) bool {
	neverReady := CheckFailed(r) && a.GetUnreadyTime() == nil
	return neverReady && r.GetRefusesClients() && slices.ContainsFunc(r.GetSignals(), OfWorks)
}

// checkLimit returns how long a check may fail. A start that fails alone has down_after from its first answer.
func checkLimit(a *v1.Assignment, r *v1.ServiceReport, policy *v1.Policy, now time.Time) time.Duration {
	downAfter := policy.GetDownAfter().AsDuration()
	limit := patienceFor(r, downAfter)
	if !StartFailsAlone(a, r) {
		return limit
	}
	startTook := changedSince(a, r, now).Sub(CheckFailedAt(a))
	return min(limit, startTook+downAfter)
}
