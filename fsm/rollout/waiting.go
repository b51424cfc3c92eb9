package rollout

import (
	"roster/fsm/eligible"
	"roster/internal/health"
	"roster/proto/enum"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// maxReasons limits how many reasons a step lists.
const maxReasons = 20

// waiting lists why the rollout is not done, most important reason first. The
// list is empty if the rollout waits for nothing. A move that only waits for its turn comes last, since
// a command may show only the first reason.
func (w *wave) waiting() []*v1.Reason {
	list, more := w.refusals, 0
	// A reason is built only if it is listed, because a large rollout has thousands.
	add := func(reason func() *v1.Reason) {
		if len(list) < maxReasons {
			list = append(list, reason())
		} else {
			more++
		}
	}
	listHeld(w.held, add)
	var inTurn []func() *v1.Reason
	for _, h := range w.hosts {
		w.listHost(h, add, func(reason func() *v1.Reason) { inTurn = append(inTurn, reason) })
	}
	for _, why := range w.summaries {
		add(func() *v1.Reason { return why })
	}
	for _, reason := range inTurn {
		add(reason)
	}
	if more > 0 {
		return append(list, reasons.New(reasons.MoreReasons, "more", reasons.Number(more)))
	}
	return list
}

// listHeld adds the safe moves that are held back. For each reason, it names the first
// move and counts the others.
func listHeld(held []Held, add func(func() *v1.Reason)) {
	var first []Held
	count := map[string]int{}
	for _, h := range held {
		why := reasons.Key(h.Why)
		if count[why]++; count[why] == 1 {
			first = append(first, h)
		}
	}
	for _, h := range first {
		add(func() *v1.Reason {
			m, more := h.Move, count[reasons.Key(h.Why)]-1
			return reasons.With(reasons.New(reasons.MoveHeld, "action", enum.Word(m.GetAction()), "service", m.GetService(), "node", m.GetNode(),
				"more", reasons.NumberOrEmpty(more)), h.Why)
		})
	}
}

// listHost adds what the rollout waits for on one node. addInTurn gets the moves that wait for other moves.
func (w *wave) listHost(h *host, add, addInTurn func(func() *v1.Reason)) {
	var changes, starts, drains []string
	for _, t := range h.tasks {
		if _, worse := w.madeWorse(t); worse {
			add(func() *v1.Reason { return health.Why(h.Node, t.service) })
		}
		switch wanted := t.wantedHere(); {
		case w.hasMove(t), w.of(t).held && t.phase != stuck:
		case health.StartUnheard(h.Node, t.service):
			changes = append(changes, t.service)
		case t.phase == starting, t.phase == stuck && wanted, t.phase == draining, t.phase == queued:
			add(func() *v1.Reason { return phaseReason(t, w.Now) })
		case t.phase == drained && !wanted:
			addInTurn(func() *v1.Reason { return phaseReason(t, w.Now) })
		case t.phase == absent:
			changes, starts = append(changes, t.service), append(starts, t.service)
		case !wanted, t.phase == nodeDown && (!t.serves() || !t.matchesTarget()):
			changes, drains = append(changes, t.service), append(drains, t.service)
		}
	}
	addServices := func(add func(func() *v1.Reason), code, state string, services []string, why ...*v1.Reason) {
		if len(services) > 0 {
			add(func() *v1.Reason {
				return reasons.With(reasons.New(code, "node", h.GetId(), "state", state, "services", reasons.List(services)), why...)
			})
		}
	}
	switch {
	case h.GetState() != v1.NodeState_NODE_STATE_UP:
		addServices(add, reasons.ChangesWaitForNode, enum.Word(h.GetState()), changes)
		return
	case h.startsBlocked != eligible.Yes:
		addServices(add, reasons.StartsWaitForNode, "", starts, eligible.NodeReason(h.startsBlocked, h.Node))
	default:
		addServices(addInTurn, reasons.StartsPending, "", starts)
	}
	addServices(addInTurn, reasons.DrainsPending, "", drains)
}
