package rollout

import (
	"roster/fsm/eligible"
	"roster/internal/health"
	v1 "roster/proto/roster/v1"
)

// risksMailboxes refuses a start that puts mailboxes at risk. Placement cannot do that alone: a node keeps
// its slot when its pool gets a service, and two nodes may begin to open a store in one wave.
func risksMailboxes(w *wave) rule[change] {
	mailboxes := eligible.MailboxRuleOf(w.Topology, w.Nodes)
	if !mailboxes.Applies() {
		return rule[change]{}
	}
	return rule[change]{
		check: func(c change) *refusal {
			for _, t := range c.starting() {
				if why := mailboxes.Refusal(t.host.Node, t.service); why != nil {
					return &refusal{why: why, temporary: true}
				}
			}
			return nil
		},
		observe: func(c change, o outcome) {
			if o != added {
				return
			}
			for _, t := range c.starting() {
				mailboxes.Unguarded.Add(t.host.Node, health.OpenedStore(t.host.Node, t.service))
			}
		},
	}
}

// starting returns the services that a change starts.
func (c change) starting() []*task {
	if c.kind != v1.Action_ACTION_START {
		return nil
	}
	return append([]*task{c.task}, c.with...)
}
