package session

import (
	"container/list"
	"time"

	"roster/server/leader"
)

// changeList has the nodes whose sessions have changed, each once, with the newest change last.
// Any number of readers can ask what has changed since they last asked.
type changeList struct {
	order  list.List // of *change
	byNode map[string]*list.Element
	// newest is the number of the last change.
	newest uint64
}

type change struct {
	node   string
	number uint64
}

func (c *changeList) note(node string) {
	e := c.byNode[node]
	if e == nil {
		e = c.order.PushBack(&change{node: node})
		c.byNode[node] = e
	}
	c.newest++
	e.Value.(*change).number = c.newest
	c.order.MoveToBack(e)
}

func (c *changeList) forget(node string) {
	if e := c.byNode[node]; e != nil {
		c.order.Remove(e)
		delete(c.byNode, node)
	}
}

// after returns the nodes with a change after the one with this number.
func (c *changeList) after(number uint64) (nodes []string) {
	for e := c.order.Back(); e != nil && e.Value.(*change).number > number; e = e.Prev() {
		nodes = append(nodes, e.Value.(*change).node)
	}
	return nodes
}

// sessionHistory is what a member remembers about ended sessions. The member sends it to
// each new leader, so that an election does not reset the silence of a node.
type sessionHistory struct {
	// past is the last session of each node that has no session here now.
	past map[string]leader.Seen
	// since is when the member began to listen for agents, or resumed after an
	// interruption. lastCall is the time of the last call of pastSessions.
	since, lastCall time.Time
}

// pastSessions returns the start of this member's uninterrupted listening, and the last
// session of each disconnected agent. It is called several times per heartbeat while a
// leader is known. A gap of more than two heartbeats counts as an interruption: the
// process was suspended, or agents were looking for another member.
func (h *Hub) pastSessions(now time.Time) (since time.Time, past []leader.Seen) {
	state := h.cfg.Machine.State()
	h.mu.Lock()
	defer h.mu.Unlock()
	if now.Sub(h.history.lastCall) > 2*h.cfg.Heartbeat {
		h.history.since = now
	}
	h.history.lastCall = now
	for node, s := range h.history.past {
		if state.Node(node).GetInstance() != s.Instance {
			delete(h.history.past, node) // the node was removed, or has a new agent
			h.changes.forget(node)
			continue
		}
		past = append(past, s)
	}
	return h.history.since, past
}
