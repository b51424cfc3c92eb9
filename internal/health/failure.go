package health

import (
	"slices"
	"time"

	"roster/internal/node"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// This file has the rules for failed checks that may have one cause on many nodes, such as a lost store.

// ChecksFailSince reports whether a service that should serve on a live node answers, and is sick.
// [Complete] marks that for every signal. since is when the last of these services began to fail.
func ChecksFailSince(n *v1.Node) (since time.Time, fails bool) {
	if !node.Live(n) {
		return time.Time{}, false
	}
	for _, a := range n.GetAssignments() {
		r := node.Report(n, a.GetService())
		if a.GetWanted() != v1.Wanted_WANTED_SERVING || !node.CheckFailed(r) {
			continue
		}
		if at := node.CheckFailedAt(a); !fails || at.After(since) {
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
		if g := GroupOf(n, service); node.Live(n) && !slices.Contains(all, g) {
			all = append(all, g)
		}
	}
	for _, n := range nodes {
		for _, r := range n.GetReports() {
			if node.CheckFailed(r) {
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
	return slices.ContainsFunc(all, hasNode) && NeverPassed(node.Report(n, service))
}
