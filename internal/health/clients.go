package health

import (
	"slices"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// The DNS zone follows from this file, and members of two releases must compute the same zone. So a
// change of Refuses needs a schema.

// halfReady reports whether at least half of the peers that listen are ready. With fewer, sick nodes take
// clients, so that a wrong check or an overload never closes every node. A peer that is gone says nothing
// about a check.
func (p Peers) halfReady(t tally) bool {
	return t.ready > 0 && t.ready >= t.lostSick
}

// HalfReady reports whether at least half of the peers of a service on a node are ready.
func (p Peers) HalfReady(n *v1.Node, service string) bool { return p.halfReady(p.of(n, service)) }

// CountsAgainstHalf reports whether a service was ready, and now listens but is sick.
func CountsAgainstHalf(n *v1.Node, service string) bool {
	var alone tally
	if a := node.Assignment(n, service); isPeer(n, a) {
		alone.add(n, a, 1)
	}
	return alone.lostSick > 0
}

// AnyReady reports whether a peer of a service on a node is ready.
func (p Peers) AnyReady(n *v1.Node, service string) bool { return p.of(n, service).ready > 0 }

// AnyServes is like AnyReady, but a silent peer counts while its port answers.
func (p Peers) AnyServes(n *v1.Node, service string) bool {
	t := p.of(n, service)
	return t.ready+t.answering > 0
}

// AnyListens reports whether a peer of a service on a node serves or is sick.
func (p Peers) AnyListens(n *v1.Node, service string) bool {
	t := p.of(n, service)
	return t.ready+t.answering+t.sick > 0
}

// SilentPeer reports whether a node is a peer that is down, and was ready at its last report.
func SilentPeer(n *v1.Node, service string) bool {
	return !node.Live(n) && isPeer(n, node.Assignment(n, service)) && node.Serving(n, service)
}

// JustReturned reports whether a service served before its node was down, and has no report since the node returned.
func JustReturned(n *v1.Node, service string) bool {
	r := node.Report(n, service)
	if r.GetState() != v1.ServiceState_SERVICE_STATE_STARTING || !node.WasReady(n, service) {
		return false
	}
	// The return of the node writes such a report. That of an agent has its own time, and a detail.
	returned := n.GetStateChangeTime()
	return returned != nil && r.GetDetail() == "" && r.GetChangeTime().AsTime().Equal(returned.AsTime())
}

// Refuses reports whether an impaired service must leave its new clients to its peers.
func (p Peers) Refuses(n *v1.Node, service string) bool {
	s, t := subjectOf(n, service), p.of(n, service)
	switch {
	case readCertificate(s).counts() && t.hasBetterCertificates(s):
		return true // clients certainly refuse this certificate, so one better peer is enough
	case !node.Live(n) || !node.Fails(s.report):
		return false
	case t.ready == t.resting:
		return false // a peer must open before this node closes
	case !node.WasReady(n, service):
		return true // it has no clients that could overload the others
	}
	return p.halfReady(t) && !t.lacksRoom()
}

// hasBetterCertificates reports whether a ready peer has valid certificates, and fewer bad ones beside them
// than s has. A new node has never seen an expired name valid, so it reports no fault for it. It is not
// better than the older nodes that have the same file.
func (t tally) hasBetterCertificates(s subject) bool {
	bad := min(max(1, node.BadCertificatesOf(s.node, s.service).All), node.MaxCertificates)
	return slices.ContainsFunc(t.validBeside[:bad], func(peers int) bool { return peers > 0 })
}

// FailsSince returns since when a sick service counts as failing, by the leader's clock. It is nil for
// a start that never worked.
func FailsSince(a *v1.Assignment) *timestamppb.Timestamp {
	if a.GetWanted() == v1.Wanted_WANTED_DRAINING {
		return a.GetChangeTime()
	}
	return a.GetUnreadyTime()
}

// Confirmed reports whether the failure of a sick service is known to be its own, so that its sessions
// may end and its users may move. After a failed check, a peer must have passed a check that began
// later. Otherwise the whole store may be down, and the peers have yet to notice it. Peers without a
// check cannot show that.
func (p Peers) Confirmed(n *v1.Node, service string) bool {
	t, since := p.of(n, service), FailsSince(node.Assignment(n, service))
	r := node.Report(n, service)
	if !r.GetCheckFailed() || since == nil {
		return true
	}
	passedSince := func(check string) bool {
		after, tried := t.passedAfter[check]
		return !tried || !after.Before(since.AsTime())
	}
	if !hasParts(r) {
		return passedSince(Works)
	}
	return slices.ContainsFunc(FailedParts(r), func(s *v1.Signal) bool {
		return readingOf(s).counts() && !s.GetUncompared() && passedSince(s.GetName())
	})
}

// FailedChecks returns the number of failed checks in the groups of a node, and when the last of them
// began to fail. That time is nil if there is none.
func (p Peers) FailedChecks(n *v1.Node) (count uint32, last *timestamppb.Timestamp) {
	for _, a := range n.GetAssignments() {
		t := p.of(n, a.GetService())
		count += uint32(t.failedChecks)
		if t.lastFailure.After(last.AsTime()) {
			last = timestamppb.New(t.lastFailure)
		}
	}
	return count, last
}

// SharedFaults returns the services of a node whose checks have stopped passing on most peers, as in an
// outage of their store. If that store is silent, they have no result at first, and fail at different times.
func (p Peers) SharedFaults(n *v1.Node) (services []string) {
	for _, a := range n.GetAssignments() {
		t := p.of(n, a.GetService())
		affected, passing := t.failedChecks+t.unclear, t.ready-t.unclear
		if affected > max(passing, 1) {
			services = append(services, a.GetService())
		}
	}
	return services
}

// lostItsResult reports whether an entry is a check that has passed before, and gives no result now.
func lostItsResult(s *v1.Signal) bool {
	return node.OfWorks(s) && s.GetPassed() && s.GetValue() == NoResult
}
