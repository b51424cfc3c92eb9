package health

import (
	"slices"

	"roster/internal/lookup"
	v1 "roster/proto/roster/v1"
)

// This file says when a failed check is the fault of one node. Nothing then waits for checkPatience.
// Both rules read signals, so they need schema 4.

// StartFailsAlone reports whether a service has failed its check since its start, beside a ready peer.
// Its own report shows that peer, since members refuse its clients only then. Apply uses it.
func StartFailsAlone(a *v1.Assignment, r *v1.ServiceReport) bool {
	neverReady := CheckFailed(r) && a.GetUnreadyTime() == nil
	return neverReady && r.GetRefusesClients() && slices.ContainsFunc(r.GetSignals(), ofWorks)
}

// FailsAlone reports whether the check of a service that was ready fails, while that of a peer has passed
// before and ever since. A peer that is only the first to recover from a shared failure does not count.
func (p Peers) FailsAlone(n *v1.Node, service string, nodes []*v1.Node) bool {
	since := FailsSince(lookup.Assignment(n, service))
	if since == nil || !CheckFailed(lookup.Report(n, service)) || !p.Confirmed(n, service) {
		return false
	}
	return slices.ContainsFunc(nodes, func(o *v1.Node) bool {
		if !isPeer(o, lookup.Assignment(o, service)) || GroupOf(o, service) != GroupOf(n, service) {
			return false
		}
		check := worstOfWorks(lookup.Report(o, service))
		return lookup.Live(o) && check.value == True && check.since.AsTime().Before(since.AsTime())
	})
}
