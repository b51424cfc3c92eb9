package rollout

import (
	"slices"

	"roster/fsm/internal/traffic"
	"roster/fsm/record"
)

// keepsHalf refuses a change that takes a service away while that would send clients to sick
// nodes, or to expired certificates. The change waits until those are repaired or drained.
func keepsHalf(w *wave) rule[change] {
	if w.Restraints.AllowBelowFloor || !slices.ContainsFunc(w.tasks, func(t *task) bool { return record.MayLoseClients(t.report) }) {
		return rule[change]{}
	}
	half := traffic.CountHalf(w.Nodes)
	return rule[change]{
		check: func(c change) *refusal {
			if c.task.host.GetSettings().GetDrain().GetAllowStop() {
				return nil
			}
			if why := half.NeedsSick(c.task.host.Node, c.task.service); why != nil && drainsSick(c) && w.keepsClients(c.task) {
				return &refusal{why: why, temporary: true}
			}
			for _, t := range c.lost {
				if why := half.Needs(t.host.Node, t.service); why != nil && len(w.wanted[t.service]) > 0 {
					return &refusal{why: why, temporary: true}
				}
			}
			return nil
		},
		observe: func(c change, o outcome) {
			if o != added {
				return
			}
			for _, t := range c.lost {
				half.Take(t.host.Node, t.service)
			}
		},
	}
}

// keepsClients reports whether the clients of a task still need a node after its drain. They do not if
// the topology gives up their service or their store.
func (w *wave) keepsClients(t *task) bool {
	if t.host.operatorDrains {
		return w.floors[t.service] != nil
	}
	mailboxes := record.MailboxesOf(t.host.Node, t.service)
	return w.standsInAlone(t) ||
		slices.ContainsFunc(w.tasks, func(o *task) bool { return o.service == t.service && o.wantedHere() && mailboxes.MayBeOn(o.host.Node) })
}
