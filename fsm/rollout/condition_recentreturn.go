package rollout

import (
	"roster/fsm/placement"
	"roster/fsm/record"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// recentReturn refuses to drain a ready service if its node, or a node of its pool,
// came back too recently. Without this rule, the service would move each time an
// unstable node fails and returns. A stand-in also stays until the service has been
// ready for return_after on the nodes of the pool.
//
// The rule does not delay `roster node drain`. In a rollout, it delays only stand-ins.
func recentReturn(w *wave) rule[change] {
	unstable := once(w.findUnstable)
	return rule[change]{check: func(c change) *refusal {
		t := c.task
		standIn := t.assignment.GetStandIn()
		if c.kind != v1.Action_ACTION_DRAIN || t.phase != ready || t.host.operatorDrains || !standIn && w.Restraints.Open {
			return nil
		}
		var why *v1.Reason
		switch other := unstable(poolService{t.assignment.GetPool(), t.service}); {
		case w.cameBack(t.host):
			why = placement.CameBack(t.host.Node, w.policy)
		case other == nil:
			return nil
		case w.cameBack(other.host):
			why = placement.CameBack(other.host.Node, w.policy)
		case standIn:
			until, _ := record.ReadyRecently(other.host.Node, other.service, w.policy, w.Now)
			why = other.is(reasons.ServiceReadyRecently, "until", reasons.Time(until))
		default:
			return nil
		}
		return &refusal{temporary: true, why: reasons.With(reasons.New(reasons.ServiceStays, "service", t.service, "node", t.host.GetId()), why)}
	}}
}

// findUnstable returns a service of a pool whose node came back too recently, or else
// one that became ready too recently. It returns nil if the pool has none.
func (f *facts) findUnstable(of poolService) *task {
	var recent *task
	for _, t := range f.wanted[of.service] {
		switch {
		case !t.hasSlotIn(of.pool):
		case f.cameBack(t.host):
			return t
		case recent == nil && t.phase == ready:
			if _, recently := record.ReadyRecently(t.host.Node, t.service, f.policy, f.Now); recently {
				recent = t
			}
		}
	}
	return recent
}

// cameBack reports whether a node was down recently and may soon fail again.
func (f *facts) cameBack(h *host) bool {
	return h.live && !record.StableAfterReturn(h.Node, f.policy, f.Now)
}
