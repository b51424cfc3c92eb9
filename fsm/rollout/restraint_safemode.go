package rollout

import (
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// inSafeMode holds back moves that restore no floor. After safe_mode_max, it also allows
// repairs, in each pool on one node at a time.
func inSafeMode(w *wave) rule[move] {
	mode := w.Restraints.SafeMode
	if mode == nil {
		return rule[move]{}
	}
	repairing := nodeSets{} // by pool
	for _, t := range w.tasks {
		if w.repairs(t) {
			repairing.add(t.assignment.GetPool(), t.host.GetId())
		}
	}
	return rule[move]{
		check: func(m move) *refusal {
			switch nodes := repairing[m.GetPool()]; {
			case m.holdsDrain != nil:
			case (m.kind == v1.Action_ACTION_START || m.kind == v1.Action_ACTION_UNDRAIN) && w.floorNeeds(m.task):
			case !mode.GetSlow() || m.GetCause() != v1.Cause_CAUSE_REPAIR:
				return &refusal{why: reasons.With(reasons.New(reasons.SafeModeHolds), mode.GetReason()), temporary: true}
			case len(nodes) > 0 && !nodes[m.GetNode()]:
				return &refusal{why: reasons.New(reasons.SafeModeOneNode, "pool", m.GetPool()), temporary: true}
			}
			return nil
		},
		observe: func(m move, o outcome) {
			if o == added && m.GetCause() == v1.Cause_CAUSE_REPAIR {
				repairing.add(m.GetPool(), m.GetNode())
			}
		},
	}
}
