package review

import (
	"cmp"
	"slices"
	"time"

	"roster/internal/evidence"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/enum"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/internal/moment"
)

// innerServices carry a verifier's messages, but get none from it directly.
var innerServices = []string{"lmtp", node.Outbound}

// Awaited returns why the work waits until a verifier's message has passed through a changed node, or nil.
func (w Work) Awaited(now time.Time) *v1.Reason {
	for _, v := range w.reports.Verifiers {
		n, p := w.firstUnproven(v)
		if n == nil {
			continue
		}
		obstacle := cmp.Or(Broken(v, now), obstacleOf(v, p))
		why := w.reason(reasons.VerifyAwaited, n, "verifier", v.GetName(), "stuck", reasons.Flag(obstacle != nil))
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
	for _, n := range w.changed {
		if !hasCarried(v, n) {
			continue
		}
		for _, a := range slice.Filter(n.GetAssignments(), evidence.ShouldServe) {
			if p := evidence.PathOf(v, n.GetId(), a.GetService()); !w.proven(v, p, a) {
				return n, p
			}
		}
	}
	// The next round shows whether a first failure is a fault.
	for _, i := range w.reports.FailedPaths(v, 1) {
		if n := w.causeOf(i); n != nil {
			return n, nil
		}
	}
	return nil, nil
}

// hasCarried reports whether a verifier's work has passed through a live node, or may have.
func hasCarried(v *v1.Verifier, n *v1.Node) bool {
	return node.Live(n) && slices.ContainsFunc(n.GetClaims().GetServices(), func(c *v1.ServiceClaim) bool {
		return evidence.HasPassed(evidence.PathOf(v, n.GetId(), c.GetName())) || mayCarry(v, node.Assignment(n, c.GetName()))
	})
}

func mayCarry(v *v1.Verifier, a *v1.Assignment) bool {
	return v.GetDeliveryTime() != nil && slices.Contains(innerServices, a.GetService())
}

// proven reports whether a verifier has seen enough of a service since its change. Its path may be nil.
func (w Work) proven(v *v1.Verifier, p *v1.VerifyPath, a *v1.Assignment) bool {
	changed := moment.Later(w.began, evidence.StartOf(a))
	hadRound := v.GetRoundTime().AsTime().After(changed)
	switch {
	case w.knows(evidence.PathKey("missed", v, p)):
		return true
	case evidence.HasPassed(p):
		return p.GetPassTime().AsTime().After(changed)
	case evidence.AnyPathOf(v, a.GetService(), evidence.HasPassed): // it may be new on this node
		return hadRound && p.GetLast().GetOutcome() != evidence.Absent
	case mayCarry(v, a):
		return hadRound
	}
	return true
}

// obstacleOf returns why the last round did not pass on a path that it had, or nil.
func obstacleOf(v *v1.Verifier, p *v1.VerifyPath) *v1.Reason {
	switch last := p.GetLast(); {
	case last.GetOutcome() == evidence.Failed:
		return evidence.AboutPath(reasons.VerifyFails, v, last, "step", enum.Word(last.GetStep()))
	case last.GetOutcome() == evidence.NotTried && last.GetObstacle() != v1.VerifyObstacle_VERIFY_OBSTACLE_NODE_LEFT:
		return evidence.AboutPath(reasons.VerifyNotTried, v, last, "why", enum.Word(last.GetObstacle()))
	}
	return nil
}
