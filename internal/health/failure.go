package health

import (
	"slices"
	"time"

	"roster/internal/lookup"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// This file has the rules for failed checks that may have one cause on many nodes, such as a lost store.

// checkPatience is the minimum time before a service with a failed check counts as lost.
// When a shared database fails, each agent notices it at its next check. After this time
// all agents have noticed it, so safe mode begins before any service is moved. The API fixes
// the same time for ServiceReport.check_failed_long.
const checkPatience = 60 * time.Second

// CheckLimit returns how long a failed check must last until its service counts as lost. Apply uses it.
func CheckLimit(r *v1.ServiceReport, downAfter time.Duration) time.Duration {
	if r.GetCheckFailedLong() { // checkPatience has passed, perhaps without a leader
		return downAfter
	}
	return max(checkPatience, downAfter)
}

// CheckFailedAt returns when the check of a service first failed, by the leader's clock. Apply uses it.
func CheckFailedAt(a *v1.Assignment) time.Time {
	if a.GetUnreadyTime() != nil {
		return a.GetUnreadyTime().AsTime()
	}
	return a.GetChangeTime().AsTime()
}

// ChecksFailSince reports whether a service that should serve on a live node answers, and is sick.
// [Complete] marks that for every signal. since is when the last of these services began to fail.
func ChecksFailSince(n *v1.Node) (since time.Time, fails bool) {
	if !lookup.Live(n) {
		return time.Time{}, false
	}
	for _, a := range n.GetAssignments() {
		if a.GetWanted() != v1.Wanted_WANTED_SERVING || !CheckFailed(lookup.Report(n, a.GetService())) {
			continue
		}
		if at := CheckFailedAt(a); !fails || at.After(since) {
			since, fails = at, true
		}
	}
	return since, fails
}

// SickGroups has the groups in which a live node fails its check, or has not served since it did.
type SickGroups []Group

// FindSickGroups returns the sick groups among some nodes.
func FindSickGroups(nodes []*v1.Node) (all SickGroups) {
	add := func(n *v1.Node, service string) {
		if g := GroupOf(n, service); lookup.Live(n) && !slices.Contains(all, g) {
			all = append(all, g)
		}
	}
	for _, n := range nodes {
		for _, r := range n.GetReports() {
			if CheckFailed(r) {
				add(n, r.GetService())
			}
		}
		for _, b := range n.GetBackoffs() {
			if b.GetReason().GetCode() == reasons.ServiceCheckFails {
				add(n, b.GetService())
			}
		}
	}
	return all
}

// Include reports whether the check of a service has only ever failed, in a sick group. Its node has
// probably lost the store too. Its record is still ready if [Complete] knows no pass, as before schema 4.
func (all SickGroups) Include(n *v1.Node, service string) bool {
	hasNode := func(g Group) bool { return g.MayBeIn(GroupOf(n, service)) }
	return slices.ContainsFunc(all, hasNode) && NeverPassed(lookup.Report(n, service))
}
