package review

import (
	"cmp"
	"slices"
	"time"

	"roster/internal/evidence"
	"roster/internal/health"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/enum"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/moment"
)

// innerServices carry a verifier's messages, but get none from it directly.
var innerServices = []string{"lmtp", node.Outbound}

// Awaited returns why the work waits until a verifier has proven a changed node, or nil.
func (w Work) Awaited(now time.Time) *v1.Reason {
	for _, v := range w.reports.Verifiers {
		n, p := w.firstUnproven(v)
		if n == nil {
			continue
		}
		obstacle := cmp.Or(Broken(v, now), obstacleOf(v, p))
		why := w.reason(reasons.VerifyAwaited, n, "verifier", v.GetName(), "stuck", reasons.Flag(obstacle != nil),
			"mailbox", reasons.Flag(w.awaitsMailbox(v, n)))
		if obstacle != nil {
			return reasons.With(why, withoutFix(obstacle))
		}
		return why
	}
	return nil
}

// firstUnproven returns a changed node for which the work needs another round of a verifier, or nil.
// If one path of the node is the cause, it returns that too.
func (w Work) firstUnproven(v *v1.Verifier) (*v1.Node, *v1.VerifyPath) {
	// The next round shows whether a first failure is a fault.
	for _, i := range w.reports.FailedPaths(v, 1) {
		if n := w.causeOf(i); n != nil {
			return n, nil
		}
	}
	for _, n := range slice.Filter(w.changed, node.Live) {
		for _, a := range w.awaitedServices(v, n) {
			if p := evidence.PathOf(v, n.GetId(), a.GetService()); !w.proven(v, n, a) || inDoubt(v, p) {
				return n, p
			}
		}
	}
	return nil, nil
}

// awaitsMailbox reports whether a node must still open the mailbox of a verifier.
func (w Work) awaitsMailbox(v *v1.Verifier, n *v1.Node) bool {
	return slices.ContainsFunc(n.GetAssignments(), func(a *v1.Assignment) bool {
		return health.AwaitsTest(n, a.GetService()) && w.reports.mustOpenMailbox(v, n, a.GetService())
	})
}

// awaitedServices leaves out the services of a node that had ceased to pass before the work. If
// only the owner of the mailbox was at fault, a node can still be tested as the next owner.
func (w Work) awaitedServices(v *v1.Verifier, n *v1.Node) []*v1.Assignment {
	return slice.Filter(n.GetAssignments(), func(a *v1.Assignment) bool {
		p := evidence.PathOf(v, n.GetId(), a.GetService())
		lacksOwner := w.knows(evidence.PathKey("missed-owner", v, p)) && !health.AwaitsTest(n, a.GetService())
		return evidence.ShouldServe(a) && !w.knows(evidence.PathKey("missed", v, p)) && !lacksOwner
	})
}

// proven reports whether a verifier has seen enough of a service since its change.
func (w Work) proven(v *v1.Verifier, n *v1.Node, a *v1.Assignment) bool {
	p := evidence.PathOf(v, n.GetId(), a.GetService())
	changed := moment.Later(w.began, evidence.StartOf(a))
	hadRound := v.GetRoundTime().AsTime().After(changed)
	switch last := p.GetLast(); {
	case health.AwaitsTest(n, a.GetService()):
		return false
	case evidence.HasPassed(p):
		return p.GetPassTime().AsTime().After(changed)
	case last.GetOutcome() == evidence.NotTried && !wasExcused(last): // it has always been out of the verifier's reach
		return true
	case evidence.AnyPathOf(v, a.GetService(), evidence.HasPassed): // it is new on this node; a failure holds the work by itself
		return hadRound && last.GetOutcome() == evidence.Failed
	case v.GetDeliveryTime() != nil && slices.Contains(innerServices, a.GetService()):
		return hadRound
	}
	return true
}

// inDoubt reports whether the last pass of a path no longer counts. A failure has followed, or a round that
// may have hidden one.
func inDoubt(v *v1.Verifier, p *v1.VerifyPath) bool {
	failed := evidence.FailedLast(p) && !evidence.OwnerFails(v, p)
	return evidence.HasPassed(p) && (failed || wasExcused(p.GetLast()) || v.GetFailures() > 0)
}

func wasExcused(r *v1.VerifyResult) bool {
	return r.GetObstacle() == v1.VerifyObstacle_VERIFY_OBSTACLE_NODE_LEFT
}

// obstacleOf returns why the last round did not pass on a path that it had, or nil.
func obstacleOf(v *v1.Verifier, p *v1.VerifyPath) *v1.Reason {
	switch last := p.GetLast(); {
	case last.GetOutcome() == evidence.Failed:
		return evidence.AboutPath(reasons.VerifyFails, v, last, "step", enum.Word(last.GetStep()))
	case last.GetOutcome() == evidence.NotTried && !wasExcused(last):
		return evidence.AboutPath(reasons.VerifyNotTried, v, last, "why", enum.Word(last.GetObstacle()))
	}
	return nil
}
