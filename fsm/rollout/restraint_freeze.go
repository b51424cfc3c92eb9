package rollout

import (
	"roster/fsm/freeze"
	"roster/fsm/schema"
)

// frozen holds back moves in the scope of a freeze.
func frozen(w *wave, m move) *refusal {
	if f := freeze.Covering(w.Restraints.Freezes, m.task.host.Node, m.Move, w.Now); f != nil {
		return &refusal{why: freeze.Reason(f), temporary: true}
	}
	return nil
}

// forbiddenByNode holds back moves that the host or its agent does not allow.
func forbiddenByNode(w *wave, m move) *refusal {
	if why := freeze.ForbiddenByNodeUnder(schema.Number(w.Schema), m.task.host.Node, m.Move); why != nil {
		return &refusal{why: why}
	}
	return nil
}
