package review

import (
	"slices"
	"time"

	"roster/internal/evidence"
	"roster/internal/health"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// Work is a canary or a maintenance, with some of the nodes that it has changed. Nothing holds the zero value.
type Work struct {
	reports Reports
	// givenUp has the changed nodes that are drained or cordoned, and changed has the others.
	changed, givenUp []*v1.Node
	// known is the result of [evidence.Reports.Known] at its start.
	known []string
	// began is set for a canary, which need not start a node's services again.
	began  time.Time
	canary bool
}

// Canary returns the work of a canary, which may be nil. Nothing holds that of a rollback.
func (r Reports) Canary(c *v1.Canary, of *v1.TopologyRevision) Work {
	if c == nil || of.GetRollbackOf() != 0 {
		return Work{}
	}
	w := r.workOn(c.GetNodes(), c.GetKnownEvidence())
	w.began, w.canary = c.GetStartTime().AsTime(), true
	return w
}

// Maintenance returns the work of a maintenance on some nodes.
func (r Reports) Maintenance(m *v1.Maintenance, changed ...string) Work {
	return r.workOn(changed, m.GetKnownEvidence())
}

func (r Reports) workOn(ids, known []string) Work {
	w := Work{reports: r, known: known}
	for _, id := range ids {
		switch n := r.Node(id); {
		case n == nil:
		case isGivenUp(n):
			w.givenUp = append(w.givenUp, n)
		default:
			w.changed = append(w.changed, n)
		}
	}
	return w
}

func (w Work) knows(key string) bool {
	_, found := slices.BinarySearch(w.known, key)
	return found
}

// NewFault returns why the work must not reach further nodes, or nil.
func (w Work) NewFault() *v1.Reason {
	for _, i := range w.reports.List() {
		if n := w.causeOf(i); n != nil {
			why := w.reason(reasons.EvidenceHolds, n, "verifier", i.Why.GetArgs()["verifier"])
			return reasons.With(why, withoutFix(i.Why))
		}
	}
	for _, n := range w.changed {
		if u := w.failedClients(n); u != nil {
			return reasons.With(w.reason(reasons.EvidenceHolds, n, "retry", reasons.Flag(true)), u.GetFailure())
		}
	}
	return w.leftBroken()
}

// failedClients returns a service of a node whose real clients have failed during the work, or nil.
func (w Work) failedClients(n *v1.Node) *v1.Unproven {
	for _, u := range n.GetUnproven() {
		if node.FailedClients(u) && !w.knows(evidence.FailureKey(n, u)) {
			return u
		}
	}
	return nil
}

// WithFailedNodes adds the nodes whose real clients have failed during the work, except the one that comes next. An earlier
// maintenance may have changed them in the same way, and a spare shows that only when it first serves.
func (w Work) WithFailedNodes(next *v1.Node) Work {
	w.changed = slices.Clone(w.changed)
	for _, n := range w.reports.Nodes {
		if n.GetId() != next.GetId() && node.Live(n) && !isGivenUp(n) && w.failedClients(n) != nil {
			w.changed = append(w.changed, n)
		}
	}
	return w
}

func isGivenUp(n *v1.Node) bool {
	return n.GetSettings().GetCordoned() || n.GetSettings().GetDrain() != nil
}

// leftBroken is like NewFault, for a node that a verifier saw failing before it was given up. An operator
// drains such a node to protect its users. That does not mean that the same work may reach the next one.
func (w Work) leftBroken() *v1.Reason {
	for _, v := range w.reports.Verifiers {
		for _, p := range slice.Filter(v.GetPaths(), evidence.FailedLast) {
			n := slice.Find(w.givenUp, (*v1.Node).GetId, p.GetLast().GetNode())
			if n != nil && !w.knows(evidence.PathKey("failed", v, p)) {
				return w.reason(reasons.EvidenceHolds, n, "verifier", v.GetName())
			}
		}
	}
	return nil
}

// Disproved returns a new failure that a verifier or real clients have seen since the services of a changed node
// started, or nil. Users fail there, or lose mail, so waiting would do more harm.
func (w Work) Disproved() *v1.Reason {
	for _, n := range w.changed {
		if u := w.failedClients(n); u != nil && w.reports.isProvenSomewhere(u.GetService()) {
			return u.GetFailure()
		}
	}
	for _, v := range w.reports.Verifiers {
		wasTried := func(a *v1.Assignment) bool {
			return evidence.ShouldServe(a) && v.GetRoundTime().AsTime().After(evidence.StartOf(a))
		}
		for _, i := range slices.Backward(w.reports.FailedPaths(v, evidence.FailuresInARow)) { // nodes before public addresses
			n := w.causeOf(i)
			followsWork := v.GetRoundTime().AsTime().After(health.WorkTime(n).AsTime())
			if followsWork && slices.ContainsFunc(n.GetAssignments(), wasTried) {
				return withoutFix(i.Why)
			}
		}
	}
	return nil
}

// isProvenSomewhere reports whether a service works on some node. Otherwise all nodes may share a fault.
func (r Reports) isProvenSomewhere(service string) bool {
	return slices.ContainsFunc(r.Nodes, func(n *v1.Node) bool { return health.Working(n, service) && health.UnprovenOf(n, service) == nil })
}

// causeOf returns the last changed node that may have caused a fault, or nil.
func (w Work) causeOf(i evidence.Item) *v1.Node {
	for _, n := range slices.Backward(w.changed) {
		if w.mayHaveCaused(n, i) {
			return n
		}
	}
	return nil
}

func (w Work) mayHaveCaused(n *v1.Node, i evidence.Item) bool {
	return !w.knows(i.Key) && (i.Node == "" || i.Node == n.GetId())
}

// MayRepair reports whether the queue of a node stalls. Nothing holds the work on such a node. Other
// evidence ends with its drain, so a maintenance would take the node and give it back in a loop.
func (r Reports) MayRepair(id string) bool {
	return slices.ContainsFunc(r.List(), func(i evidence.Item) bool { return i.Node == id && i.Why.GetCode() == reasons.MailStalls })
}

func (w Work) reason(code string, n *v1.Node, args ...string) *v1.Reason {
	return reasons.New(code, append(args, "node", n.GetId(), "canary", reasons.Flag(w.canary))...)
}

// withoutFix quotes a cause for a reason that has its own fix.
func withoutFix(cause *v1.Reason) *v1.Reason {
	cause, _ = reasons.CutFix(cause)
	return reasons.Quote(reasons.Text(cause))
}
