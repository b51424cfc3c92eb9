package rollout

import (
	"cmp"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/internal/health"
	"roster/internal/node"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// defaultBake is how long a canary must stay healthy if the policy does not set a
// time.
const defaultBake = 10 * time.Minute

// EvaluateCanary decides whether the canary has passed or failed. It returns nil if
// nothing changed, or if the rollout is paused.
//
// To pass, the canary nodes must stay healthy for the bake time in the policy.
// This time begins when no more moves are possible on them. The caller sets the
// revision and the order in the result.
func EvaluateCanary(v View) *storev1.SettleCanary {
	c := v.Restraints.Canary
	if c == nil || c.GetFailure() != nil || v.Restraints.Pause != nil || v.Target == nil {
		return nil
	}
	w := build(newFacts(v))
	if why := w.canaryFails(); why != nil {
		return &storev1.SettleCanary{Failure: why}
	}
	since := c.GetHealthyTime()
	switch healthy := w.canaryHealthy(since != nil); {
	case !healthy && since == nil:
		return nil
	case !healthy:
		return &storev1.SettleCanary{}
	case len(c.GetNodes()) == 0:
		// The rollout changes no node that could serve as a canary.
		return &storev1.SettleCanary{HealthyTime: since, Passed: true}
	case since == nil:
		return &storev1.SettleCanary{HealthyTime: timestamppb.New(v.Now)}
	case v.Now.Before(since.AsTime().Add(bake(v.Topology.GetPolicy()))):
		return nil
	}
	return &storev1.SettleCanary{HealthyTime: since, Passed: true}
}

func bake(policy *v1.Policy) time.Duration {
	if d := policy.GetRollout().GetBake(); d != nil {
		return d.AsDuration()
	}
	return defaultBake
}

// canaryFails returns why the canary has failed, or nil. It ignores nodes that
// the operator drains.
func (w *wave) canaryFails() *v1.Reason {
	for _, h := range w.hosts {
		if !w.isCanary(h.GetId()) || h.operatorDrains {
			continue
		}
		if h.GetState() == v1.NodeState_NODE_STATE_DOWN {
			return reasons.New(reasons.NodeDown, "node", h.GetId())
		}
		for _, t := range h.tasks {
			if since, worse := w.madeWorse(t); worse && !w.Now.Before(since.Add(StartDeadline)) {
				return health.Why(h.Node, t.service)
			}
			if t.serves() && t.phase != ready && w.failedTooLong(t) {
				return node.Failing(h.Node, t.assignment)
			}
		}
	}
	return nil
}

// failedTooLong reports whether a service that is not ready fails the canary. A failed check has more
// time than down_after only while its peers may share the cause.
func (w *wave) failedTooLong(t *task) bool {
	n := t.host.Node
	startTimedOut := t.phase == stuck && !health.Of(n, t.service).Sick
	if startTimedOut || health.FailsChange(n, t.service, w.policy, w.Now) {
		return true
	}
	overdue := w.Now.Sub(node.CheckFailedAt(t.assignment)) >= w.policy.GetDownAfter().AsDuration()
	return overdue && w.peers().FailsAlone(n, t.service, w.Nodes)
}

// canaryHealthy reports whether the canary nodes are up, serve everything that they
// should, and need no more moves. The parameter `was` is true if the canary was already
// healthy. In that case, only a first start matters among the moves in progress on other nodes.
// One can begin at any time: its host may have been down when it was ordered.
func (w *wave) canaryHealthy(was bool) bool {
	if slices.ContainsFunc(w.moves, func(m *v1.Move) bool { return m.GetCause() != v1.Cause_CAUSE_REPAIR }) {
		return false
	}
	empty := len(w.Restraints.Canary.GetNodes()) == 0
	for _, h := range w.held {
		// The move will follow when its restraint ends.
		if h.temporary && h.Why.GetCode() != reasons.CanaryFirst && (empty || w.isCanary(h.Move.GetNode())) {
			return false
		}
	}
	for _, h := range w.hosts {
		inCanary := w.isCanary(h.GetId())
		if empty && h.live && !h.heard {
			return false
		}
		if inCanary && (h.GetState() != v1.NodeState_NODE_STATE_UP || !h.heard) {
			return false
		}
		for _, t := range h.tasks {
			if _, worse := w.madeWorse(t); worse {
				return false
			}
			moves := t.phase == starting || t.phase == draining
			if inCanary && (moves || t.serves() && t.phase != ready) {
				return false
			}
			isUntried := t.phase == starting && !node.WasReady(h.Node, t.service)
			if (isUntried || moves && !was) && !w.repairs(t) {
				return false
			}
		}
	}
	return true
}

// madeWorse reports whether a ready service of the canary has a worse grade than its peers, and since when.
// It does not if the service was like that before the rollout.
func (w *wave) madeWorse(t *task) (since time.Time, worse bool) {
	n := t.host.Node
	if t.phase != ready || !w.isCanary(n.GetId()) || t.host.operatorDrains {
		return since, false
	}
	if grade := health.Of(n, t.service).Outlook; grade == health.Good || grade <= w.peers().Expected(n, t.service) {
		return since, false
	}
	since = t.assignment.GetChangeTime().AsTime()
	changed := cmp.Or(health.Worst(n, t.service).GetChangeTime(), t.report.GetChangeTime()).AsTime()
	if changed.After(since) && !changed.After(w.Now) { // the agent's clock may be ahead
		since = changed
	}
	return since, !since.Before(w.Restraints.Canary.GetStartTime().AsTime())
}

func (w *wave) isCanary(node string) bool {
	return slices.Contains(w.Restraints.Canary.GetNodes(), node)
}
