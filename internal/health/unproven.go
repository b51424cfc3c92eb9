package health

import (
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// Work on a node can break what no check tries. So a changed service is unproven until it has done a client's work.
// That is not a grade: the service is probably healthy, and gets all clients in an outage. Beside proven peers, it gets
// none until a verifier has tested it, or few if no verifier can. Package server/status/review ends that state.

// UnprovenOf returns the entry of a service that is unproven on a node, or nil.
func UnprovenOf(n *v1.Node, service string) *v1.Unproven {
	for _, u := range n.GetUnproven() {
		if u.GetService() == service {
			return u
		}
	}
	return nil
}

// AwaitsTest reports whether a verifier must still test a service on a node.
func AwaitsTest(n *v1.Node, service string) bool { return UnprovenOf(n, service).GetAwaitsTest() }

// FailsTest reports whether a verifier's test of an unproven service has failed, and has not passed since.
func FailsTest(n *v1.Node, service string) bool {
	return AwaitsTest(n, service) && UnprovenOf(n, service).GetFailure() != nil
}

// WorkTime returns when the last work in place has changed a node that is still unproven, or nil.
func WorkTime(n *v1.Node) (last *timestamppb.Timestamp) {
	for _, u := range n.GetUnproven() {
		if u.GetInPlace() && u.GetChangeTime().AsTime().After(last.AsTime()) {
			last = u.GetChangeTime()
		}
	}
	return last
}

// ReportPredatesWork reports whether the report of a service may still have results from before a change in place.
func ReportPredatesWork(n *v1.Node, service string) bool {
	u := UnprovenOf(n, service)
	return u.GetInPlace() && !node.Report(n, service).GetCheckedWorkTime().AsTime().Equal(u.GetChangeTime().AsTime())
}

// ChangedWhileServing reports whether a service is unproven, and has served since before its change.
func ChangedWhileServing(n *v1.Node, service string) bool {
	u, a := UnprovenOf(n, service), node.Assignment(n, service)
	return u.GetInPlace() && a != nil && !a.GetChangeTime().AsTime().After(u.GetChangeTime().AsTime())
}

// addProof counts a ready peer by its proof, unless it may leave its clients to other peers.
func (t *tally) addProof(s subject, by int) {
	if s.report.GetUnsteady() || readCertificate(s).value == False {
		return
	}
	u := UnprovenOf(s.node, s.service)
	if u == nil {
		t.proven += by
	}
	if !u.GetAwaitsTest() {
		t.needNoTest += by
	}
}

// WaitsForTest reports whether a service on a node leaves all clients to its peers until a verifier has tested it.
// It does not if no peer is left, or if one has failed under as few.
func (p Peers) WaitsForTest(n *v1.Node, service string) bool {
	if !AwaitsTest(n, service) {
		return false
	}
	t := p.of(n, service)
	return t.needNoTest > t.tooFew
}

// TriesFewClients reports whether a service on a node is unproven, and its proven peers can carry most clients.
// One that was changed while it served keeps its share until its clients fail.
func (p Peers) TriesFewClients(n *v1.Node, service string) bool {
	u := UnprovenOf(n, service)
	keepsShare := ChangedWhileServing(n, service) && u.GetFailure() == nil
	if u == nil || keepsShare || !node.Live(n) {
		return false
	}
	t := p.of(n, service)
	return t.proven > t.tooFew && 2*t.proven >= t.ready
}
